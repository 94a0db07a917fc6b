/**
 * Runs one program in one fault on a cluster of its own, so that no other program's load hides its
 * harm. This is a process that harm.mjs starts for the built tree in its argument. It answers each
 * message `{ fault, program, seed }` with `{ figures }` or `{ error }`.
 */
import { Redis } from "ioredis"
import { createRequire } from "node:module"
import { join } from "node:path"
import { FAULTS } from "./Faults.mjs"
import { PROGRAMS } from "./Programs.mjs"
import { settle, Tally } from "./Tally.mjs"

/** How long the program runs before and after the fault. */
const BEFORE_MILLIS = 2_000
const AFTER_MILLIS = 6_000

const load = createRequire(join(process.argv[2], "dist/bundle/"))
const raftcache = load("./promise.cjs")
const { simulate } = load("./promise-testing.cjs")

const commitIndex = async (cluster) => {
  const redis = new Redis(cluster.urlOf(await cluster.leader()))
  const info = await redis.info("raft")
  redis.disconnect()
  return Number(/commit_index:(\d+)/.exec(info)[1])
}

/** Runs `work` in the program's process, and again after each restart of an embedded node. */
const launcher = (cluster, own, urls, isEmbedded, tally) => {
  const scene = {
    urls,
    connect: () => raftcache.connect(urls[0]),
    open: () => raftcache.open({ id: own, peers: `${own}=127.0.0.1:7000`, data: "data" })
  }
  return (work) =>
    new Promise((resolve) =>
      cluster.launch(isEmbedded ? own : "application", async () => {
        for (const event of ["uncaughtException", "unhandledRejection"]) {
          process.on(event, () => tally.add("failed calls"))
        }
        resolve(await work(scene))
      })
    )
}

const measure = (program, { role, strike }) => async (cluster) => {
  const leader = await cluster.leader()
  const own = role === "leader" ? leader : cluster.nodes.find((node) => node !== leader)
  const urls = [own, ...cluster.nodes.filter((node) => node !== own)].map(cluster.urlOf)
  const tally = new Tally()
  let openWrites = 0
  const count = await program({
    tally,
    run: launcher(cluster, own, urls, program.isEmbedded, tally),
    // The client of other programs, which begins at another node. Its failures are not counted.
    other: await raftcache.connect(urls.toReversed().join()),
    beside: (millis, work) =>
      tally.every(millis, (number) => {
        openWrites++
        work(number).then(() => tally.successes++, () => {}).finally(() => openWrites--)
      })
  })
  const firstIndex = await commitIndex(cluster)
  // The seed also decides at which moment between two calls the fault begins.
  await cluster.sleep(BEFORE_MILLIS + Math.floor(1_000 * Math.random()))
  await strike(cluster, own)
  await cluster.sleep(AFTER_MILLIS)
  const entries = await commitIndex(cluster) - firstIndex
  // By calls that have succeeded, so that a version that refuses calls does not seem cheaper.
  tally.add("entries per call", entries / Math.max(1, tally.successes))
  await tally.end()
  await settle(() => openWrites === 0)
  await count?.()
  return tally.figures
}

process.on("message", async ({ fault, program, seed }) => {
  try {
    PROGRAMS[program].prepare?.()
    process.send({ figures: await simulate({ seed }, measure(PROGRAMS[program], FAULTS[fault])) })
  } catch (error) {
    process.send({ error: error.stack })
  }
})
