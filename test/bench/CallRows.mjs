/** What calls.mjs measures: each row is a call of the typed API, and the same work with ioredis. */
import KeyvRedis from "@keyv/redis"
import { Keyv } from "keyv"
import { KeyvStore } from "raftcache/keyv"
import { SessionStore } from "raftcache/session"

const TEXT = "x".repeat(200)
const READ = "return redis.call('GET', KEYS[1])"
const UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"
const COPY = "redis.call('SET', KEYS[1], redis.call('GET', KEYS[2])) return 1"
const COUNT = "local v = cjson.decode(redis.call('GET', KEYS[1])) v.n = v.n + 1 " +
  "redis.call('SET', KEYS[1], cjson.encode(v))"

const times = (length, make) => Array.from({ length }, (_, at) => make(at))
const keys = (count, prefix = "k") => times(count, (at) => prefix + at)
const product = (id) => ({
  id,
  name: `Product number ${id}`,
  price: id * 1.25,
  tags: ["a", "b"],
  active: id % 2 === 0,
  owner: { id, mail: `u${id}@example.com` }
})

/** Names for keys that no earlier call has used. */
let fresh = 0

/** `prepare` writes what both sides read. */
const row = (name, callers, peer, own, prepare) => ({ name, callers, peer, own, prepare })

export const fill = (redis) => redis.mset(keys(10_000).flatMap((key) => [key, TEXT]))

function* ofKeys(redis, calls) {
  const key = (nth) => `k${nth % 1_000}`
  for (const callers of [1, 50, 500]) {
    yield row("get", callers, (nth) => redis.get(key(nth)), (nth) => calls.get(key(nth)))
    yield row(
      "set",
      callers,
      (nth) => redis.set(key(nth), TEXT),
      (nth) => calls.set(key(nth), TEXT)
    )
  }
  const few = (nth) => [key(nth), key(nth + 1), key(nth + 2)]
  yield row("getMany 3", 50, (nth) => redis.mget(few(nth)), (nth) => calls.getMany(few(nth)))
  yield row("increment", 50, () => redis.incr("n"), () => calls.increment("n"))
  yield row(
    "setIfAbsent that fails",
    1,
    () => redis.set("k1", TEXT, "NX"),
    () => calls.setIfAbsent("k1", TEXT)
  )
  for (const some of [keys(100), keys(10_000)]) {
    yield row(`getMany ${some.length}`, 1, () => redis.mget(some), () => calls.getMany(some))
    yield row(
      `setMany ${some.length}`,
      1,
      () => redis.mset(some.flatMap((key) => [key, TEXT])),
      () => calls.setMany(some.map((key) => [key, TEXT]))
    )
  }
}

function* ofCommands(redis, { channel, command }) {
  yield row(
    "command HGETALL 20",
    50,
    () => redis.hgetall("h"),
    () => command(["HGETALL", "h"], { as: "record" }),
    () => redis.hset("h", keys(20).flatMap((key) => [key, "v"]))
  )
  yield row(
    "command ZRANGE 5000",
    1,
    () => redis.zrange("z", 0, -1),
    () => command(["ZRANGE", "z", 0, -1]),
    () => redis.zadd("z", keys(5_000).flatMap((key, at) => [at, key]))
  )
  yield row(
    "command EVAL that reads",
    1,
    () => redis.eval(READ, 1, "k1"),
    () => command(["EVAL", READ, 1, "k1"])
  )
  const news = channel("news")
  yield row("publish", 50, () => redis.publish("news", TEXT), () => news.publish(TEXT))
}

function* ofValues(redis, calls, count) {
  const [callers, plain, key] = [count === 1 ? 50 : 4, times(count, product), `rows${count}:a`]
  const dated = plain.map((each) => ({ ...each, created: new Date(1e12 + each.id) }))
  const store = () => redis.set(key, JSON.stringify(plain))
  const parse = async () => JSON.parse(await redis.get(key))
  const rows = calls.rows(`rows${count}:`)
  yield row(`collection.set ${count} rows`, callers, store, () => rows.set("a", plain))
  yield row(`collection.get ${count} rows`, callers, parse, () => rows.get("a"), store)
  for (const [kind, value] of [["rows", plain], ["dated rows", dated]]) {
    const cachedFor = (ttl) =>
      calls.cached({ prefix: `${ttl} ${count} ${kind}:`, ttl, load: () => value })
    const [lasting, brief] = [cachedFor(3_600_000), cachedFor(2_000)]
    const miss = async () => {
      const own = `miss${fresh++}`
      await redis.get(own)
      await redis.set(own, JSON.stringify(value), "PX", 2_000)
    }
    yield row(`cached hit ${count} ${kind}`, callers, parse, () => lasting.get("a"), store)
    yield row(`cached miss ${count} ${kind}`, callers, miss, () => brief.get(fresh++))
  }
}

