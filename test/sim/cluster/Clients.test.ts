import { assert, describe, it } from "@effect/vitest"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import type { Node, ReadOutcome, WriteOutcome } from "../../../src/node/Node.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as State from "../../../src/raft/State.ts"
import { application } from "../../../src/sim/cache/CacheApplication.ts"
import { Clients } from "../../../src/sim/cluster/Clients.ts"
import type { Host } from "../../../src/sim/cluster/Host.ts"
import { SimClock } from "../../../src/sim/engine/SimClock.ts"
import type { World } from "../../../src/sim/engine/World.ts"
import type { Operation } from "../../../src/sim/faults/Scenario.ts"
import { nodeId } from "../../../src/sim/faults/Scenario.ts"
import { fakeNode } from "../../node/Fakes.ts"
import * as Scenarios from "../Scenarios.ts"

const state = State.boot(
  {
    id: "n1",
    bootstrap: Configurations.bootstrap(["n1", "n2", "n3"]),
    electionTimeoutTicks: 10,
    heartbeatTicks: 1,
    seed: 1,
    limits: State.defaultLimits
  },
  State.nothing
)

/** A request that a node has received. The test answers it. */
interface Received {
  readonly node: number
  readonly atMicros: number
  readonly write: Uint8Array | undefined
  readonly answer: (outcome: WriteOutcome & ReadOutcome) => void
}

const done = (index: number): never => ({ _tag: "Done", answer: EncodedReply.ok, index }) as never
const readable = { _tag: "Readable" } as never
const refused = { _tag: "Refused", reason: "NoLeader" } as never
const unknown = { _tag: "UnknownOutcome" } as never

/** Three nodes that record requests. The test answers them. */
class Stage {
  readonly world: World = Scenarios.world()
  readonly received: Array<Received> = []
  readonly machine = application.machine()
  readonly replica = { machine: this.machine, appliedIndex: 7, isChanging: false }
  readonly hosts: Array<{ -readonly [Key in keyof Host]?: Host[Key] }>
  readonly clients: Clients

  /** `hasty` nodes answer before the call returns. */
  constructor(answersAtOnce = false) {
    this.hosts = [0, 1, 2].map((node) => ({
      number: node,
      id: nodeId(node),
      status: "Running",
      isPaused: false,
      isAwake: true,
      pauses: 0,
      clock: new SimClock(this.world.timeline, node, { skewMillis: 0, driftPartsPerMillion: 0 }),
      replica: this.replica,
      leaseUsed: () => {},
      node: this.#node(node, answersAtOnce)
    }))
    this.clients = new Clients(
      this.world,
      application,
      this.hosts as ReadonlyArray<unknown> as ReadonlyArray<Host>
    )
  }

  /** The term in which each node considers itself the leader, if any. */
  readonly leads: Array<number | undefined> = []

  #node(node: number, answersAtOnce: boolean): Node["Service"] {
    const ask = (write: Uint8Array | undefined, answer: Received["answer"]): void => {
      this.received.push({ node, atMicros: this.world.nowMicros, write, answer })
      if (answersAtOnce) answer(done(1))
    }
    return fakeNode({
      write: (command, answer) => ask(command, answer),
      read: (answer) => ask(undefined, answer),
      state: () => {
        const term = this.leads[node]
        return term === undefined ? state : { ...state, role: "Leader", term }
      }
    })
  }

  schedule(...operations: ReadonlyArray<Operation>): this {
    this.clients.schedule(operations)
    return this.advance(0)
  }

  advance(toMillis: number): this {
    Scenarios.advanceTo(this.world, 1_000 * toMillis)
    return this
  }

  /** Answers the last request. */
  answer(outcome: WriteOutcome & ReadOutcome): this {
    this.received.at(-1)!.answer(outcome)
    return this
  }

  /** The node and the time in milliseconds of each request. */
  get targets(): ReadonlyArray<readonly [node: number, millis: number]> {
    return this.received.map(({ atMicros, node }) => [node, atMicros / 1_000])
  }

  get outcomes(): ReadonlyArray<string> {
    return this.clients.calls.map(({ outcome }) => outcome)
  }

  /** The outcomes in the trace. */
  get traced(): ReadonlyArray<string> {
    return Scenarios.events(this.world.recorder.trace, "Answered").map(({ outcome }) => outcome)
  }
}

const read = (id: number, changes: Partial<Operation> = {}): Operation =>
  Scenarios.operation(id, { request: Scenarios.get, ...changes })

