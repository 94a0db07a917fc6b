/**
 * `npm run bench -- large-store`: one node with a large store takes `INCR`s of a few keys. Prints
 * what it writes to its disk for each, over two whole cycles of snapshots, and the time of a restart
 * at the beginning and near the end of a cycle.
 *
 *   npm run bench -- large-store [--mb 256,2560]
 */
import { fail } from "node:assert"
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { row } from "./Table.mjs"

const { values: flags } = parseArgs({ options: { mb: { type: "string", default: "256,2560" } } })

const COUNTING = { operation: "incr", connections: 32, pipeline: 32, keys: 1_000, valueBytes: 1 }
/** Number of writes after which the node is asked for its latest snapshot. */
const ROUND_WRITES = 51_200
const CYCLES = 2
const LATE_IN_CYCLE = 0.9

const measure = async (mb) => {
  const cluster = await Raftcache.startCluster({ size: 1 })
  const [node] = cluster.nodes
  const port = node.redisPort
  const count = (requests) => Raftcache.load({ ...COUNTING, port, requests })
  const snapshotIndex = async () =>
    await Raftcache.ask(port, "snapshot_index", "persistence") ?? fail("INFO has no snapshot_index")
  /** Writes until the next snapshot is complete. Returns the number of writes. */
  const cycle = async () => {
    const before = await snapshotIndex()
    let writes = 0
    for (; await snapshotIndex() === before; writes += ROUND_WRITES) {
      await count(ROUND_WRITES)
    }
    return writes
  }
  await Raftcache.fillStore(port, mb)
  await cycle()
  const [beganAt, beforeBytes] = [performance.now(), Processes.writtenBy(node.program)]
  let writes = 0
  for (let done = 0; done < CYCLES; done++) writes += await cycle()
  const rate = 1_000 * writes / (performance.now() - beganAt)
  const bytes = (Processes.writtenBy(node.program) - beforeBytes) / writes
  await Raftcache.sendTo(port, "RAFT SNAPSHOT")
  const early = await Raftcache.restart(cluster)
  await count(Math.round(LATE_IN_CYCLE * writes / CYCLES))
  const late = await Raftcache.restart(cluster)
  await cluster.stop()
  return [rate.toFixed(0), bytes.toFixed(0), `${early.toFixed(1)} s`, `${late.toFixed(1)} s`]
}

console.log(row("MiB of keys", ["INCR/s", "bytes each", "restart", "later"]))
for (const mb of flags.mb.split(",")) console.log(row(mb, await measure(Number(mb))))
process.exit(0)
