/** The call that an error message recommends works, in both APIs. */
import { Effect, ManagedRuntime, Schema, Stream } from "effect"
import { describe, expect, it, onTestFinished } from "vitest"
import * as Api from "../../src/index.ts"
import { connect, json } from "../../src/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"

/** Only a program without types can make most of these mistakes. */
// oxlint-disable-next-line typescript/no-explicit-any
type Untyped = any

interface Client {
  /** All functions, arranged as with promises. */
  readonly cache: Untyped
  /** The names that a program has in scope. */
  readonly scope: Untyped
  readonly schema: unknown
  readonly succeed: (value: unknown) => unknown
  readonly run: (call: unknown) => Promise<Untyped>
}

const withPromises = async (options: Untyped): Promise<Client> => {
  const cache = await connect(options)
  onTestFinished(() => cache.close())
  const run = async (call: Untyped) => call?.[Symbol.asyncIterator]?.().next() ?? call
  return { cache, scope: { cache }, schema: json(), succeed: (value) => value, run }
}

const api: Untyped = Api

const withEffect = async (options: unknown): Promise<Client> => {
  const runtime = ManagedRuntime.make(api.RaftCache.layerClient(options))
  onTestFinished(() => runtime.dispose())
  const run = (call: Untyped): Promise<Untyped> =>
    runtime.runPromise(
      Effect.scoped<unknown, unknown, Untyped>(Effect.isEffect(call) ? call : Stream.runHead(call))
    )
  const service = await run(api.RaftCache.RaftCache)
  const cache = { ...api.RaftCache, ...service, keys: api.Keys, lease: api.Lease }
  const succeed = (value: unknown) => Effect.promise(async () => value)
  return { cache, scope: api, schema: Schema.Number, succeed, run }
}

const messageOf = async (call: () => unknown): Promise<string> =>
  Promise.resolve().then(call).then(() => "no error", (error: Error) => error.message)

const evaluate = (code: string, scope: object): Untyped =>
  new Function(...Object.keys(scope), `return ${code}`)(...Object.values(scope))

const USERS = `prefix: "user:", ttl: "5m", load: find`

/** A call with a wrong argument in the place of `$`. Its error ends with the right argument. */
const ARGUMENTS = [
  [`set("a", "1", $)`, "60"],
  [`set("a", "1", $)`, "{ EX: 60 }"],
  [`set("a", $)`, "value"],
  [`setIfAbsent("a", "1", $)`, "60"],
  [`compareAndSet("a", 0, "1", $)`, "60"],
  [`increment("a", 1, $)`, "60"],
  [`delete("a", $)`, `"b"`],
  ["setMany($)", `["ab"]`],
  ["getMany($)", `"ab"`],
  ["deleteMany($)", `"ab"`],
  ["command($)", `"GET"`],
  [`command(["GET", "a"], $)`, "true"],
  [`getOrSet("a", computation, $)`, "60"],
  [`lease.acquire("a", $)`, "60"],
  [`keys.changes("a", $)`, "7"],
  [`collection(schema, $).set("a", 1)`, `"user:"`],
  ["cached($).get(1)", `{ prefix: "user:", ttl: 1 }`],
  [`cached({ ${USERS}, types: $ }).get(1)`, "7"],
  [`cached({ ${USERS}, codec: $ }).get(1)`, "{}"],
  [`cachedCalls({ prefix: "", ttl: 1 }).get("a", computation, $)`, "60"],
  [`cachedCalls($).get("a", computation)`, "{ EX: 60 }"],
  [`cachedCalls($).get("a", computation)`, `"user:"`],
  ["invalidateTags($)", `"tag"`]
] as const

