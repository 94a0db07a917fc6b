/**
 * Compiles the text of a script, whose first line may declare flags:
 * https://redis.io/docs/latest/develop/programmability/eval-intro/#eval-flags.
 */
import { COMPILED_BYTES } from "../commands/ScriptBudget.ts"
import { LuaError } from "../lua/Errors.ts"
import * as Lua from "../lua/Lua.ts"
import type { Database, Shared } from "../store/Database.ts"
import { sizeOf } from "../store/ScriptTable.ts"

export interface Script {
  readonly program: Lua.Program
  /** Undefined if the text does not begin with `#!lua`. */
  readonly flags: ReadonlySet<string> | undefined
}

/** Returns the script, or the error to reply. */
export type Compile = (text: string) => Script | string

/** Only the first two have an effect: a cluster has one shard, and no node runs a script alone. */
export const FLAGS = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys"
]

const FLAGS_OPTION = "flags="

export const wordsOf = (line: string): ReadonlyArray<string> =>
  line.split(/[ \t-\r]+/).filter((word) => word !== "")

/** Returns the flags in the first line, or the error to reply. */
const flagsOf = (line: string): ReadonlySet<string> | string => {
  const [engine, ...options] = wordsOf(line)
  if (engine !== "#!lua") return `ERR Unexpected engine in script shebang: ${engine!}`
  const flags = new Set<string>()
  for (const option of options) {
    if (!option.startsWith(FLAGS_OPTION)) return `ERR Unknown lua shebang option: ${option}`
    for (
      const flag of option === FLAGS_OPTION
        ? []
        : option.slice(FLAGS_OPTION.length).split(",")
    ) {
      if (!FLAGS.includes(flag)) return `ERR Unexpected flag in script shebang: ${flag}`
      flags.add(flag)
    }
  }
  return flags
}

/** Returns the program, or the message of its error of syntax. */
export const programOf = (source: string, chunkName?: string): Lua.Program | string => {
  try {
    return Lua.compile(source, chunkName)
  } catch (error) {
    if (!(error instanceof LuaError)) throw error
    return String(error.value)
  }
}

export const compile: Compile = (text) => {
  // The line break stays in the source, so that errors name the right line.
  const from = text.startsWith("#!") ? text.indexOf("\n") : 0
  if (from < 0) return "ERR Invalid script shebang"
  const flags = from === 0 ? undefined : flagsOf(text.slice(0, from))
  if (typeof flags === "string") return flags
  const program = programOf(text.slice(from))
  return typeof program === "string"
    ? `ERR Error compiling script (new function): ${program}`
    : { program, flags }
}

/** The programs that one replica has compiled last. No reply or cost depends on it. */
export class Cache {
  readonly #scripts = new Map<string, Script & { readonly sizeBytes: number }>()
  #bytes = 0

  get(id: string): Script | undefined {
    return this.#scripts.get(id)
  }

  /** Compiles a script that `get` does not have. Returns it, or the error to reply. */
  add(id: string, text: string, compiler: Compile): Script | string {
    const script = compiler(text)
    if (typeof script === "string") return script
    this.#scripts.set(id, { ...script, sizeBytes: sizeOf(text) })
    this.#bytes += sizeOf(text)
    for (const [oldest, { sizeBytes }] of this.#scripts) {
      if (this.#bytes <= COMPILED_BYTES) break
      this.#scripts.delete(oldest)
      this.#bytes -= sizeBytes
    }
    return script
  }
}

/** A miss pauses the entry. With a cache of the process, a simulation could not be repeated. */
const caches = new WeakMap<Shared, Cache>()

export const cacheOf = ({ shared }: Database): Cache => {
  if (!caches.has(shared)) caches.set(shared, new Cache())
  return caches.get(shared)!
}
