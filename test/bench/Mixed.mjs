/**
 * Measures a single connection with many concurrent reads and writes, as in a Node.js application.
 * Compares it with the same connection with only reads or only writes, because reads and writes
 * should not wait for each other.
 */
import { Redis } from "ioredis"
import { median, row } from "./Table.mjs"

const AT_ONCE = 100
const KEYS = 1_000
const FIELDS = 10
const SHARES = [0.8, 0.5]
const value = "x".repeat(256)

const number = () => Math.floor(Math.random() * KEYS)
const set = (redis) => redis.set(`key:${number()}`, value)
const transact = (redis) => {
  void redis.multi({ pipeline: false })
  void redis.set(`key:${number()}`, value)
  return redis.exec()
}
const reads = {
  GET: (redis) => redis.get(`key:${number()}`),
  HGETALL: (redis) => redis.hgetall(`hash:${number()}`)
}

const fill = async (redis) => {
  const fields = Object.fromEntries(
    Array.from({ length: FIELDS }, (_, at) => [`field${at}`, "value"])
  )
  const pipeline = redis.pipeline()
  for (let key = 0; key < KEYS; key++) pipeline.set(`key:${key}`, value).hset(`hash:${key}`, fields)
  await pipeline.exec()
}

/** Returns the requests per second, and the 99th percentile of the latency in milliseconds. */
const measure = async (redis, request, millis) => {
  const took = []
  const beganAt = performance.now()
  const one = async () => {
    while (performance.now() - beganAt < millis) {
      const sentAt = performance.now()
      await request(redis)
      took.push(performance.now() - sentAt)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, one))
  const rate = 1_000 * took.length / (performance.now() - beganAt)
  return { rate, p99: took.sort((one, other) => one - other)[Math.floor(0.99 * took.length)] }
}

/**
 * Calls everything often enough for V8 to compile it. That happens in other threads, which at first
 * take a good part of two cores.
 */
const warmUp = async (redis, { millis, rounds }) => {
  for (let round = 0; round < rounds; round++) {
    for (const request of [set, transact, ...Object.values(reads)]) {
      await measure(redis, request, millis)
    }
  }
}

/** Short slices in turn, so that a slow moment of the machine is shared by all that is compared. */
const measureMix = async (redis, read, { millis, rounds }) => {
  const runs = []
  for (let round = 0; round < rounds; round++) {
    const reading = await measure(redis, read, millis)
    const writing = await measure(redis, set, millis)
    const mixes = []
    for (const share of SHARES) {
      const mixed = await measure(
        redis,
        (redis) => (Math.random() < share ? read : set)(redis),
        millis
      )
      const ofParts = mixed.rate * (share / reading.rate + (1 - share) / writing.rate)
      mixes.push(mixed.rate, ofParts, mixed.p99 / Math.max(reading.p99, writing.p99))
    }
    runs.push([reading.rate, writing.rate, ...mixes])
  }
  return mediansOf(runs)
}

const mediansOf = (runs) => runs[0].map((_, at) => median(runs.map((run) => run[at])))

/** Milliseconds for all of these requests, sent at once. */
const time = async (redis, requests) => {
  const beganAt = performance.now()
  await redis.pipeline(requests).exec()
  return performance.now() - beganAt
}

const measurePairs = async (redis, count, rounds) => {
  const keys = Array.from({ length: count }, (_, at) => `pair:${at}`)
  const sets = keys.map((key) => ["set", key, key])
  const gets = keys.map((key) => ["get", key])
  const runs = []
  for (let round = 0; round < rounds; round++) {
    const apart = await time(redis, [...sets, ...gets])
    const alternating = await time(redis, sets.flatMap((set, at) => [set, gets[at]]))
    runs.push([alternating, apart, alternating / apart])
  }
  return mediansOf(runs)
}

const measureTransactions = async (redis, { millis, rounds }) => {
  const runs = []
  for (let round = 0; round < rounds; round++) {
    const plain = await measure(redis, set, millis)
    const within = await measure(redis, transact, millis)
    runs.push([within.rate, plain.rate, within.rate / plain.rate])
  }
  return mediansOf(runs)
}

const cellsOf = ([reading, writing, ...mixes]) => {
  const cells = [reading.toFixed(0), writing.toFixed(0)]
  for (let mix = 0; mix < mixes.length; mix += 3) {
    const [rate, ofParts, p99] = mixes.slice(mix, mix + 3)
    cells.push(rate.toFixed(0), ` (${ofParts.toFixed(2)}, ${p99.toFixed(1)})`)
  }
  return cells
}

/** Measures a server for comparison, with `GET` and `SET`: the skeleton knows no other command. */
const measureOther = async ({ port }, options) => {
  const redis = new Redis(port, { disableClientInfo: true, enableReadyCheck: false })
  await measure(redis, set, options.millis)
  const measured = await measureMix(redis, reads.GET, options)
  redis.disconnect()
  return measured
}

/** `print` receives each line as soon as it is measured. Returns all figures. */
export const bench = async ({ follower, leader, ...others }, { print, ...options }) => {
  print(
    `one connection (ioredis), ${AT_ONCE} concurrent requests; in brackets: throughput relative to`
  )
  print("reads and writes alone, and p99 latency relative to the higher one of the two")
  print(
    row("", ["reads/s", "SETs/s", ...SHARES.flatMap((share) => [`${share} reads`, " ".repeat(12)])])
  )
  const clients = Object.entries({ leader, follower }).map((
    [at, { port }]
  ) => [at, new Redis(port)])
  const [[, atLeader]] = clients
  await fill(atLeader)
  for (const [, redis] of clients) await warmUp(redis, options)
  const results = {}
  for (const [at, redis] of clients) {
    for (const [name, read] of Object.entries(reads)) {
      const measured = await measureMix(redis, read, options)
      results[`${name} ${at}`] = measured
      print(row(`${name} and SET, ${at}`, cellsOf(measured)))
    }
  }
  for (const [name, server] of Object.entries(others)) {
    if (server === undefined) continue
    results[name] = await measureOther(server, options)
    print(row(`GET and SET, ${name}`, cellsOf(results[name])))
  }
  for (const { count, rounds } of options.pairs) {
    const measured = await measurePairs(atLeader, count, rounds)
    results[`${count} pairs`] = measured
    const [alternating, apart, ratio] = measured
    print(
      `${count} pairs of SET and GET in one pipeline: ${alternating.toFixed(0)} ms, and ` +
        `${apart.toFixed(0)} ms with all SETs first: ${ratio.toFixed(2)}x`
    )
  }
  const measured = await measureTransactions(atLeader, options)
  const [within, plain, ratio] = measured
  print(
    `MULTI, SET, EXEC: ${within.toFixed(0)}/s, and SET alone ${plain.toFixed(0)}/s: ` +
      `${ratio.toFixed(2)}x`
  )
  for (const [, redis] of clients) redis.disconnect()
  return { ...results, transactions: measured }
}
