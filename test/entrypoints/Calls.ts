/**
 * One list of calls with their results, for every entry point to the embedded API: `raftcache`,
 * `raftcache/promise` and `raftcache`. Each test of an entry point calls them in this order,
 * on one cache, whose time is `START` and moves only by `Wait`.
 *
 * Results are given as `raftcache/promise` returns them. `simplify` converts those of the others.
 */
import { assert } from "@effect/vitest"
import { inspect } from "node:util"

/** The time when the calls begin, in milliseconds since 1970. */
export const START = 1_750_000_000_000

/** Calls within a transaction. It returns the result of the last one. */
export interface Steps {
  readonly steps: ReadonlyArray<Call>
}

/** An argument: a computation that returns this value. */
export interface Computation {
  readonly computes: string
}

/** The name of a function, and its arguments. */
export type Call = readonly [name: string, ...parameters: ReadonlyArray<unknown>]

/** The code of the error with which a call fails. */
export interface Failure {
  readonly code: string
}

/** Any revision: those of the entry points differ, because their clusters do. */
export const REVISION = "a revision"

const failure = (code: string): Failure => ({ code })

type Cases = ReadonlyArray<readonly [Call, expected: unknown]>

const refused = (...all: ReadonlyArray<Call>): Cases =>
  all.map((call) => [call, failure("Invalid")])

const roundTrips: Cases = [
  [["set", "\ufeffcsv", "\ufeffname;price"], REVISION],
  [["get", "\ufeffcsv"], "\ufeffname;price"],
  [["getMany", ["\ufeffcsv"]], ["\ufeffname;price"]],
  [["getAndTouch", "\ufeffcsv", Infinity], "\ufeffname;price"],
  [["transaction", { steps: [["get", "\ufeffcsv"]] }], "\ufeffname;price"],
  [["keys.withPrefix", "\ufeff"], ["\ufeffcsv"]],
  [["set", "\ufffd", "😀"], REVISION],
  ...refused(["set", "\ud83d", "other"], ["delete", "\ud83e"], ["set", "\ufffd", "😀".slice(1)]),
  [["get", "\ufffd"], "😀"]
]

/** Mistakes of programs without types. None of them changes the keys `a` and `b`. */
const mistakes: Cases = [
  [["setMany", [["a", "1", { ttl: 60_000 }], ["b", "1"]]], REVISION],
  ...refused(
    ["set", "a", "2", 60],
    ["set", "a", "2", "EX", 60],
    ["set", "a", "2", { EX: 60 }],
    ["set", "a", "2", { ttl: 60, NX: true }],
    ["set", "a", "2", { ifRevision: 1 }],
    ["set", "a", "2", new Date(START)],
    ["set", "a", "2", { ttl: new Date(START) }],
    ["set", "a", "2", { ttl: { minute: 5 } }],
    ["set", "a", "2", { ttl: {} }],
    ["set", "a", "2", { ttl: "60" }],
    ["set", "a", "2", { keepTtl: "true" }],
    ["setIfAbsent", "c", "2", 60],
    ["compareAndSet", "c", 0, "2", { EX: 60 }],
    ["increment", "b", 1, 60],
    ["increment", "b", { ttl: 60 }],
    ["setMany", ["ab"]],
    ["setMany", { a: "2" }],
    ["setMany", [["a", "2", 60]]],
    ["delete", "a", 1],
    ["delete", "a", "b"],
    ["delete", "a", { revision: 1 }],
    ["deleteMany", "ab"],
    ["deleteMany", { a: true }],
    ["getMany", "ab"],
    ["lease.hold", "job", { computes: "done" }, 5_000],
    ["lease.hold", "job", { computes: "done" }, { duration: 5_000 }],
    ["changeMembers", { add: [{ id: "n2", host: "127.0.0.1" }] }],
    ["changeMembers", { add: "n2=127.0.0.1:1" }],
    ["changeMembers", { delete: ["n2"] }],
    ["getOrSet", "c", { computes: "2" }],
    ["getOrSet", "c", { computes: "2" }, 60],
    ["getOrSet", "c", { computes: "2" }, { staleFor: 60 }],
    ["getOrSet", "c", { computes: "2" }, { ttl: () => undefined }],
    ["getOrSet", "c", { computes: 2 }, { ttl: 0 }],
    ["getOrSet", "a", "2", { ttl: 60 }],
    ["keys.changes", "a", { after: 7 }],
    ["keys.changes", "a", { since: 0 }],
    ["expire", "a"],
    ["getAndTouch", "a"],
    ["transaction", { steps: [["delete", "b"], ["set", "a", "2", 60]] }],
    ["transaction", { steps: [["delete", "b"], ["publish", undefined, "2"]] }]
  ),
  [["getMany", ["a", "b", "c"]], ["1", "1", undefined]],
  [["ttl", "a"], 60_000],
  // The next calls are odd, but do what they say.
  [["set", "b", "2", { ttl: 1_000, other: undefined }], REVISION],
  [["set", "b", "2", false], REVISION],
  [["delete", "b", { ttl: 1_000 }], { code: "Invalid" }],
  [["delete", "b"], true]
]