function* ofCoordination(redis, calls) {
  const lock = async (nth) => {
    await redis.set(`lock${nth}`, "me", "PX", 10_000, "NX")
    await redis.eval(UNLOCK, 1, `lock${nth}`, "me")
  }
  yield row("lease.hold", 50, lock, (nth) => calls.hold(`lock${nth}`))
  yield row(
    "transaction of 2 keys",
    50,
    (nth) => redis.eval(COPY, 2, `copy${nth % 5_000}`, "k1"),
    (nth) => calls.copy("k1", `copy${nth % 5_000}`)
  )
  const counters = calls.counters("hot:")
  for (const callers of [1, 20]) {
    yield row(
      "modify of one key",
      callers,
      () => redis.eval(COUNT, 1, "hot:a"),
      () => counters.modify("a", ({ n }) => ({ n: n + 1 })),
      () => redis.set("hot:a", `{"n":0}`)
    )
  }
}

/** Sessions are compared with the commands that connect-redis sends. */
function* ofAdapters(redis, cache, closers) {
  const peer = new Keyv(new KeyvRedis(`redis://127.0.0.1:${redis.options.port}`), {
    namespace: "peer"
  })
  const own = new Keyv(new KeyvStore(cache))
  closers.push(() => peer.disconnect())
  const both = (call) => [peer, own].map((keyv) => () => call(keyv))
  const set = both((keyv) => keyv.set("a", product(1), 3_600_000))
  yield row("Keyv set", 50, ...set)
  yield row(
    "Keyv get",
    50,
    ...both((keyv) => keyv.get("a")),
    () => Promise.all(set.map((call) => call()))
  )
  const store = new SessionStore(cache)
  const id = (nth) => `id${nth % 1_000}`
  const load = async (nth) => JSON.parse(await redis.get(`sess:${id(nth)}`))
  const save = (nth, session) => redis.set(`sess:${id(nth)}`, JSON.stringify(session), "EX", 3_600)
  const visit = (session) => Object.assign(session, { visits: session.visits + 1 })
  const create = () =>
    Promise.all(times(1_000, (nth) => save(nth, { cookie: {}, visits: 0, ...product(nth) })))
  yield row("session get", 50, load, (nth) => store.get(id(nth)), create)
  yield row(
    "session get and set",
    50,
    async (nth) => save(nth, visit(await load(nth))),
    async (nth) => store.set(id(nth), visit(await store.get(id(nth)))),
    create
  )
}

function* ofManyKeys(redis, calls) {
  const ids = keys(1_000, "")
  const loadMany = (wanted) => new Map(wanted.map((id) => [id, product(Number(id))]))
  const many = calls.cached({ prefix: "many:", ttl: 3_600_000, loadMany })
  yield row(
    "cached getMany 1000 hits",
    1,
    async () => (await redis.mget(ids.map((id) => `json${id}`))).map((text) => JSON.parse(text)),
    () => many.getMany(ids),
    () => redis.mset(ids.flatMap((id) => [`json${id}`, JSON.stringify(product(Number(id)))]))
  )
  for (const count of [1, 10, 200]) {
    const load = () => many.getMany(ids.slice(0, count))
    const pages = calls.nested({ prefix: `page of ${count}:`, ttl: 3_600_000, load })
    yield row(
      `cached hit, has read ${count}`,
      50,
      async (nth) => JSON.parse(await redis.get(`json${nth % 50}`)),
      (nth) => pages.get(nth % 50),
      () => redis.mset(ids.flatMap((id) => [`json${id}`, JSON.stringify(product(Number(id)))]))
    )
  }
  const create = async () => {
    for (const prefix of keys(20, "big")) {
      await redis.mset(keys(10_000, `${prefix}:`).flatMap((key) => [key, "v"]))
    }
    await redis.mset(keys(10, "few").flatMap((key) => [key, "v"]))
  }
  const scan = (prefix) => redis.scanStream({ match: `${prefix}*`, count: 1_000 }).toArray()
  yield row("list 10 of 200,000 keys", 1, () => scan("few"), () => calls.list("few"), create)
  yield row("list 200,000 keys", 1, () => scan("big"), () => calls.list("big"), create)
}

/** Adds what must be closed afterwards to `closers`. */
export function* rowsOf(redis, { cache, calls }, closers) {
  yield* ofKeys(redis, calls)
  yield* ofCommands(redis, calls)
  for (const count of [1, 200, 5_000]) yield* ofValues(redis, calls, count)
  yield* ofCoordination(redis, calls)
  if (cache !== undefined) yield* ofAdapters(redis, cache, closers)
  yield* ofManyKeys(redis, calls)
}
