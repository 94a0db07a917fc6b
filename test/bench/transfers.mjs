/**
 * `npm run bench -- transfers`: how long three nodes take to hand out their store, beside one Redis
 * with a replica or `redis-cli --rdb`; the processor time of an import; and the round trips of
 * requests under load. `--beside` adds a column for the dist/main.js of another build. Linux only.
 *
 *   npm run bench -- transfers [--mb 200] [--only store,import,distance] [--beside MAIN]
 */
import assert from "node:assert"
import { execFileSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import { delayed, local, startNodes, TRIP_MILLIS } from "./Distance.mjs"
import * as Processes from "./Processes.mjs"
import { ask, caughtUp, fillStore, load, sendTo, startCluster } from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { row } from "./Table.mjs"

const { values: given } = parseArgs({
  options: {
    mb: { type: "string", default: "200" },
    only: { type: "string", default: "store,import,distance" },
    beside: { type: "string" }
  }
})

Processes.need("redis-benchmark", "redis-cli", "redis-server")

const SCRIPTS = [Processes.MAIN, ...given.beside === undefined ? [] : [resolve(given.beside)]]
const NAMES = ["raftcache", "beside"].slice(0, SCRIPTS.length)
const FLAGS = { "election-timeout": 1_000, "compare-replicas": "no" }
const WRITES = "-t set -r 10000 -n 2000000000 -c 64 -P 16 -d 256 --csv".split(" ")
const WARM_UP_MILLIS = 1_500

const newFile = () => join(Processes.temporaryFolder(), "file")

const startRedis = async (folder = Processes.temporaryFolder()) => {
  const redis = await Redis.start(folder)
  const settings = "rdbcompression no repl-diskless-sync-delay 0 " +
    "client-output-buffer-limit 'replica 0 0 0'"
  assert.equal(await sendTo(redis.port, `CONFIG SET ${settings}`), "+OK")
  return redis
}

/** `timed` gets the part of `backup` and `join` that counts. */
const ofRedis = async () => {
  const { port, stop } = await startRedis()
  return {
    port,
    stop,
    backup: (timed) => timed(() => Processes.run("redis-cli", ["-p", port, "--rdb", newFile()])),
    join: async (timed, tripMillis) => {
      const replica = await startRedis()
      const isUp = async () => await ask(replica.port, "master_link_status", "replication") === "up"
      await timed(async () => {
        await sendTo(replica.port, `REPLICAOF 127.0.0.1 ${await delayed(port, tripMillis)}`)
        await Processes.eventually(async () => await isUp() || undefined)
      })
      await replica.stop()
    }
  }
}

const ofRaftcache = async (script) => {
  const cluster = await startCluster({ flags: FLAGS, program: { script } })
  const { redisPort: port } = await cluster.agreed()
  const run = (...words) => Processes.run(process.execPath, [script, ...words, "--at", local(port)])
  return {
    port,
    run,
    nodes: cluster.nodes,
    stop: () => cluster.stop("SIGKILL"),
    backup: (timed) => timed(() => run("backup", newFile())),
    join: async (timed, tripMillis) => {
      await sendTo(port, "RAFT SNAPSHOT")
      const [peerPort, redisPort] = await Processes.freePorts(2)
      // Each direction has a connection of its own, so this one gets all the delay.
      const listen = local(await delayed(peerPort, 2 * tripMillis))
      const flags = Processes.flags({ ...FLAGS, join: local(port), listen, bind: local(peerPort) })
      const node = new Processes.Node(`j${peerPort}`, redisPort, newFile(), flags, { script })
      await timed(() => (node.launch(), caughtUp(node)))
      await Processes.eventually(async () =>
        (await sendTo(port, `RAFT REMOVE ${node.id}`))[0] !== "-" || undefined
      )
      await node.end("SIGKILL")
    }
  }
}

/** Seconds. */
const measure = async (system, work, hasWrites, tripMillis = 0) => {
  let seconds
  await sendTo(system.port, "INCR so-that-a-snapshot-is-due")
  await system[work](async (act) => {
    const writer = hasWrites && Processes.start("redis-benchmark", ["-p", system.port, ...WRITES])
    await setTimeout(WARM_UP_MILLIS)
    const beganAt = performance.now()
    await act()
    seconds = (performance.now() - beganAt) / 1_000
    assert(!writer.hasEnded, "a write has failed")
    if (hasWrites) await writer.signal("SIGKILL")
  }, tripMillis)
  return seconds
}

const store = async () => {
  const systems = [...await Promise.all(SCRIPTS.map(ofRaftcache)), await ofRedis()]
  for (const { port } of systems) await fillStore(port, given.mb * 1e6 / 2 ** 20)
  console.log(row(`seconds, ${given.mb} MB`, [...NAMES, "Redis", "to Redis"]))
  for (
    const [name, ...work] of [
      ["an idle backup", "backup", false],
      ["a backup under writes", "backup", true],
      ["a join across 20 ms", "join", false, 20],
      ["a join under writes", "join", true]
    ]
  ) {
    const all = []
    for (const system of systems) all.push(await measure(system, ...work))
    console.log(row(name, [...all, all[0] / all.at(-1)].map((each) => each.toFixed(1))))
  }
  for (const { stop } of systems) await stop()
}

/** Of the nodes, and of all children that have ended. */
const processorSeconds = (nodes) => {
  const [user, system] = readFileSync("/proc/self/stat", "utf8").split(") ")[1].split(" ").slice(13)
  const ended = (Number(user) + Number(system)) / 100
  return nodes.reduce((sum, { program }) => sum + Processes.processorSeconds(program), ended)
}

/** An older release that is compared lacks the flag. */
const flagsOf = (script) =>
  execFileSync(process.execPath, [script, "import", "--help"], { encoding: "utf8" })
    .match(/--ignore-cluster-mode/) ?? []

const importing = async () => {
  const folder = Processes.temporaryFolder()
  const { port, stop } = await startRedis(folder)
  const values = { operation: "set", valueBytes: 200, keys: 1e9, requests: 125_000 }
  await load({ ...values, port, connections: 16, pipeline: 32 })
  await sendTo(port, "SAVE")
  const cells = []
  for (const script of SCRIPTS) {
    const system = await ofRaftcache(script)
    const before = processorSeconds(system.nodes)
    await system.run("import", "--from", join(folder, "dump.rdb"), ...flagsOf(script))
    cells.push((processorSeconds(system.nodes) - before).toFixed(1))
    assert.equal(await sendTo(system.port, "DBSIZE"), await sendTo(port, "DBSIZE"))
    await system.stop()
  }
  await stop()
  console.log(`${row("processor seconds", NAMES)}\n${row("an import of 30 MB", cells)}`)
}

const distance = async () => {
  const rows = [["get", 256, 6_000, []], ["set", 100_000, 2_000, []]]
  for (const script of SCRIPTS) {
    const nodes = await startNodes(Processes.temporaryFolder(), "always", script)
    const leader = await ask(nodes[0].redisPort, "leader_id")
    const clients = {
      port: nodes.find(({ id }) => id === leader).redisPort,
      connections: 64,
      keys: 200
    }
    await load({ ...clients, operation: "set", valueBytes: 256, requests: 2_000 })
    for (const [operation, valueBytes, requests, cells] of rows) {
      const { p50 } = await load({ ...clients, operation, valueBytes, requests })
      cells.push((p50 / TRIP_MILLIS).toFixed(1))
    }
    await Promise.all(nodes.map((node) => node.end("SIGKILL")))
  }
  console.log(row("round trips, 64 clients", NAMES))
  for (const [name, bytes, , cells] of rows) console.log(row(`${name} of ${bytes} bytes`, cells))
}

const parts = new Map(Object.entries({ store, import: importing, distance }))
for (const name of given.only.split(",")) {
  await (parts.get(name) ?? assert.fail(`--only takes ${[...parts.keys()]}`))()
}
process.exit(0)
