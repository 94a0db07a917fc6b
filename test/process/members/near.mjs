// The checks of NearCache.slow.test.ts: `node near.mjs URL CHECK`. Each empties the cluster.
import { deepStrictEqual as equal, ok, rejects } from "node:assert"
import { writeFileSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { connect, json } from "raftcache/promise"

const [at, name, ...words] = process.argv.slice(2)

/** A duration long enough that only a message of the node can remove a cached value. */
const LONG = "10 minutes"

const other = await connect({ at })
await other.command(["FLUSHALL"])

const figure = async (cache, name) =>
  Number(new RegExp(`^raftcache_near_${name} (\\d+)`, "m").exec(await cache.metrics())[1])

/** Checks the result of a read, and by how much it has raised the hits and the misses. */
const reading = (...counts) => async (cache, read, expected) => {
  const both = () => Promise.all([figure(cache, "hits_total"), figure(cache, "misses_total")])
  const before = await both()
  equal(await read(), expected)
  equal((await both()).map((count, at) => count - before[at]), counts, String(read))
}
const [hit, miss, bypass] = [reading(1, 0), reading(0, 1), reading(0, 0)]

const missThenHit = async (...given) => {
  await miss(...given)
  await hit(...given)
}

/** The reply to this read follows the invalidations of all writes that were acknowledged. */
const catchUp = (cache) => cache.get("any", { reads: "linearizable" })

const checks = {
  async writes() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    const get = () => cache.get("a")
    await missThenHit(cache, get, undefined)
    for (
      const [write, expected] of [
        [() => cache.set("a", "1"), "1"],
        [() => cache.increment("a"), "2"],
        [() => cache.transaction((tx) => tx.set("a", "3")), "3"],
        [() => cache.command(["EVAL", "redis.call('append', 'a', '4')", 0]), "34"],
        [() => cache.keys.deletePrefix("a"), undefined],
        [() => other.set("a", "5").then(() => catchUp(cache)), "5"]
      ]
    ) {
      await write()
      await missThenHit(cache, get, expected)
    }
  },

  async ttl() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    await cache.setMany([["short", "1", { ttl: 200 }], ["long", "2", { ttl: LONG }]])
    await Promise.all([cache.get("short"), cache.get("long")])
    // Blocks, so that it cannot hear of the expiry.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250)
    equal(await cache.get("short"), undefined)
    await hit(cache, () => cache.get("long"), "2")
  },

  async kinds() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    const users = cache.collection(json(), { prefix: "user:", ttl: LONG })
    await Promise.all([cache.set("a", "1"), users.set("ann", { age: 41 })])
    await miss(cache, () => cache.get("a"), "1")
    await missThenHit(cache, () => cache.getMany(["a", "b"]), ["1", undefined])
    await missThenHit(cache, () => users.get("ann"), { age: 41 })
    await hit(cache, () => users.getMany(["ann"]), [{ age: 41 }])
    await hit(cache, () => users.getOrSet("ann", () => ({})), { age: 41 })
    equal(await cache.getOrSet("b", () => "2", { ttl: LONG }), "2")
    await missThenHit(cache, () => cache.getOrSet("b", () => "3", { ttl: LONG }), "2")
  },

  async modes() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    await cache.set("a", "1")
    await missThenHit(cache, () => cache.get("a"), "1")
    for (const reads of ["linearizable", "lease", "local", "stale"]) {
      await bypass(cache, () => cache.get("a", { reads }), "1")
      await bypass(cache, () => cache.getMany(["a"], { reads }), ["1"])
      await bypass(cache, () => cache.getOrSet("a", () => "2", { reads, ttl: LONG }), "1")
    }
    await bypass(cache, () => cache.transaction((tx) => tx.get("a")), "1")
    await bypass(cache, () => cache.command(["GET", "a"]), "1")
  },

  async copies() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    const lists = cache.collection(json(), { prefix: "list:" })
    await Promise.all([cache.set("a", Uint8Array.of(1, 2)), lists.set("a", [1, 2])])
    const bytes = async () => (await cache.getEntry("a")).value
    for (const read of [bytes, () => lists.get("a")]) {
      for (const expect of [miss, hit, hit]) {
        await expect(cache, () =>
          read().then((numbers) => {
            const seen = [...numbers]
            numbers.fill(0)
            return seen
          }), [1, 2])
      }
    }
  },

  async emptied() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    for (const command of [["FLUSHALL"], ["FLUSHDB"], ["SWAPDB", 0, 1]]) {
      await cache.set("a", "1")
      await missThenHit(cache, () => cache.get("a"), "1")
      await other.command(command)
      await catchUp(cache)
      equal([await figure(cache, "keys"), await figure(cache, "bytes")], [0, 0])
      await miss(cache, () => cache.get("a"), undefined)
    }
  },

  /** The test takes the key from the user `shop` when this has printed. */
  async rights(shop) {
    const cache = await connect({ at: shop, near: { maxAge: LONG }, log: () => {} })
    await cache.set("a", "1")
    await missThenHit(cache, () => cache.get("a"), "1")
    console.log("has read")
    while (await figure(cache, "keys") > 0) await setTimeout(5)
    await rejects(cache.get("a"), { code: "Invalid" })
  },

  async limit() {
    const [maxBytes, count, batch] = [4_000_000, 200_000, 1_000]
    const cache = await connect({ at, near: { maxAge: LONG, maxBytes } })
    await cache.set("hot", "1")
    await miss(cache, () => cache.get("hot"), "1")
    for (let first = 0; first < count; first += batch) {
      const keys = Array.from({ length: batch }, (_, at) => `key:${first + at}`)
      await other.setMany(keys.map((key) => [key, key]))
      await miss(cache, () => cache.getMany(keys), keys)
      await hit(cache, () => cache.get("hot"), "1")
      ok(await figure(cache, "bytes") <= maxBytes)
    }
    ok(await figure(cache, "bytes") > maxBytes / 2)
    await miss(cache, () => cache.get("key:0"), "key:0")
    await cache.set("large", new Uint8Array(maxBytes))
    await cache.getEntry("large")
    await hit(cache, () => cache.get("hot"), "1")
  },

  async loop() {
    const cache = await connect({ at, near: { maxAge: LONG } })
    await missThenHit(cache, () => cache.get("a"), undefined)
    void setTimeout(50).then(() => other.set("a", "1"))
    while (await cache.get("a") === undefined);
  },

  /** The test writes the key while this process is stopped. */
  async pause(maxAge) {
    const cache = await connect({ at, near: { maxAge: Number(maxAge) } })
    while (await figure(cache, "hits_total") === 0) await cache.get("a")
    // A new slice of reads, so that only the age can keep the next one from being a hit.
    await setTimeout(5)
    writeFileSync(1, "stops\n")
    process.kill(process.pid, "SIGSTOP")
    equal(await cache.get("a"), "1")
  }
}

await checks[name](...words)
process.exit(0)