const write = Scenarios.operation

describe("a client of the simulated cluster", () => {
  it("sends its request to the given node at the given time", () => {
    const stage = new Stage().schedule(write(1, { atMicros: 30_000, node: 2 }))
    assert.deepStrictEqual(stage.targets, [])
    stage.advance(30)
    assert.deepStrictEqual(stage.targets, [[2, 30]])
    assert.deepStrictEqual(stage.received[0]!.write, Scenarios.set("v1").bytes)
  })

  it("that sends to the leader chooses the one with the oldest term if there are two", () => {
    const stage = new Stage()
    stage.leads[1] = 3
    stage.leads[2] = 2
    stage.schedule(write(1, { node: "leader" })).answer(done(1))
    stage.hosts[2]!.status = "Down"
    stage.schedule(write(2, { node: "leader" })).answer(done(2))
    assert.deepStrictEqual(stage.targets, [[2, 0], [1, 0]])
  })

  it("that sends to the leader chooses any node if there is none", () => {
    const stage = new Stage().schedule(write(1, { node: "leader" }))
    assert.deepStrictEqual(stage.targets, [[1, 0]])
  })

  it("sends its next request after the previous reply, and not before its time", () => {
    const stage = new Stage().schedule(write(1), write(2), write(3, { atMicros: 90_000 }))
    assert.strictEqual(stage.advance(40).received.length, 1)
    stage.answer(done(1)).advance(40)
    assert.deepStrictEqual(stage.targets, [[0, 0], [0, 40]])
    stage.answer(done(2)).advance(100)
    assert.deepStrictEqual(stage.targets, [[0, 0], [0, 40], [0, 90]])
  })

  it("does not wait for other clients", () => {
    const stage = new Stage().schedule(write(1), write(2, { client: 2, node: 1 }))
    assert.deepStrictEqual(stage.targets, [[0, 0], [1, 0]])
  })

  it("records the reply of a write and its log index", () => {
    const stage = new Stage().schedule(write(1)).answer(done(5))
    const [call] = stage.clients.calls
    assert.deepInclude(call, {
      id: 1,
      client: 1,
      outcome: "done",
      answer: EncodedReply.ok,
      index: 5
    })
    assert.strictEqual(stage.clients.ackedWrites, 1)
    assert.strictEqual(stage.clients.ackedReads, 0)
    assert.deepStrictEqual(stage.traced, ["done"])
  })

  it("reads the replica when the read is granted, and records the applied index", () => {
    const stage = new Stage().schedule(read(1))
    stage.machine.apply(Scenarios.set("late").bytes, 1)
    const [call] = stage.answer(readable).clients.calls
    stage.machine.apply(Scenarios.set("later").bytes, 2)
    assert.strictEqual(application.describeAnswer(call!.answer!), "\"late\"")
    assert.strictEqual(call!.index, 7)
    assert.strictEqual(stage.clients.ackedReads, 1)
    assert.deepStrictEqual(stage.world.marks.counts, { "read served by a follower": 1 })
  })

  it("reports a read of a partly applied entry", () => {
    const stage = new Stage().schedule(read(1))
    stage.replica.isChanging = true
    assert.strictEqual(stage.answer(readable).world.violation?.oracle, "whole-entries")
  })

  it("sends a refused request to the next node after a pause", () => {
    const stage = new Stage().schedule(write(1, { node: 1 }), read(2, { client: 2, node: 2 }))
    for (const { answer } of stage.received.slice()) answer(refused)
    assert.deepStrictEqual(stage.advance(49).received.length, 2)
    stage.advance(60)
    assert.deepStrictEqual(stage.targets, [[1, 0], [2, 0], [2, 50], [0, 50]])
    assert.deepStrictEqual(stage.outcomes, ["open", "open"])
    assert.deepStrictEqual(stage.traced, [])
  })

  it("accepts a refusal after many attempts", () => {
    const stage = new Stage().schedule(write(1))
    for (let tries = 0; stage.outcomes[0] === "open"; tries++) {
      assert.isBelow(tries, 100)
      stage.answer(refused).advance(60 * (tries + 1))
    }
    assert.deepStrictEqual(stage.outcomes, ["refused"])
    assert.deepStrictEqual(stage.traced, ["refused"])
    assert.isDefined(stage.clients.calls[0]!.returnedAt)
  })

  it("sends to another node if its own is not running", () => {
    const stage = new Stage()
    stage.hosts[0]!.status = "Starting"
    stage.hosts[1]!.status = "Stopping"
    stage.schedule(write(1)).advance(500)
    assert.deepStrictEqual(stage.targets, [[2, 100]])
  })

  it("does not repeat a write with an unknown outcome, and continues with the next one", () => {
    const stage = new Stage().schedule(write(1), write(2)).answer(unknown).advance(500)
    assert.deepStrictEqual(stage.outcomes, ["unknown", "open"])
    assert.isUndefined(stage.clients.calls[0]!.returnedAt)
    assert.deepStrictEqual(stage.received.length, 2)
    assert.deepStrictEqual(stage.traced, ["unknown"])
  })

  it("whose node crashes does not repeat its write, but its read on another node", () => {
    const stage = new Stage().schedule(
      write(1),
      read(2, { client: 2 }),
      read(3, { client: 3, node: 1 })
    )
    stage.clients.processEnded(0, "died")
    stage.advance(500)
    assert.deepStrictEqual(stage.outcomes, ["unknown", "open", "open"])
    assert.deepStrictEqual(stage.targets, [[0, 0], [0, 0], [1, 0], [1, 50]])
    assert.deepStrictEqual(stage.traced, ["lost"])
    assert.isUndefined(stage.world.violation)
  })

  it("that has timed out continues, and ignores a late reply", () => {
    const stage = new Stage().schedule(write(1, { patienceMicros: 20_000 }), write(2)).advance(19)
    assert.deepStrictEqual(stage.outcomes, ["open"])
    stage.advance(21)
    assert.deepStrictEqual(stage.outcomes, ["unknown", "open"])
    assert.deepStrictEqual(stage.traced, ["abandoned"])
    stage.received[0]!.answer(done(1))
    assert.deepStrictEqual(stage.outcomes, ["unknown", "open"])
    assert.strictEqual(stage.clients.ackedWrites, 0)
    assert.isUndefined(stage.world.violation)
  })

  it("does not time out after a reply", () => {
    const stage = new Stage().schedule(write(1, { patienceMicros: 20_000 })).answer(done(1))
    stage.advance(50)
    assert.deepStrictEqual(stage.outcomes, ["done"])
    assert.deepStrictEqual(stage.traced, ["done"])
  })
})

