/** `command` gives the replies of Redis: blocking commands wait, and PUBLISH counts. */
import { Effect, Fiber } from "effect"
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest"
import * as CommandRequests from "../../src/cache/commands/CommandRequests.ts"
import { RaftCache } from "../../src/index.ts"
import * as CallTimer from "../../src/live/CallTimer.ts"
import type { RaftCache as PromiseCache, ReadOptions } from "../../src/promise/index.ts"
import { connect, open, openMemory } from "../../src/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "../process/Cluster.ts"
import { eventually } from "../process/Eventually.ts"

afterEach(cleanUp)

const log = (): void => {}

const sender = (cache: PromiseCache) => (line: string, options?: ReadOptions) =>
  cache.command(line.split(" "), options)

describe.each([
  ["a node", () => openMemory()],
  ["a client", async () => connect({ at: await serve(), log })]
])("at %s", (_, opening) => {
  const start = async () => {
    const cache = await opening()
    onTestFinished(() => cache.close())
    const send = sender(cache)
    await Promise.all([send("XADD x 1-0 f a"), send("XGROUP CREATE x BLOCK $")])
    return { cache, send }
  }

  it.each([
    ["blpop other k 0", "RPUSH k é", ["k", "é"]],
    ["BRPOP k 600", "RPUSH k a b", ["k", "b"]],
    ["BLMOVE k to LEFT LEFT 0", "RPUSH k a", "a"],
    ["BRPOPLPUSH k to 0", "RPUSH k a", "a"],
    ["BLMPOP 0 2 other k LEFT COUNT 2", "RPUSH k a b", ["k", ["a", "b"]]],
    ["BZPOPMIN k 0", "ZADD k 1 a", ["k", "a", "1"]],
    ["BZPOPMAX k 0", "ZADD k 1 a", ["k", "a", "1"]],
    ["BZMPOP 0 2 other k MIN", "ZADD k 1 a", ["k", [["a", "1"]]]],
    ["XREAD block 0 STREAMS y x $ $", "XADD x 2-0 f b", [["x", [["2-0", ["f", "b"]]]]]],
    ["XREADGROUP GROUP BLOCK c BLOCK 0 STREAMS x >", "XADD x 2 f b", [["x", [["2-0", ["f", "b"]]]]]]
  ])("%s waits for %s, without writes", async (line, write, reply) => {
    const { cache, send } = await start()
    const waiting = send(line)
    await send("XREAD BLOCK 1 STREAMS none $")
    const before = await cache.set("mark", "1")
    await send("XREAD BLOCK 160 STREAMS none $")
    // One more entry may carry the time.
    expect(await cache.set("mark", "2")).toBeLessThanOrEqual(before + 2)
    await send(write)
    expect(await waiting).toEqual(reply)
  })

  it.each([["0x1p-2", /decimal digits/], ["soon", /not a float/]])(
    "the timeout %s is an error, and no endless wait",
    async (timeout, error) => {
      await expect((await start()).send(`BLPOP k ${timeout}`)).rejects.toThrow(error)
    }
  )

  it.each([
    "BLPOP k 0.001",
    "XREAD BLOCK 1 STREAMS x $",
    "XREAD STREAMS BLOCK 0",
    "XREADGROUP GROUP BLOCK 0 STREAMS x >"
  ])("%s returns null", async (line) => {
    expect(await (await start()).send(line)).toBe(null)
  })

  it("finds an item that has come since the last poll, when its own timeout ends", async () => {
    const { cache, send } = await start()
    const timers = vi.spyOn(CallTimer, "ofFiber")
    onTestFinished(() => timers.mockRestore())
    let expire = () => {}
    timers.mockReturnValueOnce((_, work) => (expire = work, () => {}))
    const waiting = cache.command(["BLPOP", "k", 5])
    await send("RPUSH k a")
    expire()
    expect(await waiting).toEqual(["k", "a"])
  })

  it("serves many calls for one key in order, with one write for each item", async () => {
    const { cache, send } = await start()
    const items = Array.from({ length: 200 }, (_, at) => `${at}`)
    const waiting = items.map(() => send("BLPOP k 0"))
    const before = await cache.set("mark", "1")
    await send(`RPUSH k ${items.join(" ")}`)
    expect(await Promise.all(waiting)).toEqual(items.map((item) => ["k", item]))
    // Each write may follow an entry for the time.
    expect(await cache.set("mark", "2") - before).toBeLessThanOrEqual(2 * (items.length + 2))
  })

  it.each(["BLPOP k 0", "BLPOP other k 0"])("%s serves a crowd in few rounds", async (line) => {
    const { cache, send } = await start()
    const items = Array.from({ length: 127 }, (_, at) => `${at}`)
    let [rounds, inFlight] = [0, 0]
    const waiting = items.map(() => send(line))
    await cache.set("other", "a value of another type")
    // A round begins with each pop that is sent while no other is in flight.
    const { request } = CommandRequests
    const spy = vi.spyOn(CommandRequests, "request").mockImplementation((...given) => {
      const made = request(...given)
      const begin: typeof made.begin = (requests, reads, answer, restart) => {
        if (inFlight++ === 0) rounds++
        return made.begin(requests, reads, (result) => (inFlight--, answer(result)), restart)
      }
      return { ...made, begin }
    })
    onTestFinished(() => spy.mockRestore())
    await send(`RPUSH k ${items.join(" ")}`)
    expect(await Promise.all(waiting)).toEqual(items.map((item) => ["k", item]))
    expect(rounds).toBeGreaterThan(1)
    expect(rounds).toBeLessThan(items.length / 2)
  })

  it("a call that waits for another type does not hold up the line of a key", async () => {
    const { cache, send } = await start()
    const [list, sorted] = [send("BLPOP k 0"), send("BZPOPMIN k 0")]
    await send("ZADD k 1 a")
    expect(await sorted).toEqual(["k", "a", "1"])
    await cache.command(["RPUSH", "k", "b"])
    expect(await list).toEqual(["k", "b"])
  })

  it("a new call fails for a key of another type", async () => {
    await expect((await start()).send("BLPOP x 0")).rejects.toThrow(/^WRONGTYPE/)
  })

  it("XREAD sees the entries that its client adds right behind it", async () => {
    const { send } = await start()
    const waiting = send("XREAD BLOCK 0 STREAMS x y $ $")
    await send("XADD y 1-0 f a")
    expect(await waiting).toEqual([["y", [["1-0", ["f", "a"]]]]])
  })

  it.each([
    ["XGROUP SETID x BLOCK 0", /"1-0"/],
    ["XGROUP DESTROY x BLOCK", /NOGROUP/],
    ["DEL x", /NOGROUP/]
  ])("XREADGROUP notices %s", async (write, outcome) => {
    const { send } = await start()
    const waiting = send("XREADGROUP GROUP BLOCK c BLOCK 0 STREAMS x >")
    const shown = waiting.then(JSON.stringify, ({ message }) => message)
    await send(write)
    expect(await shown).toMatch(outcome)
  })

  it("a signal, a timeout and close end the wait, which then takes nothing", async () => {
    const { cache, send } = await start()
    const aborting = new AbortController()
    const aborted = send("BLPOP k 0", { signal: aborting.signal }).catch((reason) => reason)
    const closed = send("BLPOP never 0").catch((error) => error)
    await expect(send("BLPOP k 0", { timeout: 20 }))
      .rejects.toMatchObject({ code: "Unavailable", timedOut: true })
    aborting.abort("enough")
    expect(await aborted).toBe("enough")
    await send("RPUSH k a")
    await send("BLPOP none 0.06")
    expect(await send("LLEN k")).toBe(1)
    await cache.close()
    expect(await closed).toMatchObject({ code: "Unavailable", reason: "Stopping" })
  })

  it("an item is returned or stays, however soon the signal follows the call", async () => {
    const { cache, send } = await start()
    const taken: Array<unknown> = []
    for (let turns = 0; turns < 10; turns++) {
      await send(`RPUSH k ${turns}`)
      const aborting = new AbortController()
      const popping = cache.command(["BLPOP", "k", 0], { as: "strings", signal: aborting.signal })
      for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate)
      aborting.abort()
      await popping.then(([, item]) => taken.push(item), () => {})
    }
    expect([taken, await send("LRANGE k 0 -1")].flat().join("")).toBe("0123456789")
  })
})

