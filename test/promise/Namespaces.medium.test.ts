/** The option `namespace`, for clients and embedded nodes, with promises and with Effect. */
import { Cause, Clock, Effect, Exit, Layer, ManagedRuntime, References } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import * as built from "raftcache/promise"
import { afterEach, describe, expect, it, onTestFinished } from "vitest"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { SessionStore } from "../../src/adapters/session/index.ts"
import * as MemoryNode from "../../src/cache/embedded/MemoryNode.ts"
import { layerRedis, RaftCache, RedisServer } from "../../src/index.ts"
import type { RaftCache as Cache } from "../../src/promise/index.ts"
import { connect, open, openMemory } from "../../src/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import * as Calls from "../entrypoints/Calls.ts"
import { withEntryPoint } from "../entrypoints/PromiseEntryPoint.ts"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"

afterEach(cleanUp)

/** As in the recipe "Two applications in one cluster". */
const rulesOf = (name: string): string =>
  `+@all -@dangerous -function -script|flush -script|kill ~${name}:* ~raftcache:tag:${name}:* ` +
  `&${name}:*`

const serve = async (now: () => number = Date.now) => {
  const usersFile = join(temporaryFolder(), "users")
  writeFileSync(usersFile, textOf({ shop: rulesOf("shop"), blog: rulesOf("blog") }))
  const runtime = ManagedRuntime.make(
    RedisServer.layer({ host: "127.0.0.1", port: 0, usersFile }).pipe(
      Layer.provideMerge(RaftCache.layerMemory),
      Layer.provide(Layer.succeed(Clock.Clock, MemoryNode.clockOf(now))),
      Layer.provide(Layer.succeed(References.MinimumLogLevel, "Warn"))
    )
  )
  onTestFinished(() => runtime.dispose())
  const at = `127.0.0.1:${(await runtime.runPromise(RedisServer.RedisServer)).port}`
  const logIn = async (user: string, options: object = {}): Promise<Cache> => {
    const cache = await connect({ at, user, password: PASSWORD, log: () => {}, ...options })
    onTestFinished(cache.close)
    return cache
  }
  return { at, logIn }
}

/** The user "admin" has no namespace, and sees all. */
const applications = async () => {
  const { at, logIn } = await serve()
  const shop = await logIn("shop", { namespace: "shop:", near: {} })
  const blog = await logIn("blog", { namespace: "blog:" })
  return { admin: await logIn("admin"), at, blog, logIn, shop }
}

const keysOf = async ({ keys }: Cache): Promise<Array<string>> => {
  const all: Array<string> = []
  for await (const key of keys.withPrefix("")) all.push(key)
  return all.sort()
}

describe("all calls return the same in a namespace", () => {
  const differing = (expected: ReadonlyArray<unknown>, results: ReadonlyArray<unknown>) =>
    Calls.calls.flatMap(([[name, first]], at) =>
      isDeepStrictEqual(results[at], expected[at])
        ? []
        : [`${name} ${[first].flat(2)[0]}`.slice(0, 23).trim()]
    )

  /** The longest keys have no room for the namespace. */
  const EXCEPTIONS = [
    "command SCAN",
    "setMany long:0",
    "setMany long:50",
    "keys.deletePrefix long:"
  ]

  it("of an embedded node", async () => {
    const opened = (now: () => number) => openMemory({ now, namespace: "shop:" })
    const results = await withEntryPoint(Calls.resultsOf, opened)
    expect(differing(await withEntryPoint(Calls.resultsOf), results)).toEqual(EXCEPTIONS)
  })

  it("of two clients at once, and no name escapes, although permissions would allow it", async () => {
    const expected = await withEntryPoint(
      Calls.resultsOf,
      async (now) => (await serve(now)).logIn("admin")
    )
    let time = Calls.START
    const { logIn } = await serve(() => time)
    const admin = await logIn("admin")
    const seen = new Set<string>()
    const watching = (async () => {
      for await (const change of admin.keys.changes("")) {
        if (change._tag === "Set" && change.key === "end") return
        if ("key" in change) seen.add(change.key.split(":")[0]!)
      }
    })()
    // The time moves when both clients wait.
    let wakeFirst: (() => void) | undefined
    const wait = async (millis: number): Promise<void> => {
      if (wakeFirst === undefined) return new Promise((resolve) => wakeFirst = resolve)
      time += millis
      wakeFirst()
      wakeFirst = undefined
    }
    const both = await Promise.all(["shop:", "blog:"].map((namespace) =>
      withEntryPoint(
        (entryPoint) => Calls.resultsOf({ ...entryPoint, wait }),
        () => logIn("admin", { namespace })
      )
    ))
    expect(both.map((results) => differing(expected, results))).toEqual([EXCEPTIONS, EXCEPTIONS])
    for (const key of await keysOf(admin)) seen.add(key.split(":")[0]!)
    await admin.set("end", "")
    await watching
    expect([...seen].sort()).toEqual(["blog", "shop"])
  })
})