describe("clients that are limited to some of the nodes", () => {
  it("abandon requests to other nodes, and send no new requests", () => {
    const stage = new Stage().schedule(
      write(1),
      write(2, { client: 2, node: 1 }),
      read(3, { client: 3 }),
      write(4, { client: 4, atMicros: 60_000 })
    )
    stage.clients.restrictTo([1, 2])
    stage.advance(500)
    assert.deepStrictEqual(stage.outcomes, ["unknown", "open", "open"])
    assert.deepStrictEqual(stage.targets.at(-1), [1, 50])
    assert.match(stage.clients.unanswered([1, 2])!, /request 2 of client 2 to n2 .* never answered/)
    stage.received[1]!.answer(done(1))
    assert.match(stage.clients.unanswered([1, 2])!, /request 3 of client 3 to n2 .* never answered/)
    stage.answer(readable)
    assert.isUndefined(stage.clients.unanswered([1, 2]))
  })

  it("can be given new requests, which are unanswered until they have a reply", () => {
    const stage = new Stage()
    stage.clients.restrictTo([2])
    stage.clients.schedule([write(1, { node: 2 })])
    assert.strictEqual(stage.clients.unanswered([2]), "1 requests have not been made")
    stage.advance(1)
    assert.match(stage.clients.unanswered([2])!, /request 1 /)
    assert.isUndefined(stage.clients.unanswered([0]))
    stage.answer(refused).advance(60)
    assert.deepStrictEqual(stage.targets.map(([node]) => node), [2, 2])
  })
})