it.each(["node", "client"])("close of a %s loses no item that is being taken", async (kind) => {
  const [port, redisPort] = await freePorts(2)
  const options = { id: "n1", peers: `n1=127.0.0.1:${port}`, data: temporaryFolder(), log }
  const opening = () => open({ ...options, redis: { host: "127.0.0.1", port: redisPort! } })
  for (let turns = 0; turns < 3; turns++) {
    const node = await opening()
    const cache = kind === "node" ? node : await connect({ at: `127.0.0.1:${redisPort}`, log })
    await sender(cache)("RPUSH k a")
    const popping = sender(cache)("BLPOP k 0").then(() => 1, () => 0)
    for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate)
    await cache.close()
    await node.close()
    await using reopened = await opening()
    expect(await popping + Number(await sender(reopened)("DEL k"))).toBe(1)
  }
})

it.each([
  ["RPUSH k a b c", "BLMPOP 0 1 k LEFT COUNT 2", "LRANGE k 0 -1"],
  ["RPUSH k a b c", "BLMPOP 0 1 k RIGHT COUNT 2", "LRANGE k 0 -1"],
  ["RPUSH k a b c", "BRPOP k 0", "LRANGE k 0 -1"],
  ["ZADD k 1 a 2.5 b", "BZPOPMAX k 0", "ZRANGE k 0 -1 WITHSCORES"],
  ["ZADD k 1 a 2.5 b", "BZMPOP 0 1 k MIN COUNT 2", "ZRANGE k 0 -1 WITHSCORES"]
])("after %s, an interrupted %s puts its items back", (fill, pop, list) =>
  Effect.gen(function*() {
    const wordsOf = (line: string) =>
      line.split(" ").map((word) => word === "b" ? Uint8Array.of(255) : word)
    const contents = RaftCache.command(wordsOf(list), { bytes: true })
    yield* RaftCache.command(wordsOf(fill))
    const before = yield* contents
    const fiber = yield* Effect.forkChild(RaftCache.command(wordsOf(pop)))
    yield* Effect.yieldNow
    yield* Fiber.interrupt(fiber)
    expect(yield* contents).toEqual(before)
  }).pipe(Effect.provide(RaftCache.layerMemory), Effect.runPromise))

