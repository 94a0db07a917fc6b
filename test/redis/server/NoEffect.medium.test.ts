/**
 * A reply that says "no effect" is true (docs/redis-clients.md), for each kind of request and each
 * way in which a server gives up on it. The server runs on a follower of a cluster of whole nodes.
 */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Record } from "effect"
import { TestClock } from "effect/testing"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Key from "../../../src/contract/Key.ts"
import * as TestCluster from "../../node/TestCluster.ts"
import { elapse, told, until } from "../../node/TestCluster.ts"
import { serve } from "../ClusterServer.ts"

/** Each changes the key with its name. The second command, if any, fills that key beforehand. */
const WRITES: Record<string, readonly [request: string, setup?: string]> = {
  plain: ["INCR plain"],
  transaction: ["MULTI, INCR transaction, EXEC"],
  watched: ["WATCH watched, MULTI, INCR watched, EXEC"],
  withTask: ["MULTI, WAIT 0 0, INCR withTask, EXEC"],
  script: [`EVAL "redis.call('incr',KEYS[1])" 1 script`],
  pop: ["BLPOP pop 0", "rpush pop a"],
  move: ["BLMOVE move moved LEFT LEFT 0", "rpush move a"],
  group: [
    "XREADGROUP GROUP g c BLOCK 0 STREAMS group >",
    "xadd group 1 a b, xgroup create group g 0"
  ]
}

/** The transfer is last, because the leader accepts nothing after it. */
const REQUESTS = {
  ...WRITES,
  message: ["PUBLISH news a"],
  membership: ["RAFT ADD n4=n4:7101"],
  transfer: ["RAFT TRANSFER $other"]
} as const

const ALL = Object.keys(REQUESTS)

const start = (leaderlessTimeout: number) =>
  Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 7)
    const leader = yield* elapse(cluster.leader)
    const [id, other] = cluster.ids.filter((each) => each !== leader) as [string, string]
    const write = (command: string) =>
      cluster.write(leader, Command.encodeCall(Command.words(...command.split(" "))))
    const setups = Object.values(WRITES).flatMap(([, setup]) => setup?.split(", ") ?? [])
    yield* elapse(Effect.forEach(setups, write))
    const server = yield* serve(cluster, id, leaderlessTimeout)
    const store = cluster.store(other)
    let messages = 0
    store.listeners.add({ published: () => messages++, notified: () => {} })
    /** For each kind of request, a value that changes if the request has an effect. */
    const observe = Effect.map(
      elapse(write("xack group g 1-0")),
      (acked): Record<string, unknown> => ({
        ...Record.map(WRITES, (_, key) => store.find(Key.fromBytes(Latin1.encode(key)))?.revision),
        // A delivery changes no revision.
        group: told(acked),
        message: messages,
        membership: cluster.state(other).configuration.learners.length,
        transfer: cluster.status(other).leader
      })
    )
    const hang = Effect.andThen(cluster.gate(id).close, write("incr ahead"))
    const faults = {
      "hears no other node": Effect.sync(() =>
        [leader, other].forEach((from) => cluster.hub.cut(from, id))
      ),
      "has no leader": Effect.andThen(
        Effect.sync(() => cluster.hub.isolate(id)),
        until(() => cluster.status(id).leader === undefined)
      ),
      "has a disk that begins to hang": cluster.gate(id).close,
      "has a disk that has hung for long": Effect.andThen(elapse(hang), TestClock.adjust(2_000))
    }
    const endings = {
      "sends its clients away": Effect.void,
      "closes its server": elapse(server.close),
      "stops": elapse(cluster.stop(id))
    }
    const recover = Effect.andThen(Effect.sync(cluster.hub.heal), cluster.gate(id).open)
    return { endings, faults, observe, other, recover, server }
  })

type Stage = Effect.Success<ReturnType<typeof start>>

/** By default, every request that is not executed is refused. */
type Row = [keyof Stage["faults"], keyof Stage["endings"], executed: Array<string>, refused?: []]

/** After a graceful close, a request without a reply has not been executed either. */
const deniesEffect = (reply: string): boolean => /^$|^-(?!UNKNOWN)|^\*-1/.test(reply)

describe.concurrent("a request that is pending", () => {
  it.effect.each<Row>(
    [
      ["hears no other node", "sends its clients away", ALL],
      ["hears no other node", "closes its server", ALL],
      ["hears no other node", "stops", ALL],
      ["has a disk that begins to hang", "sends its clients away", ALL],
      ["has a disk that begins to hang", "closes its server", ALL],
      ["has no leader", "sends its clients away", []],
      // All still wait in the node, so their outcome is unknown. The node later drops some of them.
      [
        "has no leader",
        "closes its server",
        ["pop", "move", "group", "membership", "transfer"],
        []
      ],
      ["has no leader", "stops", []],
      ["has a disk that has hung for long", "sends its clients away", ["membership", "transfer"]]
    ]
  )(
    "is refused only without an effect, if its node %s and %s",
    ([fault, ending, executed, refused]) =>
      Effect.gen(function*() {
        // The shortest delay is 1.5 s. Each ending must come before the others, and before a timeout.
        const leaderlessTimeout = ending === "sends its clients away" ? 1 : 0
        const { endings, faults, observe, other, recover, server } = yield* start(leaderlessTimeout)
        const calls = Object.entries(REQUESTS).map(([kind, [request]]) => {
          const commands = request.replace("$other", other).split(", ")
          const client = server.connect()
          // Only the last command meets the fault, because WATCH needs a leader.
          client.send(commands.slice(0, -1))
          return { client, kind, last: commands.slice(-1) }
        })
        yield* TestClock.adjust(100)
        const before = yield* observe
        yield* faults[fault]
        for (const { client, last } of calls) {
          client.received = ""
          client.send(last)
          yield* TestClock.adjust(10)
        }
        yield* endings[ending]
        yield* until(() => calls.every(({ client }) => client.isClosed || client.received !== ""))
        yield* recover
        yield* TestClock.adjust(1_000)
        const after = yield* observe
        const denied = calls.filter(({ client }) => deniesEffect(client.received))
        expect(ALL.filter((kind) => after[kind] !== before[kind])).toEqual(executed)
        expect(denied.map(({ kind }) => kind)).toEqual(
          refused ?? ALL.filter((kind) => !executed.includes(kind))
        )
        yield* elapse(server.close)
      })
  )
})
