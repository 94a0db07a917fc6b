/**
 * The keyboard controls of `raftcache dev`. A digit selects the node that the next key kills (`k`),
 * restarts (`r`) or disconnects from its peers (`p`). Without a digit, `k` and `p` apply to the
 * leader, and `r` applies to the same node as the last `k`, `p` or `r`. The key `h` reconnects all
 * nodes.
 */
import { Effect, Queue } from "effect"
import * as ReadLine from "node:readline"
import type { DevCluster } from "./DevCluster.ts"

export const help = "  keys   k kill  r restart  p partition  h heal  s status  q quit  " +
  "(to choose a node, press 1-9 before k, r or p; k and p default to the leader)"

const print = (line: string) => Effect.sync(() => void process.stdout.write(`  ${line}\n`))

/**
 * The keys that the user presses while the scope is open. In raw mode Ctrl-C sends no signal, but
 * is a key like any other. It is handled as `q`, which quits.
 */
const keys = Effect.gen(function*() {
  const pressed = yield* Queue.unbounded<string>()
  const listener = (text: string | undefined, key: ReadLine.Key): void =>
    void Queue.offerUnsafe(pressed, key.ctrl === true && key.name === "c" ? "q" : text ?? "")
  yield* Effect.acquireRelease(
    Effect.sync(() => {
      // The cluster outlives its terminal, on which reading and leaving the raw mode then fail.
      process.stdin.on("error", () => {})
      ReadLine.emitKeypressEvents(process.stdin)
      process.stdin.setRawMode(true)
      process.stdin.on("keypress", listener)
      process.stdin.resume()
    }),
    () =>
      Effect.sync(() => {
        process.stdin.off("keypress", listener)
        process.stdin.setRawMode(false)
        process.stdin.pause()
      })
  )
  return pressed
})

/** Handles the keys. Returns when the user quits. */
export const run = (cluster: DevCluster) =>
  Effect.gen(function*() {
    const pressed = yield* keys
    let chosen: string | undefined
    let last: string | undefined
    while (true) {
      const key = yield* Queue.take(pressed)
      if (key === "q") return
      if (key >= "1" && key <= String(cluster.members.length)) {
        chosen = `n${key}`
        yield* print(`${chosen}: k, r or p?`)
        continue
      }
      if (key === "s") yield* printStatus(cluster)
      if (key === "h") yield* heal(cluster)
      if (!"krp".includes(key) || key === "") continue
      const fallback = key === "r" ? last : yield* leaderOf(cluster)
      const target = chosen ?? fallback
      chosen = undefined
      last = target
      yield* control(cluster, key, target)
    }
  })

const leaderOf = (cluster: DevCluster) =>
  Effect.map(
    Effect.forEach(cluster.members, cluster.status),
    (all) => all.find((status) => status?.role === "Leader")?.id
  )

/** Kills (`k`), restarts (`r`) or disconnects (`p`) a node. */
const control = (cluster: DevCluster, key: string, id: string | undefined) => {
  const member = cluster.members.find((each) => each.id === id)
  if (member === undefined) return print("which node? press its number first")
  switch (key) {
    case "k":
      return Effect.andThen(print(`kill ${member.id}`), cluster.kill(member))
    case "r":
      return Effect.andThen(
        print(`restart ${member.id}`),
        Effect.catch(cluster.start(member), ({ message }) => print(message))
      )
    default:
      member.isCutOff = true
      return print(`cut off ${member.id} from its peers; its clients still reach it`)
  }
}

const heal = (cluster: DevCluster) => {
  for (const member of cluster.members) member.isCutOff = false
  return print("healed")
}

const printStatus = (cluster: DevCluster) =>
  Effect.forEach(
    cluster.members,
    (member) =>
      Effect.flatMap(cluster.status(member), (status) =>
        print(
          status === undefined
            ? `${member.id}  down`
            : `${member.id}  ${status.role}  term ${status.term}  commit ${status.commitIndex}` +
              `${member.isCutOff ? "  cut off" : ""}`
        )),
    { discard: true }
  )
