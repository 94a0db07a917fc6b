/** What errors and the log tell an application: a hint is right or absent, and no noise. */
import { Effect, Layer, ManagedRuntime, References } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import * as Spelling from "../../src/api/Spelling.ts"
import { RaftCache, RedisServer } from "../../src/index.ts"
import { connect, openMemory } from "../../src/promise/index.ts"
import * as PasswordHash from "../../src/redis/state/PasswordHash.ts"
import { serve } from "../entrypoints/Connected.ts"
import { turn } from "../Turn.ts"

const messageOf = (call: Promise<unknown>) => call.then(() => "", (error: Error) => error.message)

it.each([
  [{ EX: 60 }, `EX. Pass { ttl: "60 seconds" }`],
  [{ keepTTL: true }, `keepTTL. Did you mean "keepTtl"?`],
  [{ lease: {} }, "lease. Only a transaction can depend on a lease"],
  [{ NX: true }, "NX"]
])("set with %o has a right hint or none", async (options, end) => {
  await using cache = await openMemory()
  expect(await messageOf(cache.set("a", "1", options as never)))
    .toBe(`this call has no option ${end}`)
})

it("a call that takes no TTL suggests none", async () => {
  await using cache = await openMemory()
  expect(await messageOf(cache.command(["GET", "a"], { EX: 1 } as never))).toMatch(/option EX$/)
})

it("a command in separate arguments is told to be a list", async () => {
  await using cache = await openMemory()
  expect(await messageOf(cache.command("GET" as never, "a" as never)))
    .toContain("not a list of words")
})

it("a call in the manner of a Redis client is told the remedy", async () => {
  await using cache = await openMemory()
  expect(await messageOf(cache.command(["MULTI"]))).toMatch(/increment.*transaction.*EVAL/)
  expect(await messageOf(cache.command(["ping"]))).toContain("use ready")
  expect(await messageOf(cache.set("a", {} as never))).toMatch(/JSON.stringify.*collection/)
  expect(await messageOf(cache.cached({ prefix: "", ttl: 1, load: String }).get({})))
    .toContain("the option key")
})

it.each<readonly [object, string]>([
  [{ keyPrefix: "shop:" }, "keyPrefix. Use the option namespace"],
  [{ db: 1 }, "db. All keys are in database 0"],
  [{ socket: { tls: true } }, "the settings of TLS in tls"],
  [{ host: "x" }, "host. Give the address in at"],
  [{ near: { maxage: 1, size: 2 } }, "near.size. Leave it out, or use one of: maxBytes, maxAge"]
])(
  "connect refuses %j, and says what to do instead",
  (options, text) =>
    expect(connect({ at: "127.0.0.1:1", wait: false, ...options })).rejects
      .toMatchObject({ code: "Invalid", message: expect.stringContaining(text) })
)

it("connect refuses options after a URL, where ioredis takes them", () =>
  expect(connect("127.0.0.1:1", { tls: true } as never)).rejects.toThrow("has no option tls"))

it.each([["dtaa", "data"], ["dataFolder", "data"], ["database", undefined], ["", undefined]])(
  "the word nearest to '%s' is %s",
  (text, meant) => expect(Spelling.nearest(text, ["data", "reads"])).toBe(meant)
)

it("the log hears nothing of a call that rejects", async () => {
  const lines: Array<string> = []
  const cache = await connect({ at: await serve(), log: (_, line) => lines.push(line) })
  await expect(cache.command(["INCRBY", "a", "x"])).rejects.toThrow("not an integer")
  await cache.close()
  expect(lines.join()).not.toMatch(/fiber/i)
})

it("a refusal reaches the caller, or else the log", async () => {
  const folder = mkdtempSync(join(tmpdir(), "raftcache-"))
  const usersFile = join(folder, "users")
  const hash = PasswordHash.format(await Effect.runPromise(PasswordHash.make(Buffer.from("pw"))))
  writeFileSync(usersFile, `reader ${hash} +@all %R~*\ncounter ${hash} +@all -pexpire ~*\n`)
  const node = ManagedRuntime.make(
    RedisServer.layer({ host: "127.0.0.1", port: 0, usersFile }).pipe(
      Layer.provideMerge(RaftCache.layerMemory),
      Layer.provide(Layer.succeed(References.MinimumLogLevel, "None"))
    )
  )
  onTestFinished(() => node.dispose().then(() => rmSync(folder, { recursive: true })))
  const { port } = await node.runPromise(RedisServer.RedisServer)
  await node.runPromise(Effect.flatMap(RaftCache.RaftCache, (cache) => cache.set("n", "1")))
  const lines: Array<string> = []
  const as = (user: string) =>
    connect({ at: `127.0.0.1:${port}`, user, password: "pw", log: (_, line) => lines.push(line) })
  await using reader = await as("reader")
  await using counter = await as("counter")

  await expect(reader.getOrSet("a", () => "1", { ttl: "1 hour" }))
    .rejects.toMatchObject({ code: "Invalid", message: expect.stringContaining("NOPERM") })
  expect(await reader.getOrSet("n", () => "2", { ttl: 1, staleFor: Infinity })).toBe("1")
  while (!lines.join().includes("may not refresh")) await turn()
  expect(lines.join()).toContain("may not refresh a stale value: NOPERM")
  expect(await counter.increment("n", 1, { ttl: "1 hour" })).toBe(2)
  expect(lines.join()).toContain("increment has not set the TTL: NOPERM")
})

it.each([
  [[7000, "cache-0"]],
  [[["cache-0:7000"]]],
  [[[{ host: "cache-0", port: 7000 }]]],
  [[{ sentinels: [{ host: "cache-0", port: 7000 }] }]]
])("the error for the arguments %j of ioredis names their address", async (given) => {
  await expect(Reflect.apply(connect, undefined, given)).rejects.toThrow(`{ at: "cache-0:7000" }`)
})
