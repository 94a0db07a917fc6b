/**
 * `npm run bench -- encryption` measures what TLS costs: between the nodes, and for clients, too.
 * Three clusters take turns, and each figure is a ratio to the cluster without encryption.
 *
 *   npm run bench -- encryption [--rounds 3] [--sync everysec] [--only peers,clients]
 */
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    only: { type: "string", default: "peers,clients" },
    rounds: { type: "string", default: "3" },
    sync: { type: "string", default: "everysec" }
  }
})

/** Each takes about a second. */
const LOADS = {
  "SET, 1 client": { operation: "set", connections: 1, requests: 2_500 },
  "SET, 64 clients": { operation: "set", connections: 64, requests: 20_000 },
  "GET, 1 client": { operation: "get", connections: 1, requests: 3_000 },
  "GET, 64 clients": { operation: "get", connections: 64, requests: 30_000 },
  "GET, pipelines of 16": { operation: "get", connections: 64, pipeline: 16, requests: 150_000 }
}

const { caFile, issue } = Processes.authority(Processes.temporaryFolder())
const { certFile, keyFile } = issue("node")

const start = async (more, hasSecret, client = {}) => ({
  cluster: await Raftcache.startCluster({ flags: { sync: flags.sync, ...more }, hasSecret }),
  client
})

const ENCRYPTED = {
  peers: () => start({}, true),
  // The harness finds the leader without TLS.
  clients: () =>
    start({ "tls-cert": certFile, "tls-key": keyFile, tls: "optional" }, true, { caFile })
}

const names = flags.only.split(",")
const variants = [await start({}, false)]
for (const name of names) variants.push(await ENCRYPTED[name]())

/** The rate at the leader, and the processor time of all three nodes. */
const measure = async ({ client, cluster }, load) => {
  const { redisPort: port } = await cluster.agreed()
  const used = () =>
    cluster.nodes.reduce((sum, { program }) => sum + Processes.processorSeconds(program), 0)
  const before = used()
  const { rate } = await Raftcache.load({ ...load, ...client, keys: 10_000, port, valueBytes: 256 })
  return { rate, seconds: used() - before }
}

for (const variant of variants) {
  await measure(variant, LOADS["SET, 64 clients"])
  await measure(variant, LOADS["GET, 64 clients"])
}

console.log(row("", ["clear", ...names.flatMap((name) => [name, name])]))
console.log(row("", ["a second", ...names.flatMap(() => ["rate", "CPU"])]))
for (const [title, load] of Object.entries(LOADS)) {
  const rounds = []
  for (let round = 0; round < Number(flags.rounds); round++) {
    const results = []
    // Each round begins with another cluster.
    for (let turn = 0; turn < variants.length; turn++) {
      const at = (round + turn) % variants.length
      results[at] = await measure(variants[at], load)
    }
    const [clear, ...encrypted] = results
    const ratios = encrypted.flatMap((
      { rate, seconds }
    ) => [rate / clear.rate, seconds / clear.seconds])
    rounds.push([clear.rate, ...ratios])
  }
  const cells = rounds[0].map((_, at) => median(rounds.map((figures) => figures[at])))
  console.log(row(title, cells.map((cell, at) => cell.toFixed(at === 0 ? 0 : 2))))
}

await Promise.all(variants.map(({ cluster }) => cluster.stop()))
