/**
 * `npm run bench -- failover`: measures how long writes are interrupted when the leader is killed
 * (kill -9), with the default timeouts and under load.
 *
 *   npm run bench -- failover [--kills N]
 */
import { parseArgs } from "node:util"
import * as Failover from "./Failover.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"

const { kills } = parseArgs({ options: { kills: { type: "string", default: "20" } } }).values

const cluster = await Raftcache.startCluster()
const folder = Processes.temporaryFolder()
await Failover.bench(cluster, { folder, kills: Number(kills), print: console.log })
await cluster.stop()
