import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import type { CorePort } from "../../src/node/CorePort.ts"
import type { TransferOutcome } from "../../src/node/Node.ts"
import * as NodeProgram from "../../src/node/NodeProgram.ts"
import * as Transfers from "../../src/node/requests/Transfers.ts"
import * as Timeouts from "../../src/node/Timeouts.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import * as Raft from "../../src/raft/Raft.ts"
import * as States from "../../src/raft/State.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment, told } from "./TestCluster.ts"

const three = TestCluster.make(["n1", "n2", "n3"], 7)

type Cluster = Effect.Success<typeof three>

const others = (cluster: Cluster, id: string) => cluster.ids.filter((each) => each !== id)

/** Sends one increment to each of these nodes, all at the same time. */
const increments = (cluster: Cluster, ids: ReadonlyArray<string>) =>
  Effect.forkChild(Effect.forEach(ids, (id) => cluster.write(id, increment("n")), {
    concurrency: "unbounded"
  }))

const currentMillis = Effect.map(Clock.currentTimeMillis, Number)

describe.concurrent("leadership of three nodes", () => {
  it.effect("is transferred to the given node, whichever node receives the request", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const first = yield* elapse(cluster.leader)
      const [second, third] = others(cluster, first)
      for (const [asked, to] of [[first, second!], [third!, third!], [second!, first]] as const) {
        assert.deepStrictEqual(yield* elapse(cluster.transfer(asked, to)), {
          _tag: "Transferred",
          to
        })
        assert.strictEqual(yield* elapse(cluster.leader), to)
      }
    }))

  it.effect("is transferred to a node that the leader chooses if none is given", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const first = yield* elapse(cluster.leader)
      const outcome = yield* elapse(cluster.transfer(first, undefined))
      const second = yield* elapse(cluster.leader)
      assert.deepStrictEqual(outcome, { _tag: "Transferred", to: second })
      assert.notStrictEqual(second, first)
    }))

  it.effect("is not transferred to an unknown or unreachable node or to the leader itself", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const [here, gone] = others(cluster, leader)
      cluster.hub.isolate(gone!)
      const why = (to: string) =>
        Effect.map(
          elapse(cluster.transfer(here!, to)),
          (outcome) => outcome._tag === "TransferFailed" ? outcome.why : outcome._tag
        )
      assert.strictEqual(yield* why("n9"), "NoVoter")
      assert.strictEqual(yield* why(leader), "AlreadyLeads")
      assert.strictEqual(yield* why(gone!), "TimedOut")
      assert.strictEqual(yield* elapse(cluster.leader), leader)
      assert.strictEqual(told(yield* elapse(cluster.write(leader, increment("n")))), "1")
    }))

  it.effect("is transferred under load without losing, repeating or refusing a write", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const first = yield* elapse(cluster.leader)
      const asked = Array.from({ length: 60 }, (_, i) => cluster.ids[i % 3]!)
      const before = yield* increments(cluster, asked)
      const transfer = yield* Effect.forkChild(cluster.transfer(first, undefined))
      const during = yield* increments(cluster, asked)
      yield* elapse(Fiber.join(transfer))
      const outcomes = [
        ...(yield* elapse(Fiber.join(before))),
        ...(yield* elapse(Fiber.join(during)))
      ].map((outcome) => Number(told(outcome)))
      const numbered = outcomes.sort((one, other) => one - other)
      assert.deepStrictEqual(numbered, Array.from({ length: 120 }, (_, i) => i + 1))
    }))

  it.effect("is transferred by a leader that shuts down, which answers its pending writes", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const [here] = others(cluster, leader)
      const { term } = cluster.status(here!)
      const asked = yield* increments(cluster, [leader, leader, leader])
      yield* Effect.repeat(Effect.yieldNow, {
        until: () => cluster.status(leader).pendingWrites === 3
      })
      const startedAt = yield* currentMillis
      yield* elapse(cluster.stop(leader))
      assert.deepStrictEqual((yield* elapse(Fiber.join(asked))).map(told), ["1", "2", "3"])
      assert.strictEqual(told(yield* elapse(cluster.write(here!, increment("n")))), "4")
      // This took less than an election timeout, and one election.
      assert.isBelow(
        (yield* currentMillis) - startedAt,
        Timeouts.defaults.electionTimeoutMillis
      )
      assert.strictEqual(cluster.status(here!).term, term + 1)
    }))

  it.effect("delays the shutdown of an isolated leader by at most the grace period", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      cluster.hub.isolate(leader)
      const startedAt = yield* currentMillis
      yield* elapse(cluster.stop(leader))
      assert.isAtMost((yield* currentMillis) - startedAt, NodeProgram.STOP_GRACE_MILLIS + 50)
    }))
})