const LONG_KEYS = Array.from({ length: 100 }, (_, at) => `long:${at}`.padEnd(64 * 1024))
/** More than a function can take as arguments, and just below the limit of a client. */
const MANY_KEYS = Array.from({ length: 147_000 }, (_, at) => `${at}`)

/** Arguments at the ends of what the types and limits allow. */
const extremes: Cases = [
  [["set", "7", "1"], REVISION],
  [["deleteMany", MANY_KEYS], 1],
  [["setMany", LONG_KEYS.slice(0, 50).map((key) => [key, ""])], REVISION],
  [["setMany", LONG_KEYS.slice(50).map((key) => [key, ""])], REVISION],
  [["keys.deletePrefix", "long:"], LONG_KEYS.length],
  [["getOrSet", "kept", { computes: "1" }, { ttl: 60_000, staleFor: Infinity }], "1"],
  [["getOrSet", "kept", { computes: "2" }, { ttl: 60_000, staleFor: Infinity }], "1"],
  [["getOrSet", "fixed", { computes: "1" }, { ttl: Infinity, maxWait: Infinity }], "1"],
  [["getMany", ["kept", "fixed"]], ["1", "1"]],
  [["ttl", "fixed"], Infinity],
  [["getMany", []], []],
  [["setMany", []], REVISION],
  [["deleteMany", []], 0],
  [["set", "", "", { ttl: Number.MAX_VALUE }], REVISION],
  [["get", ""], ""],
  [["expire", "", Number.MAX_SAFE_INTEGER], true],
  [["getAndTouch", "", "1000000000 weeks"], ""],
  [["delete", "", { ifRevision: Number.MAX_SAFE_INTEGER }], false],
  [["set", "", "", { ttl: -Infinity }], REVISION],
  [["get", ""], undefined],
  [
    ["increment", "sum", Number.MIN_SAFE_INTEGER, { ttl: Number.MAX_VALUE }],
    Number.MIN_SAFE_INTEGER
  ],
  [[
    "lease.hold",
    "job",
    { computes: "done" },
    { ttl: Number.MAX_VALUE, permits: Number.MAX_SAFE_INTEGER }
  ], "done"]
]

const command = (line: string, expected: unknown): Cases[number] => [
  ["command", line.split(" ")],
  expected
]

const commands: Cases = [
  [["command", ["HSET", "point", "x", 1.5, "y", 2n, "é", Uint8Array.of(255)]], 3],
  command("hgetall point", ["x", "1.5", "y", "2", "é", "\ufffd"]),
  [["command", ["HMGET", "point", "é", "z"], { bytes: true }], [Uint8Array.of(255), null]],
  [["command", ["HLEN", "point"], { reads: "stale" }], 3],
  command("SET big 9007199254740992 PX 500", "OK"),
  command("INCR big", 9007199254740993n),
  command("PTTL big", 500),
  [["wait", 501], undefined],
  command("MGET big", [null]),
  command("SCAN 0 MATCH big COUNT 1000", ["0", []]),
  command("RPUSH jobs a b", 2),
  command("BLPOP jobs 0", ["jobs", "a"]),
  command("LPOP absent", null),
  command("ZADD scores 0.5 ann 2 bob", 2),
  command("ZRANGE scores 0 -1 WITHSCORES", ["ann", "0.5", "bob", "2"]),
  command("SADD tags x", 1),
  command("SMEMBERS tags", ["x"]),
  command("XADD events 1-1 n 1", "1-1"),
  command("XREAD BLOCK 0 STREAMS events 0", [["events", [["1-1", ["n", "1"]]]]]),
  command("XREAD STREAMS events $", null),
  [
    ["command", ["EVAL", "return {redis.call('llen', KEYS[1]), {ARGV[1]}}", 1, "jobs", "é"]],
    [1, [
      "é"
    ]]
  ],
  ...refused(
    ["command", ["EVAL", "error('no')", 0]],
    ["command", ["EVAL", "return {1, {err = 'no'}}", 0]],
    ["get", "jobs"],
    ["getMany", ["tags"]],
    ["increment", "scores"],
    ["getOrSet", "events", { computes: "1" }, { ttl: 60 }],
    ["transaction", { steps: [["get", "jobs"]] }]
  ),
  [["keys.withPrefix", "job"], ["jobs"]],
  [["expire", "tags", 60_000], true],
  [["set", "jobs", "none"], REVISION],
  [["deleteMany", ["jobs", "scores", "tags", "events"]], 4],
  command("OBJECT ENCODING point", "listpack"),
  ...["GET point", "GET", "SET a 1 EX x", "MULTI", "OBJECT HELP", "PING", "cas a 0 1"].map((line) =>
    command(line, failure("Invalid"))
  ),
  ...refused(
    ["command", []],
    ["command", "GET a"],
    ["command", ["GET a"]],
    ["command", ["SET", "a", undefined]],
    ["command", ["SET", "a", NaN]],
    ["command", ["SET", "k".repeat(70_000), "1"]],
    ["command", ["SET", "a", "1"], { ttl: 60 }],
    ["command", ["GET", "a"], { bytes: "yes" }]
  )
]

