/**
 * `raftcache dev`: runs a whole cluster in one process, to try it out. On a terminal, the user can
 * kill, restart and disconnect nodes by pressing keys (DevKeys.ts).
 */
import { Duration, Effect, Option, Schedule } from "effect"
import * as Version from "../live/Version.ts"
import * as Members from "../service/Members.ts"
import { monotonicNow } from "../service/MonotonicTime.ts"
import * as CommandFlags from "./CommandFlags.ts"
import * as DevCluster from "./DevCluster.ts"
import * as DevKeys from "./DevKeys.ts"
import * as Flags from "./Flags.ts"
import * as Logs from "./Logs.ts"
import * as NodeFolder from "./NodeFolder.ts"

const print = (line: string) => Effect.sync(() => void process.stdout.write(`${line}\n`))

/** The status of the leader. `None` unless a majority of the nodes follows it. */
const leader = (cluster: DevCluster.DevCluster) =>
  Effect.gen(function*() {
    const statuses = yield* Effect.forEach(cluster.members, cluster.status)
    const known = statuses.flatMap((status) => status?.leader === undefined ? [] : [status])
    const term = Math.max(...known.map((status) => status.term))
    const followers = known.filter((status) => status.term === term)
    return 2 * followers.length > cluster.members.length
      ? Option.fromNullishOr(followers.find((status) => status.role === "Leader"))
      : Option.none()
  })

const LEADER_POLL = Duration.millis(5)

const awaitLeader = (cluster: DevCluster.DevCluster) =>
  Effect.flatMap(leader(cluster), (found) => Effect.fromOption(found)).pipe(
    Effect.retry(Schedule.spaced(LEADER_POLL)),
    Effect.orDie
  )

/** Prints every change of leader. */
const announce = (cluster: DevCluster.DevCluster, first: string) =>
  Effect.gen(function*() {
    let printed = first
    let since = 0
    while (true) {
      yield* Effect.sleep(LEADER_POLL)
      const now = yield* monotonicNow
      const found = yield* leader(cluster)
      const line = Option.match(found, {
        onNone: () => "no leader",
        onSome: ({ id, term }) => `leader ${id} (term ${term})`
      })
      if (line === printed) continue
      const gap = printed === "no leader" ? ` after ${now - since} ms` : ""
      yield* print(`  ${line}${gap}`)
      printed = line
      since = now
    }
  })

/** The members are in the data. With too few of them, the command waits for a leader for ever. */
const warnOfOtherSize = (data: string, nodes: number): Effect.Effect<void> =>
  Effect.gen(function*() {
    let count = 0
    while (yield* NodeFolder.hasData(`${data}/n${count + 1}`)) count++
    if (count === 0 || count === nodes) return
    yield* Effect.logWarning(
      `${data} has a cluster of ${count}, and --nodes ${nodes} does not change its members. ` +
        `Give --nodes ${count}, another --data, or --memory`
    )
  })

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    // A terminal that closes sends SIGHUP, which ends a process without a listener.
    process.on("SIGHUP", () => {})
    const given = yield* Effect.fromResult(Flags.given(argv, CommandFlags.dev))
    const { data, http, logLevel, memory, nodes, port } = yield* Flags.read(CommandFlags.dev, given)
    if (memory) yield* Flags.refuseUnused(given, ["data"], "--memory uses no folder")
    else yield* warnOfOtherSize(data, nodes)
    yield* Effect.gen(function*() {
      const startedAt = yield* monotonicNow
      const cluster = yield* DevCluster.make({
        nodes,
        data: memory ? undefined : data,
        redisPort: port,
        // RAFTCACHE_HTTP is meant for a node, which may already use that port.
        http: given.has("http") ? http : undefined
      })
      yield* Effect.forEach(cluster.members, cluster.start, {
        concurrency: "unbounded",
        discard: true
      })
      const { id, term } = yield* awaitLeader(cluster)
      const took = (yield* monotonicNow) - startedAt
      yield* print(banner(cluster, memory ? "in memory" : data, took, id, term))
      yield* Effect.forkScoped(announce(cluster, `leader ${id} (term ${term})`))
      if (process.stdin.isTTY) return yield* DevKeys.run(cluster)
      return yield* Effect.never
    }).pipe(Effect.scoped, Effect.provide(Logs.layer(logLevel)))
  })

const banner = (
  cluster: DevCluster.DevCluster,
  data: string,
  tookMillis: number,
  leaderId: string,
  term: number
): string => {
  const [first, ...others] = cluster.members
  const ports = others.map(({ redisPort }) => redisPort).join(", ")
  const rest = ports === "" ? "" : `  (${ports}: any node will do)`
  const pages = cluster.members.flatMap(({ http }) =>
    http ? `http://${Members.formatAddress(http)}` : []
  )
  return [
    `raftcache ${Version.VERSION}  ${cluster.members.length} nodes  ready in ${tookMillis} ms  ` +
    `leader ${leaderId} (term ${term})`,
    `  redis  ${first === undefined ? "" : DevCluster.redisUrl(first)}${rest}`,
    ...pages.length === 0 ? [] : [`  page   ${pages.join("  ")}`],
    `  data   ${data}`,
    `  try    redis-cli -p ${first?.redisPort} set greeting hello`,
    process.stdin.isTTY ? DevKeys.help : "  stop   Ctrl-C"
  ].join("\n")
}