describe("two namespaces", () => {
  let loads = 0
  const rowsOf = (cache: Cache, prefix = "", tag = `${prefix}rows`) =>
    cache.cached({
      prefix: `${prefix}row:`,
      ttl: "5m",
      tags: () => [tag],
      load: (() => ++loads) as (id: string) => number,
      ifUnavailable: "fail"
    })

  it("have their own loaded values and tags", async () => {
    const { blog, shop } = await applications()
    const [ofShop, ofBlog] = [rowsOf(shop), rowsOf(blog)]
    const both = async () => [await ofShop.get("a"), await ofBlog.get("a")]
    loads = 0
    expect([await both(), await both()]).toEqual([[1, 2], [1, 2]])
    await shop.invalidateTags(["rows"])
    expect(await both()).toEqual([3, 2])
    await ofBlog.invalidate("a")
    expect(await both()).toEqual([3, 4])
    await ofShop.clear()
    expect(await both()).toEqual([5, 4])
  })

  it("share values with prefixes that are written by hand, if the tags have them, too", async () => {
    const { admin, shop } = await applications()
    loads = 0
    await rowsOf(admin, "shop:").get("old")
    await rowsOf(shop).get("new")
    await rowsOf(admin, "shop:", "rows").get("other tag")
    expect(await rowsOf(shop).getMany(["old", "other tag"])).toEqual([1, 4])
    expect(await rowsOf(admin, "shop:").getMany(["new", "other tag"])).toEqual([2, 4])
  })

  it("have their own locks, channels and changes", async () => {
    const { admin, blog, shop } = await applications()
    await using _ = await shop.lease.acquire("job")
    await blog.lease.hold("job", (lease) => blog.transaction((tx) => tx.set("a", "1"), { lease }))
    const holders = await Promise.all([shop, blog].map(({ lease }) => lease.holders("job")))
    expect(holders).toMatchObject([await admin.lease.holders("shop:job"), []])
    expect(holders[0]).toHaveLength(1)

    await using news = await shop.messages.channel("news").subscribe()
    await blog.messages.channel("news").publish("blog")
    await shop.transaction((tx) => tx.publish("news", "shop"))
    expect((await news.next()).value).toBe("shop")

    await shop.set("b", "1")
    const changes = []
    for await (const change of blog.keys.changes("", { after: 0 })) {
      if (changes.push(change) && change._tag === "Synced") break
    }
    expect(changes).toMatchObject([{ _tag: "Reset" }, { key: "a" }, { _tag: "Synced" }])
  })

  it("have their own stores of Keyv and of sessions", async () => {
    const { blog, shop } = await applications()
    const [one, other] = [new KeyvStore(shop), new KeyvStore(blog)]
    await Promise.all([one.set("k", "1"), other.set("k", "2")])
    await one.clear()
    expect([await one.get("k"), await other.get("k")]).toEqual([undefined, "2"])
    await new SessionStore(shop).set("id", { cookie: {} })
    const lengths = [shop, blog].map((cache) => new SessionStore(cache).length())
    expect(await Promise.all(lengths)).toEqual([1, 0])
  })

  it("can each be deleted without a trace", async () => {
    const { admin, blog, logIn, shop } = await applications()
    await Promise.all([rowsOf(shop).get("a"), rowsOf(blog).get("a"), blog.set("k", "")])
    const { keys } = await logIn("blog")
    for (const prefix of ["blog:", "raftcache:tag:blog:"]) await keys.deletePrefix(prefix)
    expect(await keysOf(admin)).toEqual(["raftcache:tag:shop:rows", "shop:row:a"])
  })
})