describe.concurrent("transfer requests", () => {
  const make = () => {
    const transfers = new Transfers.Transfers()
    const events: Array<string> = []
    const answers: Array<TransferOutcome> = []
    let ref = 100
    const core: CorePort = {
      step: (event) => events.push(event._tag === "TransferLeadership" ? `core ${event.ref}` : "?"),
      send: (to, message) => events.push(`${to} ${message._tag} ${Reflect.get(message, "id")}`),
      newRef: () => ref++
    }
    const add = (id: number) => transfers.add(id, undefined, (outcome) => answers.push(outcome), 10)
    return { transfers, events, answers, core, add }
  }
  const config = {
    id: "n1",
    bootstrap: Configurations.bootstrap(["n1", "n2"]),
    electionTimeoutTicks: 30,
    heartbeatTicks: 5,
    seed: 1,
    limits: States.defaultLimits
  }
  const alone = Raft.boot(config, States.nothing)
  const following = { ...alone, leader: "n2" }

  it("wait for a leader, are sent once, and are sent again after a refusal", () => {
    const { add, answers, core, events, transfers } = make()
    add(1)
    transfers.turn(alone, core)
    assert.deepStrictEqual(events, [])
    transfers.turn(following, core)
    transfers.turn(following, core)
    assert.deepStrictEqual(events, ["n2 TransferRequest 1"])
    transfers.answered(1, { _tag: "NotLeader" }, 0)
    transfers.turn(following, core)
    assert.strictEqual(events.length, 1)
    transfers.turn({ ...following, now: 1 }, core)
    assert.strictEqual(events.length, 2)
    transfers.answered(1, { _tag: "Transferred", to: "n1" }, 1)
    transfers.answered(1, { _tag: "Transferred", to: "n1" }, 1)
    assert.deepStrictEqual(answers, [{ _tag: "Transferred", to: "n1" }])
  })

  it("are refused at their deadline if they were not sent, else their outcome is unknown", () => {
    const { add, answers, core, transfers } = make()
    add(1)
    transfers.turn(following, core)
    add(2)
    transfers.expire(9)
    assert.deepStrictEqual(answers, [])
    transfers.expire(10)
    assert.deepStrictEqual(answers, [
      { _tag: "UnknownOutcome" },
      { _tag: "Refused", reason: "NoLeader" }
    ])
    assert.strictEqual(transfers.pending, 0)
  })

  it("of a peer are handled once, even if the message is repeated", () => {
    const { core, events, transfers } = make()
    transfers.requested("n3", { _tag: "TransferRequest", id: 7, to: undefined }, core)
    transfers.requested("n3", { _tag: "TransferRequest", id: 7, to: undefined }, core)
    transfers.turn(following, core)
    assert.deepStrictEqual(events, ["core 100"])
    assert.isTrue(transfers.decided(100, { _tag: "NotLeader", leader: "n2" }, 0, core))
    assert.deepStrictEqual(events, ["core 100", "n3 TransferResponse 7"])
  })

  it("are refused beyond a limit", () => {
    const { add, answers } = make()
    for (let id = 0; id <= Transfers.PENDING_TRANSFERS; id++) add(id)
    assert.deepStrictEqual(answers, [{ _tag: "Refused", reason: "Overloaded" }])
  })
})