it("with Effect, command refuses the options that it would not carry out", async () => {
  const popping = RaftCache.command(["BLPOP", "k", 0], { timeout: 200 } as never)
  const error = await popping.pipe(
    Effect.flip,
    Effect.provide(RaftCache.layerMemory),
    Effect.runPromise
  )
  expect(error.message).toMatch("use withRequestOptions")
})

it("PUBLISH of a node in memory counts its subscribers", async () => {
  await using cache = await openMemory()
  const messages = await cache.messages.channel("news").subscribe()
  const publish = () =>
    Promise.all(["PUBLISH news a", "SPUBLISH news a"].map((each) => sender(cache)(each)))
  expect(await publish()).toEqual([1, 0])
  await messages[Symbol.asyncDispose]()
  expect(await publish()).toEqual([0, 0])
})

it("PUBLISH and SPUBLISH count all kinds of subscribers at all nodes", async () => {
  const { nodes } = await Cluster.start({ size: 2 })
  const clients = await Promise.all(nodes.map(async (node) => {
    const cache = await connect({ at: `127.0.0.1:${node.redisPort}`, log })
    onTestFinished(() => cache.close())
    await cache.messages.channel("news").subscribe()
    for (const line of ["SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE news"]) {
      await (await node.connect()).send(...line.split(" "))
    }
    return cache
  }))
  const send = sender(clients[0]!)
  await eventually(async () => await send("PUBLISH news a") === 6 || undefined)
  await eventually(async () => await send("SPUBLISH news a") === 2 || undefined)
  expect(await (await nodes[0]!.connect()).send("PUBLISH", "news", "a")).toBe(6)
  await clients[1]!.close()
  await eventually(async () => await send("PUBLISH news a") === 5 || undefined)
})
