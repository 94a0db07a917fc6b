/**
 * Measures single requests on a cluster and on what it is compared with: etcd, the bare skeleton
 * (SkeletonNode.mjs) and a single Redis.
 */
import * as Raftcache from "./Raftcache.mjs"
import { median, row, sorted } from "./Table.mjs"

const VALUE_BYTES = 256
const KEYS = 10_000
const PIPELINE = 16

/** `pipeline` is the number of requests that a client sends at once. */
export const CELLS = [
  ...[64, 1].flatMap((connections) =>
    ["leader", "follower"].flatMap((at) =>
      ["set", "get"].map((operation) => ({ at, connections, operation, pipeline: 1 }))
    )
  ),
  { at: "leader", connections: 256, operation: "set", pipeline: 1 },
  { at: "leader", connections: 64, operation: "set", pipeline: PIPELINE },
  { at: "leader", connections: 64, operation: "get", pipeline: PIPELINE }
]

export const SETS_AT_LEADER = CELLS.filter(({ at, connections, operation, pipeline }) =>
  at === "leader" && operation === "set" && connections <= 64 && pipeline === 1
)

const nameOf = ({ at, connections, operation, pipeline }) =>
  `${operation} ${at} c=${connections}${pipeline === 1 ? "" : ` P=${pipeline}`}`

const requestsOf = ({ connections, pipeline }) =>
  connections === 1 ? 2_000 : 100_000 * (pipeline === 1 ? 1 : 4)

/**
 * A function for each server that runs the requests of the cell. `share` is the share of the usual
 * number of requests.
 */
const contendersOf = (cell, { etcd, raftcache, redis, share, skeleton }) => {
  const { at, connections, operation, pipeline } = cell
  const options = { connections, keys: KEYS, pipeline, valueBytes: VALUE_BYTES }
  const requests = share * requestsOf(cell)
  const load = (port, of = operation) => () =>
    Raftcache.load({ ...options, operation: of, port, requests })
  const contenders = { raftcache: load(raftcache[at].port) }
  if (etcd !== undefined && pipeline === 1) {
    const etcdOperation = operation === "set" ? "put" : "get"
    contenders.etcd = () => etcd.load({ ...options, operation: etcdOperation, port: etcd[at].port })
  }
  if (at === "follower") return contenders
  // It serves reads without asking anybody, so only its writes are a limit.
  if (operation === "set" || pipeline > 1) contenders.skeleton = load(skeleton.port, "set")
  if (redis !== undefined) contenders.redis = load(redis.port)
  return contenders
}

/**
 * Returns the runs of each server for each cell. Cells and servers take turns, so that a slow
 * minute affects all of them.
 */
export const measure = async (chosen, servers, { progress, rounds }) => {
  const cells = chosen.map((cell) => {
    const contenders = contendersOf(cell, servers)
    const runs = Object.fromEntries(Object.keys(contenders).map((name) => [name, []]))
    return { name: nameOf(cell), contenders, runs }
  })
  // The first runs are not counted, because caches are cold and most keys do not exist yet.
  for (const { contenders } of cells.slice(0, 2)) {
    for (const run of Object.values(contenders)) await run()
  }
  for (let round = 0; round < rounds; round++) {
    for (const { contenders, name, runs } of cells) {
      progress(`round ${round + 1} of ${rounds}: ${name}`)
      const turns = Object.entries(contenders)
      for (const [server, run] of round % 2 === 0 ? turns : turns.toReversed()) {
        runs[server].push(await run())
      }
    }
  }
  return cells.map(({ name, runs }) => ({ name, runs }))
}

const figures = (runs) => [
  median(runs.map(({ rate }) => rate)).toFixed(0),
  median(runs.map(({ p50 }) => p50)).toFixed(2),
  median(runs.map(({ p99 }) => p99)).toFixed(2)
]

/** The ratios of consecutive runs, in ascending order. */
export const ratios = (runs, others) => sorted(runs.map(({ rate }, at) => rate / others[at].rate))

const ratio = (runs, others) => others === undefined ? "" : median(ratios(runs, others)).toFixed(2)

const compared = ({ etcd, raftcache }) => {
  const all = ratios(raftcache, etcd).map((each) => each.toFixed(2))
  const range = all.length === 1 ? "" : ` (${all[0]} to ${all.at(-1)})`
  return `   ${ratio(raftcache, etcd)}x${range}`
}

export const print = (measured, { print, rounds, sync }) => {
  const hasEtcd = measured.some(({ runs }) => runs.etcd !== undefined)
  print()
  print(`${VALUE_BYTES}-byte values, ${KEYS} keys, linearizable, sync ${sync}; median of ${rounds}`)
  const etcdTitles = hasEtcd ? ["etcd", "p50 ms", "p99 ms"] : []
  print(row("", ["requests/s", "p50 ms", "p99 ms", ...etcdTitles]))
  for (const { name, runs } of measured) {
    const cells = [...figures(runs.raftcache), ...(runs.etcd ? figures(runs.etcd) : [])]
    print(row(name, cells) + (runs.etcd ? compared(runs) : ""))
  }
  print()
  print(`throughput relative to a skeleton without Raft, and to one Redis (appendfsync ${sync})`)
  print(row("", ["skeleton", "Redis"]))
  for (const { name, runs: { raftcache, redis, skeleton } } of measured) {
    if (skeleton === undefined && redis === undefined) continue
    print(row(name, [ratio(raftcache, skeleton), ratio(raftcache, redis)]))
  }
}

/** Measures the `SET`s of several servers, which take turns. Returns the runs of each. */
export const measureSets = async (ports, { requests, rounds }) => {
  const options = {
    connections: 64,
    keys: KEYS,
    operation: "set",
    requests,
    valueBytes: VALUE_BYTES
  }
  const runs = ports.map(() => [])
  for (let round = 0; round <= rounds; round++) {
    for (const [at, port] of ports.entries()) {
      const run = await Raftcache.load({ ...options, port })
      // The first round warms them up.
      if (round > 0) runs[at].push(run)
    }
  }
  return runs
}
