/**
 * The rights of a restricted user as a part of a log entry (`ScriptSettings` in Command.ts). Each
 * node has its own users, but all replicas must refuse the same calls of a script.
 */
import * as Fields from "../../base/bytes/Fields.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import { PatternList } from "./PatternList.ts"
import type { Granted, Rights } from "./Permissions.ts"
import * as Permissions from "./Permissions.ts"

/** Maximum length of encoded rights. Every entry with a script of the user repeats them. */
export const LIMIT_BYTES = 64 * 1024

/** The kinds of record: whether it lists the permitted commands or the others. */
const ONLY = 0
const ALL_BUT = 1

/** An access is stored as its index in this list. */
const GRANTED: ReadonlyArray<Granted> = ["read", "write", "both"]

/** `callable` names all commands that a script can call. */
export const encode = (
  { channels, commands, keys }: Rights,
  callable: ReadonlyArray<string>
): Uint8Array => {
  const permitted = callable.filter((name) => commands.has(name))
  const kind = 2 * permitted.length <= callable.length ? ONLY : ALL_BUT
  const names = kind === ONLY ? permitted : callable.filter((name) => !commands.has(name))
  const accessOf = (pattern: string): Granted =>
    keys.both.sources.has(pattern) ? "both" : keys.read.sources.has(pattern) ? "read" : "write"
  return Fields.encode(kind, [
    names.length,
    ...names,
    keys.none.sources.size,
    ...[...keys.none.sources].flatMap((pattern) => [pattern, GRANTED.indexOf(accessOf(pattern))]),
    channels.sources.size,
    ...channels.sources
  ])
}

const read = (bytes: Uint8Array): Rights => {
  const reader = new Fields.Reader(bytes)
  const names = new Set(reader.list(() => reader.text()))
  const keys = reader.list(() => [reader.text(), GRANTED[reader.number()] ?? "read"] as const)
  const channels = new PatternList(reader.list(() => reader.text()))
  if (!reader.isComplete) return Permissions.NONE
  const commands = bytes[0] === ALL_BUT ? { has: (name: string) => !names.has(name) } : names
  return { commands, ...Permissions.ofKeys(keys), channels }
}

/** Maximum number of users whose decoded rights are kept. */
const KEPT_LIMIT = 16

const kept = new Map<string, Rights>()

/** Never throws. No bytes permit everything, and malformed ones nothing. */
export const decode = (bytes: Uint8Array): Rights => {
  if (bytes.length === 0) return Permissions.ALL
  const text = Latin1.decode(bytes, 0, bytes.length)
  if (!kept.has(text)) {
    if (kept.size >= KEPT_LIMIT) kept.clear()
    kept.set(text, read(bytes))
  }
  return kept.get(text)!
}