/** A wrong call, a part of its error, and the call that follows this advice. */
const CALLS = [
  [`increment("a", { ttl: 1 })`, "increment(key, 1, options)", `increment("a", 1, { ttl: 1 })`],
  [
    `setMany([], { ttl: 1 })`,
    `[key, value, { ttl: "1 hour" }]`,
    `setMany([["a", "1", { ttl: "1 hour" }]])`
  ],
  [`expire("a", "soon")`, `"60 seconds", or Infinity`, `expire("a", Infinity)`],
  [`get("\\ud83d")`, "toWellFormed()", `get("\\ud83d".toWellFormed())`],
  [`command(["MULTI"])`, "a script with EVAL", `command(["EVAL", "return 1", "0"])`],
  [`command(["PING"])`, "use ready", "ready.call?.() ?? cache.ready"],
  [
    `cached({ ${USERS} }).get({})`,
    "key: ({ shop, page }) => [shop, page]",
    `cached({ ${USERS}, key: ({ shop, page }) => [shop, page] }).get({ shop: 1, page: 2 })`
  ],
  [
    `cachedCalls({ ${USERS} }).get("a", computation)`,
    "get(key, load, { ttl, tags })",
    `cachedCalls({ prefix: "", ttl: 1 }).get("a", computation, { ttl: 1, tags: ["tag"] })`
  ]
] as const

describe.each([
  ["promises", withPromises],
  ["Effect", withEffect]
])("with %s", (entryPoint, start) => {
  const hasPromises = entryPoint === "promises"

  /** Returns a function that runs a line of a program. */
  const program = async () => {
    const { cache, run, schema, scope, succeed } = await start(await serve())
    const find = () => succeed("found")
    const computation = hasPromises ? find : find()
    const names = { cache, computation, find, schema, Decimal: URL, name: "a", value: 1 }
    return async (code: string) => run(evaluate(code, { ...scope, ...names }))
  }

  it.each(ARGUMENTS)("%s takes the argument that it recommends for %s", async (call, wrong) => {
    const run = await program()
    const message = await messageOf(() => run(`cache.${call.replace("$", wrong)}`))
    expect(message).toContain(". Pass ")
    await run(`cache.${call.replace("$", message.split(". Pass ")[1]!)}`)
  })

  it.each(CALLS)("%s recommends %s", async (wrong, advice, right) => {
    const run = await program()
    expect(await messageOf(() => run(`cache.${wrong}`))).toContain(advice)
    await run(`cache.${right}`)
  })

  it("the error for SUBSCRIBE shows a call that subscribes", async () => {
    const run = await program()
    const message = await messageOf(() => run(`cache.command(["SUBSCRIBE", "a"])`))
    const [, method, channel] = /use (\w+) of messages\.(\S+\))/.exec(message)!
    const call = hasPromises
      ? `cache.messages.${channel}.${method}()`
      : `Messages.${channel}.${method}`
    expect(await run(call)).toBeDefined()
  })

  it("the error for a host and a port shows a call that connects", async () => {
    const [host, port] = (await serve()).split(":")
    const message = await messageOf(() => start({ host, port: Number(port) }))
    const [, options] = message.match(hasPromises ? /connect(\(.*?\))/ : /layerClient(\(.*?\))/)!
    expect(options).toBe(`({ at: "${host}:${port}" })`)
    await start(evaluate(options!, {}))
  })

  it.each([
    [{ host: "127.0.0.1", password: "secret" }, `"127.0.0.1:6379"`],
    [{ socket: { host: "::1", port: 7000 } }, `"[::1]:7000"`],
    [{ url: "redis://:secret@localhost" }, "url"],
    [new URL("redis://:secret@localhost"), "url"],
    [{ host: "user:secret@localhost" }, `"localhost:6379"`],
    [{ port: "secret" }, `"localhost:6379"`],
    [7000, `"localhost:7000"`],
    [undefined, `"localhost:6379"`]
  ])("the error for the address %j shows { at: %s }, and no password", async (given, at) => {
    const message = await messageOf(() => start(given))
    expect(message).toContain(`({ at: ${at} })`)
    expect(message).not.toContain("secret")
  })
})
