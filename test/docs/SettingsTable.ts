/**
 * The table of settings in docs/reference/configuration.md: their values and ranges as a node
 * answers `CONFIG GET` and `CONFIG SET`.
 */
import { Effect } from "effect"
import * as EncodingSettings from "../../src/redis/state/EncodingSettings.ts"
import { serve } from "../redis/FakeServer.ts"

interface Meaning {
  readonly text: string
  /** The flag that sets the value when the node starts. */
  readonly flag?: string
}

/** In the order of the table. */
const meanings: Readonly<Record<string, Meaning>> = {
  "maxmemory": { flag: "max-memory", text: "memory limit for the keys, in bytes" },
  "maxmemory-policy": { flag: "max-memory-policy", text: "eviction policy" },
  "script-time-limit": {
    flag: "script-time-limit",
    text: "milliseconds after which this node, as the leader, stops a script"
  },
  "maxmemory-samples": { text: "number of keys that are sampled for each eviction" },
  "notify-keyspace-events": {
    flag: "notify-keyspace-events",
    text: "keyspace notifications that this node publishes"
  },
  "slowlog-log-slower-than": {
    text: "threshold of the slow log, in microseconds; -1 disables the slow log"
  },
  "slowlog-max-len": { text: "maximum number of entries in the slow log" },
  "tracking-table-max-keys": {
    text: "maximum number of keys tracked for client-side caching; 0 means no limit"
  }
}

/**
 * Settings that cannot change. They repeat a flag, a limit or what other pages say, so they get no
 * row.
 */
const fixed = [
  "maxclients",
  "bind",
  "port",
  "protected-mode",
  "requirepass",
  "cluster-enabled",
  "cluster-require-full-coverage",
  "save",
  "appendonly",
  "databases",
  "replica-read-only",
  "slave-read-only",
  "latency-monitor-threshold",
  "proto-max-bulk-len",
  "client-output-buffer-limit",
  "tcp-keepalive",
  "timeout"
]

const ignored = EncodingSettings.make().map(({ name }) => name)

const code = (text: string): string => text === "" ? "" : `\`${text}\``

const row = (...cells: ReadonlyArray<string>): string => `|${cells.join("|")}|`

/** What `CONFIG SET` accepts, by its answer to a value that is none. Undefined: no change. */
const rangeOf = (refusal: string, hasFlag: boolean): string | undefined => {
  const [, least, most] = /must be between (\S+) and (\S+) inclusive/.exec(refusal) ?? []
  if (least !== undefined && most !== undefined) {
    return BigInt(most) > Number.MAX_SAFE_INTEGER ? `${least} or more` : `${least} to ${most}`
  }
  if (!hasFlag) return refusal.includes("memory value") ? "bytes" : undefined
  return /one of the following|memory value|event class character|a time such as/.test(refusal)
    ? "same as the flag"
    : undefined
}

/** Asks a node that was started without any option. */
export const settings: Effect.Effect<string> = Effect.gen(function*() {
  const { ask } = yield* serve()
  const reply = (yield* ask("CONFIG", "GET", "*")) as ReadonlyArray<string>
  const values = new Map<string, string>()
  for (let at = 0; at < reply.length; at += 2) values.set(reply[at]!, reply[at + 1]!)
  const known = [...Object.keys(meanings), ...fixed, ...ignored]
  const missing = [...values.keys()].filter((name) => !known.includes(name))
  if (missing.length > 0) return yield* Effect.die(new Error(`describe ${missing.join(", ")} here`))
  const rows = yield* Effect.forEach(
    Object.entries(meanings),
    ([name, { flag, text }]) =>
      Effect.gen(function*() {
        const refusal = yield* Effect.match(ask("CONFIG", "SET", name, "-9999999999"), {
          onFailure: ({ message }) => message,
          onSuccess: () => ""
        })
        const value = code(flag === undefined ? values.get(name) ?? "" : `--${flag}`)
        return { name: code(name), range: rangeOf(refusal, flag !== undefined), value, text }
      })
  )
  return [
    row("setting", "values", "default", "meaning"),
    row("-", "-", "-", "-"),
    ...rows.map(({ name, range = "fixed", text, value }) => row(name, range, value, text)),
    "",
    "Settings of Redis's encodings, such as `hash-max-listpack-entries`, are accepted but have no effect."
  ].join("\n")
}).pipe(Effect.scoped, Effect.orDie)