export const calls: Cases = [
  [["get", "name"], undefined],
  [["set", "name", "ann"], REVISION],
  [["get", "name"], "ann"],
  [["getEntry", "absent"], undefined],
  [["setIfAbsent", "name", "bob"], false],
  [["setIfAbsent", "other", "bob"], true],
  [["getMany", ["name", "absent", "other"]], ["ann", undefined, "bob"]],
  [["compareAndSet", "name", 0, "eve"], { succeeded: false, revision: REVISION }],
  [["compareAndSet", "new", 0, "eve"], { succeeded: true, revision: REVISION }],
  [["delete", "new"], true],
  [["delete", "new"], false],
  [["delete", "name", { ifRevision: 1 }], false],

  [["ttl", "absent"], undefined],
  [["ttl", "name"], Infinity],
  [["set", "session", "1", { ttl: "2 minutes" }], REVISION],
  [["ttl", "session"], 120_000],
  [["wait", 60_000], undefined],
  [["ttl", "session"], 60_000],
  [["set", "session", "2", { keepTtl: true }], REVISION],
  [["ttl", "session"], 60_000],
  [["getAndTouch", "session", "5 minutes"], "2"],
  [["ttl", "session"], 300_000],
  [["expire", "session", 1_000], true],
  [["expire", "absent", 1_000], false],
  [["wait", 1_001], undefined],
  [["get", "session"], undefined],

  [["increment", "count"], 1],
  [["increment", "count", 41], 42],
  [["increment", "window", 1, { ttl: "1 minute" }], 1],
  [["ttl", "window"], 60_000],
  [["increment", "name"], failure("Invalid")],
  [["set", "name", "ann", { ttl: "1 minute", keepTtl: true }], failure("Invalid")],
  [["set", "name", "ann", { ttl: Number.NaN }], failure("Invalid")],
  [["get", "x".repeat(70_000)], failure("Invalid")],

  [["transaction", { steps: [["get", "count"], ["set", "count", "7"], ["get", "count"]] }], "7"],
  [["transaction", { steps: [["delete", "count"], ["ttl", "count"]] }], undefined],
  [["get", "count"], undefined],

  [["getOrSet", "page", { computes: "1" }, { ttl: "1 minute" }], "1"],
  [["getOrSet", "page", { computes: "2" }, { ttl: "1 minute" }], "1"],
  [["ttl", "page"], 60_000],
  [["wait", 60_001], undefined],
  [["getOrSet", "page", { computes: "3" }, { ttl: () => 0 }], "3"],
  [["getOrSet", "page", { computes: "4" }, { ttl: "1 minute", staleFor: "1 hour" }], "4"],
  [["ttl", "page"], 3_660_000],
  [["getOrSet", "page", { computes: "5" }, { ttl: Number.NaN }], failure("Invalid")],
  [["delete", "page"], true],

  [["lease.hold", "job", { computes: "done" }, { ttl: "5 seconds" }], "done"],
  [["lease.singleton", "job", { computes: "done" }], "done"],
  [["lease.hold", "job", { computes: "done" }, { ttl: "1 second" }], failure("Invalid")],
  [["lease.holders", "job"], []],

  [["setMany", [["user:1", "ann"], ["user:2", "bob", { ttl: "1 hour" }]]], REVISION],
  [["keys.size", "user:"], 2],
  [["keys.withPrefix", "user:"], ["user:1", "user:2"]],
  [["keys.deletePrefix", ""], failure("Invalid")],
  [["keys.deletePrefix", "user:"], 2],
  [["deleteMany", ["name", "other", "absent"]], 2],
  [["ready"], undefined],

  ...roundTrips,
  ...commands,
  ...mistakes,
  ...extremes
]