describe("a client that pipelines requests", () => {
  const several = [write(1), read(2, { isBehind: true }), write(3, { isBehind: true })]
    .map((operation) => ({ ...operation, client: 1 }))

  it("does not wait for replies, and receives them in order", () => {
    const stage = new Stage().schedule(...several, write(4, { client: 1 }))
    assert.strictEqual(stage.received.length, 3)
    const [first, second, third] = stage.received
    third!.answer(done(9))
    second!.answer(readable)
    assert.deepStrictEqual(stage.outcomes, ["open", "open", "open"])
    first!.answer(done(6))
    assert.deepStrictEqual(stage.outcomes.slice(0, 3), ["done", "done", "done"])
    assert.deepStrictEqual(stage.clients.calls.slice(0, 3).map(({ index }) => index), [6, 7, 9])
    assert.strictEqual(stage.advance(1).received.length, 4)
  })

  it("records the outcome of each request when its node crashes", () => {
    const stage = new Stage().schedule(...several)
    stage.clients.processEnded(0, "died")
    assert.deepStrictEqual(stage.outcomes, ["unknown", "refused", "unknown"])
  })

  it("reports a request that took effect before an earlier one", () => {
    const stage = new Stage().schedule(...several)
    for (const [at, outcome] of [done(6), readable, done(7)].entries()) {
      stage.received[at]!.answer(outcome)
    }
    assert.strictEqual(stage.world.violation?.oracle, "pipeline-order")
  })
})

describe("the oracle answered-once", () => {
  const violated = (stage: Stage): string | undefined => stage.world.violation?.oracle

  it("reports a node that answers twice, even after a timeout", () => {
    const stage = new Stage().schedule(write(1)).answer(done(1)).answer(done(1))
    assert.strictEqual(violated(stage), "answered-once")
    assert.match(stage.world.violation!.message, /request 1 .* was answered twice/)
    const late = new Stage().schedule(write(1, { patienceMicros: 1_000 })).advance(2)
    assert.strictEqual(violated(late.answer(unknown).answer(unknown)), "answered-once")
  })

  it("reports a node that answers before the call returns", () => {
    const stage = new Stage(true).schedule(write(1))
    assert.match(
      stage.world.violation!.message,
      /was answered before `read` or `write` had returned/
    )
  })

  it("reports a node that shuts down without answering a request", () => {
    const stage = new Stage().schedule(write(1))
    stage.clients.processEnded(0, "stopped")
    assert.strictEqual(violated(stage), "answered-once")
  })

  it("allows a node to shut down after it has answered all requests", () => {
    const stage = new Stage().schedule(write(1)).answer(refused)
    stage.clients.processEnded(0, "stopped")
    assert.isUndefined(violated(stage))
  })
})

describe("the oracle recent-read", () => {
  /** Reads from a node that has applied the entries up to 7, when `committed` was committed. */
  const violated = (committed: number, ...before: ReadonlyArray<Operation>): string | undefined => {
    const stage = new Stage()
    stage.world.known.index = committed
    stage.schedule(
      ...before,
      read(9, before.length === 0 ? { client: 1 } : { client: 1, isBehind: true })
    )
    for (const { answer, write } of stage.received) answer(write === undefined ? readable : done(6))
    assert.include(stage.outcomes, "done")
    return stage.world.violation?.oracle
  }

  it("reports a read that misses entries committed before it was requested", () => {
    assert.strictEqual(violated(8), "recent-read")
    assert.isUndefined(violated(7))
  })

  it("checks pipelined reads, too", () => {
    const before = write(1, { client: 1 })
    assert.strictEqual(violated(8, before), "recent-read")
    assert.isUndefined(violated(7, before))
  })
})

describe("the oracle answered-in-time", () => {
  /** A request timeout, a tenth of it and two ticks. A read has twice as long. */
  const DEADLINE_MILLIS = 2_221

  const violated = (
    act: (stage: Stage) => unknown,
    isPaused = false,
    operation = write(1)
  ): string | undefined => {
    const stage = new Stage()
    stage.hosts[0]!.isPaused = isPaused
    stage.schedule(operation).advance(1_000)
    act(stage)
    return stage.advance((operation.request.kind === "read" ? 2 : 1) * DEADLINE_MILLIS + 1).world
      .violation?.oracle
  }

  it("reports a request that waits too long on a running node", () => {
    assert.strictEqual(violated(() => {}), "answered-in-time")
    assert.strictEqual(violated(() => {}, false, read(1)), "answered-in-time")
    const stage = new Stage().schedule(write(1)).advance(DEADLINE_MILLIS - 1)
    assert.isUndefined(stage.world.violation)
  })

  it.each<readonly [string, (stage: Stage) => unknown]>([
    ["the write was answered", (stage) => stage.answer(done(1))],
    ["the node has died", (stage) => stage.clients.processEnded(0, "died")],
    ["the node was paused meanwhile", (stage) => (stage.hosts[0]!.pauses = 1)]
  ])("allows a long wait if %s", (_, act) => {
    assert.isUndefined(violated(act))
  })

  it("allows it if the node was already paused", () => {
    assert.isUndefined(violated(() => {}, true))
  })
})
