/**
 * `npm run bench -- next`: two instances of Next.js with `raftcache/next` on three nodes, and with a
 * handler for Redis (peer/). Counts the kinds of pages and values that stay outdated, and then
 * measures a hit in the handlers alone. Needs what `npm run test:libraries` installs, and
 * `npm ci --prefix test/libraries/peer`.
 */
import { AsyncLocalStorage } from "node:async_hooks"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { createRequire } from "node:module"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { nextCache } from "raftcache/next"
import { connect } from "raftcache/promise"
import * as Processes from "../bench/Processes.mjs"
import * as Raftcache from "../bench/Raftcache.mjs"
import { median, row } from "../bench/Table.mjs"
import { build, FOLDER, Instance, KINDS, Source, until } from "./Site.mjs"

Processes.need("redis-server")

/** The time in which a cache is to notice an invalidation, and its own return. */
const [SETTLE_MILLIS, RETURN_MILLIS] = [1_000, 8_000]
const [HITS, ROUNDS] = [500, 9]

const ours = async () => {
  const cluster = await Raftcache.startCluster()
  const { nodes } = cluster
  return {
    env: { CACHE_AT: nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`).join() },
    down: () => Promise.all(nodes.map((node) => node.end("SIGKILL"))),
    up: () => cluster.heal()
  }
}

const peer = async () => {
  const [port] = await Processes.freePorts(1)
  const settings = {
    port,
    bind: "127.0.0.1",
    save: "",
    appendonly: "yes",
    "notify-keyspace-events": "Exe"
  }
  const words = Object.entries({ ...settings, dir: Processes.temporaryFolder() })
    .flatMap(([name, value]) => [`--${name}`, `${value}`])
  let server
  process.on("exit", () => server.kill("SIGKILL"))
  const up = () => {
    let output = ""
    server = spawn("redis-server", words)
    server.stdout.on("data", (text) => output += text)
    return until(() => /ready to accept/i.test(output))
  }
  await up()
  const down = () => (server.kill("SIGKILL"), once(server, "exit"))
  return { env: { PEER: "1", REDIS_URL: `redis://127.0.0.1:${port}` }, up, down }
}

const source = await Source.start()

const measure = async ({ down, env, up }) => {
  const [one, other, newer] = await Promise.all(
    ["2", "2", "1"].map((BUILD) => Instance.start(BUILD, source, env))
  )
  const warm = async () => {
    const rows = KINDS.map((kind) => source.fresh(kind))
    for (const each of [one, other]) await Promise.all(rows.map(({ path }) => each.ask(path)))
    await sleep(SETTLE_MILLIS)
    return rows
  }
  const outdated = async (rows, millis = SETTLE_MILLIS) => {
    await sleep(millis)
    const current = await Promise.all(
      rows.map(async (each) => await one.isCurrent(each) && await other.isCurrent(each))
    )
    return `${current.filter((is) => !is).length} of ${rows.length}`
  }
  await warm()
  const raced = await Promise.all(KINDS.map(async (kind) => {
    const each = source.fresh(kind)
    const [release, earlier] = [source.hold(each), other.ask(each.path)]
    await until(() => each.loads > 0)
    await one.change(each, "tag")
    await sleep(SETTLE_MILLIS / 2)
    release()
    return earlier.then(() => each)
  }))
  const during = await outdated(raced)
  const old = await warm()
  await Promise.all(old.map((each) => newer.change(each, "tag")))
  const deployed = await outdated(old)
  const cold = source.fresh("fetch")
  const release = source.hold(cold, false)
  const burst = Array.from({ length: 40 }, (_each, at) => [one, other][at % 2].ask(cold.path))
  await sleep(SETTLE_MILLIS)
  release()
  await Promise.all(burst)
  const rows = await warm()
  await down()
  await Promise.allSettled(rows.map((each) => one.change(each, "tag")))
  await sleep(RETURN_MILLIS)
  await up()
  const afterwards = await outdated(rows, RETURN_MILLIS)
  await Promise.all([one, other, newer].map((each) => each.stop()))
  return [during, afterwards, deployed, `${cold.loads}`]
}

const TAGS = "_N_T_/layout,_N_T_/p/layout,_N_T_/p/[id]/layout,_N_T_/p/[id]/page,_N_T_/p/1,product:1"
const PAGE = {
  kind: "APP_PAGE",
  html: "x".repeat(27_000),
  rscData: Buffer.alloc(15_000, 65),
  segmentData: new Map([["/", Buffer.alloc(15_000, 65)]]),
  headers: { "x-next-cache-tags": TAGS }
}

/** Returns a function that measures the processor time of a hit, in microseconds. */
const hitsOf = async (handlerOf) => {
  const context = { kind: "APP_PAGE", isRoutePPREnabled: false, isFallback: false }
  const get = () => handlerOf().get("/p/1", context)
  await until(async () => {
    const handler = handlerOf()
    await handler.get("/p/1", context)
    await handler.set("/p/1", PAGE, { cacheControl: { revalidate: 3_600, expire: 7_200 } })
    return get()
  })
  return async () => {
    const before = process.cpuUsage()
    for (let hit = 0; hit < HITS; hit++) {
      if (await get() === null) throw new Error("a hit has missed")
    }
    const { system, user } = process.cpuUsage(before)
    return (system + user) / HITS
  }
}

const compareHits = async (own, other) => {
  const require = createRequire(join(import.meta.dirname, "peer/package.json"))
  process.env.REDIS_URL = other.env.REDIS_URL
  const { RedisStringsHandler } = require("@trieb.work/nextjs-turbo-redis-cache")
  const theirs = new RedisStringsHandler({ getTimeoutMs: 5_000 })
  const context = {
    serverDistDir: join(FOLDER, ".next-1/server"),
    fs: require("node:fs"),
    revalidatedTags: []
  }
  const with_ = async (options) => {
    const Handler = nextCache(await connect({ at: own.env.CACHE_AT, ...options }))
    return hitsOf(() => new Handler(context))
  }
  const kinds = [await hitsOf(() => theirs), await with_({}), await with_({ near: {} })]
  const rounds = []
  while (rounds.length < ROUNDS) {
    const micros = []
    for (const kind of kinds) micros.push(await kind())
    rounds.push([micros[0], micros[1] / micros[0], micros[2] / micros[0]])
  }
  return [0, 2, 2].map((digits, at) => median(rounds.map((each) => each[at])).toFixed(digits))
}

// Next.js's modules expect it there.
globalThis.AsyncLocalStorage = AsyncLocalStorage

for (const BUILD of ["1", "2"]) await build(BUILD, source)
const caches = { "raftcache/next": await ours(), "turbo-redis-cache": await peer() }
console.log(row("outdated after", ["a race", "an outage", "a deploy", "loads/40"]))
for (const [name, cache] of Object.entries(caches)) console.log(row(name, await measure(cache)))
console.log(row("a hit of 57 KB", ["peer, µs", "ours to it", "near to it"]))
console.log(row("", await compareHits(...Object.values(caches))))
process.exit(0)