describe("in a namespace, command", () => {
  it.each([
    ["RPUSH list a", "BLPOP none list 1", ["list", "a"]],
    ["RPUSH list a", "COPY list db", 1],
    ["RPUSH list a", "LMPOP 1 list LEFT", ["list", ["a"]]],
    ["ZADD set 1 a", "BZPOPMIN set 1", ["set", "a", "1"]],
    ["XADD log 1-1 a b", "XREAD STREAMS log 0", [["log", [["1-1", ["a", "b"]]]]]],
    ["RPUSH list 2 1", "SORT list STORE sorted", 2]
  ])("after %s, answers %s with short names", async (first, second, reply) => {
    const { admin, logIn } = await applications()
    const shop = await logIn("admin", { namespace: "shop:" })
    await shop.command(first.split(" "))
    expect(await shop.command(second.split(" "))).toEqual(reply)
    expect((await keysOf(admin)).filter((key) => !key.startsWith("shop:"))).toEqual([])
  })

  it("has short names in errors", async () => {
    const { shop } = await applications()
    await expect(shop.command(["XPENDING", "log", "group"])).rejects.toThrow("No such key 'log' or")
  })

  it.each([
    ["SCAN 0", "Use keys.withPrefix"],
    ["KEYS *", "Use keys.withPrefix"],
    ["DBSIZE", "keys.size"],
    ["FLUSHALL", "Use keys.deletePrefix"],
    ["FLUSHDB", "Use keys.deletePrefix"],
    ["SORT a BY w:*", "Leave out the patterns"],
    ["MOVE a 1", "only in database 0"],
    ["COPY a b REPLACE DB 1", "only in database 0"],
    ["SCRIPT FLUSH", "Use a cache without a namespace"]
  ])("refuses %s", async (line, remedy) => {
    await using cache = await openMemory({ namespace: "shop:" })
    await expect(cache.command(line.split(" "))).rejects
      .toMatchObject({ code: "Invalid", message: expect.stringContaining(remedy) })
  })

  it("gives a script its declared keys, and only permissions stop the names that it builds", async () => {
    const { logIn, shop } = await applications()
    expect(await shop.command(["EVAL", "return KEYS", 1, "a"])).toEqual(["shop:a"])
    const building = ["EVAL", "return redis.call('SET', ARGV[1], 1)", 0, "built"]
    await expect(shop.command(building)).rejects.toThrow(/permissions|access/)
    await expect((await logIn("shop")).command(["SCRIPT", "FLUSH"])).rejects.toThrow("NOPERM")
  })
})

it.each(["", "shop", "shop:pr-7:", ":", "raftcache:", "undefined:", "sh*p:", " shop:", "shop:\n"])(
  "%j is no namespace",
  (namespace) =>
    expect(connect({ at: "127.0.0.1:1", wait: false, namespace })).rejects
      .toMatchObject({ code: "Invalid", message: expect.stringContaining(`as in "shop:"`) })
)

it("a key that is too long with its namespace is refused as such", async () => {
  const { shop } = await applications()
  const key = "k".repeat(64 * 1024)
  await expect(shop.getOrSet(key, () => "", { ttl: "1m" })).rejects.toThrow("the key is longer")
  await expect(shop.keys.deletePrefix(key)).rejects.toThrow("the key is longer")
})

it("a layer has a namespace, in which layerRedis is refused", async () => {
  const { admin, at } = await applications()
  const layer = RaftCache.layerClient({ at, user: "shop", password: PASSWORD, namespace: "shop:" })
  const set = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.set("a", "1"))
  const exit = await Effect.andThen(set, Layer.build(layerRedis))
    .pipe(Effect.scoped, Effect.provide(layer), Effect.runPromiseExit)
  expect(Exit.isFailure(exit) && Cause.pretty(exit.cause)).toContain("layerRedis needs a cache")
  expect(await keysOf(admin)).toEqual(["shop:a"])
})

it.each([
  ["this copy of the package", { open }],
  ["another copy", built]
])(
  "clients and embedded nodes of %s have their namespaces under simulate",
  (_, { open }) =>
    simulate({ seeds: [1, 1], faults: [] }, async (cluster) => {
      const outside = await connect(cluster.url)
      await (await connect({ at: cluster.url, namespace: "blog:" })).set("a", "1")
      await cluster.on(cluster.nodes[0]!, async () => {
        const options = { id: "n1", peers: "n1=127.0.0.1:7001", data: "data", namespace: "shop:" }
        await (await open(options)).set("a", "1")
      })
      expect(await keysOf(outside)).toEqual(["blog:a", "shop:a"])
    })
)
