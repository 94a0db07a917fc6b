/**
 * `npm run bench -- caching`: three instances of a service read products through a cache, while the
 * products change and are invalidated by key or by tag. A read is outdated if it lacks a change whose
 * invalidation had returned before it began. Compares `cached` on three nodes with bentocache on one
 * Redis, then the processor time of their calls, and then the rates of direct hits. Needs `npm ci --prefix test/libraries`.
 */
import { BentoCache, bentostore } from "bentocache"
import { memoryDriver } from "bentocache/drivers/memory"
import { redisBusDriver, redisDriver } from "bentocache/drivers/redis"
import { setTimeout } from "node:timers/promises"
import { connect, json, openMemory } from "../../dist/bundle/promise.cjs"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import * as Processes from "../bench/Processes.mjs"
import * as Raftcache from "../bench/Raftcache.mjs"
import * as Redis from "../bench/Redis.mjs"
import { median, row } from "../bench/Table.mjs"

const INSTANCES = 3
const READERS = 4
const PRODUCTS = 10
const CHANGES = 200
const [LOAD_MILLIS, READ_GAP_MILLIS, CHANGE_GAP_MILLIS] = [20, 10, 25]
const [HITS, ROUNDS] = [20_000, 7]

const [CALLERS, CALLS] = [64, 3_000]

const redis = await Redis.start(Processes.temporaryFolder())
const cluster = await Raftcache.startCluster()
const at = cluster.nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`)

const shopOf = (id) => [`shop:${id >> 1}`]

const ours = async (prefix, load, tagsOf = shopOf) => {
  const cache = await connect({ at })
  const { get, invalidate } = cache.cached({ prefix, ttl: "5m", load, tags: (_, id) => tagsOf(id) })
  return { get, key: invalidate, tag: (id) => cache.invalidateTags(tagsOf(id)), close: cache.close }
}

const bento = (hasMemory) => (prefix, load, tagsOf = shopOf) => {
  const connection = { host: "127.0.0.1", port: redis.port }
  const store = bentostore().useL2Layer(redisDriver({ connection }))
  if (hasMemory) store.useL1Layer(memoryDriver()).useBus(redisBusDriver({ connection }))
  const cache = new BentoCache({ prefix, default: "store", stores: { store } })
  return {
    get: (id) =>
      cache.getOrSet({ key: `${id}`, ttl: "5m", tags: tagsOf(id), factory: () => load(id) }),
    key: (id) => cache.delete({ key: `${id}` }),
    tag: (id) => cache.deleteByTag({ tags: tagsOf(id) }),
    close: () => cache.disconnectAll()
  }
}

const measure = async (prefix, open, way) => {
  const draw = PseudoRandom.from(1)
  const [versions, invalidated] = [Array(PRODUCTS).fill(1), Array(PRODUCTS).fill(1)]
  let [reads, outdated, loads, isOver] = [0, 0, 0, false]
  const load = (id) => {
    loads++
    return setTimeout(LOAD_MILLIS, versions[id])
  }
  const instances = await Promise.all(Array.from({ length: INSTANCES }, () => open(prefix, load)))
  const readers = Array.from({ length: INSTANCES * READERS }, async (_, reader) => {
    for (; !isOver; reads++) {
      const id = draw(PRODUCTS)
      const least = invalidated[id]
      if (await instances[reader % INSTANCES].get(id) < least) outdated++
      await setTimeout(READ_GAP_MILLIS)
    }
  })
  for (let change = 0; change < CHANGES; change++) {
    const id = draw(PRODUCTS)
    versions[id]++
    await instances[change % INSTANCES][way](id)
    invalidated[id] = versions[id]
    await setTimeout(draw(2 * CHANGE_GAP_MILLIS))
  }
  isOver = true
  await Promise.all(readers)
  await Promise.all(instances.map(({ close }) => close()))
  return [reads, outdated, loads].map(String)
}

/** What an application would write without a loading cache. */
const plain = async (prefix, load) => {
  const cache = await connect({ at })
  const get = async (id) => {
    const text = await cache.get(prefix + id)
    return text
      ? JSON.parse(text)
      : cache.set(prefix + id, JSON.stringify(await load(id)), { ttl: "5m" })
  }
  return { get, close: cache.close }
}

const microsOf = async ({ get }, from) => {
  let next = 0
  const before = process.cpuUsage()
  await Promise.all(Array.from({ length: CALLERS }, async () => {
    while (next < CALLS) await get(from + next++)
  }))
  const { system, user } = process.cpuUsage(before)
  return (user + system) / CALLS
}

/** Prints the processor time of this process for a miss and a hit. The rounds take turns. */
const compareCosts = async () => {
  const load = async (id) => ({ id, name: `green tea ${id}`, text: "x".repeat(200) })
  const kinds = Object.entries({
    "get and set": await plain("plain:", load),
    cached: await ours("bare:", load, () => []),
    "cached, one tag": await ours("tagged:", load),
    bentocache: await bento(false)("bare", load, () => []),
    "bentocache, one tag": await bento(false)("tagged", load)
  }).map(([name, cache]) => ({ name, cache, misses: [], hits: [] }))
  for (let round = 0; round < ROUNDS; round++) {
    for (const { cache, hits, misses } of kinds) {
      for (const times of [misses, hits]) times.push(await microsOf(cache, round * CALLS))
    }
  }
  console.log(row("processor time, µs", ["miss", "hit"]))
  for (const { cache, hits, misses, name } of kinds) {
    console.log(row(name, [misses, hits].map((times) => median(times).toFixed(0))))
    await cache.close()
  }
}

const rateOf = async (hit) => {
  await hit()
  const beganAt = performance.now()
  for (let done = 0; done < HITS; done++) await hit()
  return 1_000 * HITS / (performance.now() - beganAt)
}

/** The rate of hits of `getOrSet` in a collection, and those of `cached` as parts of it. */
const compareHits = async (cache, options) => {
  const load = () => ({ id: 7, name: "green tea", shop: 3, price: 4.5, sizes: ["50 g", "100 g"] })
  const collection = cache.collection(json(), { prefix: "json:", ttl: "5 minutes" })
  const caches = [0, 1, 5].map((length) => {
    const tags = () => Array.from({ length }, (_, tag) => `tag:${tag}`)
    return cache.cached({ prefix: `tags${length}:`, ttl: "5m", load, tags })
  })
  const rounds = []
  while (rounds.length < ROUNDS) {
    const figures = [await rateOf(() => collection.getOrSet("7", load, options))]
    for (const { get } of caches) figures.push(await rateOf(() => get(7, options)) / figures[0])
    rounds.push(figures)
  }
  await cache.close()
  return [0, 2, 2, 2].map((digits, column) =>
    median(rounds.map((each) => each[column])).toFixed(digits)
  )
}

console.log(row("", ["reads", "outdated", "loads"]))
for (
  const [name, open] of Object.entries({
    cached: ours,
    bentocache: bento(false),
    "with memory": bento(true)
  })
) {
  for (const way of ["key", "tag"]) {
    console.log(row(`${name}, by ${way}`, await measure(`${name}:${way}:`, open, way)))
  }
}
await compareCosts()
console.log(row("hits", ["getOrSet/s", "no tag", "one tag", "five tags"]))
console.log(row("member", await compareHits(await openMemory(), { reads: "local" })))
console.log(row("near cache", await compareHits(await connect({ at, near: {} }))))
await Promise.all([cluster.stop(), redis.stop()])