/** How a test calls the functions of one entry point. */
export interface EntryPoint {
  /** Makes the argument of a function that computes. `name` is that of the function. */
  readonly computation: (value: string, name: string) => unknown
  readonly call: (name: string, parameters: ReadonlyArray<unknown>) => Promise<unknown>
  /** Runs a transaction that returns what `body` returns. */
  readonly transact: (
    body: (
      tx: Readonly<Record<string, (...parameters: ReadonlyArray<unknown>) => unknown>>
    ) => unknown
  ) => Promise<unknown>
  /** Moves the time of the cache. */
  readonly wait: (millis: number) => Promise<void>
}

/** The functions of Effect for durations. */
interface Durations {
  readonly isDuration: (given: unknown) => boolean
  readonly toMillis: (duration: never) => number
}

/**
 * Finds a function by its name, such as `keys.size`, in the modules of an entry point for Effect.
 */
export const find = (
  name: string,
  functions: Readonly<Record<string, unknown>>,
  modules: Readonly<Record<string, object>>
): unknown => {
  const [module = "", member] = name.split(".")
  return member === undefined ? functions[name] : Reflect.get(modules[module]!, member)
}

/** Converts a result of Effect to what `raftcache/promise` returns. */
export const simplify = (result: unknown, durations: Durations): unknown => {
  if (durations.isDuration(result)) return durations.toMillis(result as never)
  if (Array.isArray(result)) return result.map((each) => simplify(each, durations))
  if (typeof result !== "object" || result === null || !("_tag" in result)) return result
  if (result._tag === "None") return undefined
  return result._tag === "Some" && "value" in result ? simplify(result.value, durations) : result
}

/** The code of an error, which is its tag in Effect. */
const codeOf = (error: unknown): string => {
  const found = typeof error === "object" && error !== null
    ? Reflect.get(error, "code") ?? Reflect.get(error, "_tag")
    : undefined
  if (typeof found !== "string") throw error
  return found
}

const isComputation = (parameter: unknown): parameter is Computation =>
  typeof parameter === "object" && parameter !== null && "computes" in parameter

const run = (entryPoint: EntryPoint, [name, ...parameters]: Call): Promise<unknown> => {
  if (name === "wait") return entryPoint.wait(parameters[0] as number)
  if (name !== "transaction") {
    return entryPoint.call(
      name,
      parameters.map((each) =>
        isComputation(each) ? entryPoint.computation(each.computes, name) : each
      )
    )
  }
  const { steps } = parameters[0] as Steps
  return entryPoint.transact((tx) =>
    steps.map(([name, ...parameters]) => tx[name]!(...parameters)).at(-1)
  )
}

/** Replaces revisions, which depend on the cluster, and puts lists of keys into order. */
const comparable = ([name]: Call, result: unknown): unknown => {
  if (name === "set" || name === "setMany") return typeof result === "number" ? REVISION : result
  if (name === "compareAndSet") return { ...result as object, revision: REVISION }
  return name === "keys.withPrefix" ? (result as Array<string>).sort() : result
}

/** Makes all calls, and returns their results and the messages of their errors. */
export const resultsOf = async (entryPoint: EntryPoint): Promise<ReadonlyArray<unknown>> => {
  const results: Array<unknown> = []
  for (const [call] of calls) {
    results.push(await run(entryPoint, call).then((result) => comparable(call, result), String))
  }
  return results
}

/** Makes all calls, and compares their results with the expected ones. */
export const check = async (entryPoint: EntryPoint): Promise<void> => {
  for (const [call, expected] of calls) {
    const result = await run(entryPoint, call).then(
      (result) => comparable(call, result),
      (error: unknown) => failure(codeOf(error))
    )
    assert.deepStrictEqual(result, expected, inspect(call).slice(0, 100))
  }
}
