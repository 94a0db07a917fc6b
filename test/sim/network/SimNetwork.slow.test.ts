import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Scope } from "effect"
import * as fc from "fast-check"
import * as Configurations from "../../../src/raft/Configuration.ts"
import { Network } from "../../../src/service/Network.ts"
import type { KnownPeers } from "../../../src/service/Storage.ts"
import { Storage } from "../../../src/service/Storage.ts"
import * as Chooser from "../../../src/sim/engine/Chooser.ts"
import { NO_NODE } from "../../../src/sim/engine/Timeline.ts"
import type { World } from "../../../src/sim/engine/World.ts"
import type { Scenario } from "../../../src/sim/faults/Scenario.ts"
import { nodeId } from "../../../src/sim/faults/Scenario.ts"
import { SimNetwork } from "../../../src/sim/network/SimNetwork.ts"
import { HELD_LIMIT } from "../../../src/sim/network/Sockets.ts"
import * as PeerMessage from "../../../src/wire/PeerMessage.ts"
import * as FakeKnownPeers from "../../service/FakeKnownPeers.ts"
import { contract } from "../../service/NetworkContract.ts"
import * as Scenarios from "../Scenarios.ts"

/** The parts of a process that the network uses. */
const storage = (incarnation: string, knownPeers: KnownPeers): Layer.Layer<Storage> =>
  Layer.succeed(Storage, {
    recovered: {
      identity: { clusterId: "0123456789abcdef", nodeId: "any", incarnation },
      start: 1,
      lineage: { start: 1, processes: [incarnation] },
      isBlank: false,
      mayLackEntries: false,
      hardState: { term: 0, vote: undefined },
      bootstrap: Configurations.none,
      snapshot: undefined,
      base: { term: 0, index: 0 },
      entries: [],
      memory: []
    },
    releaseLog: () => {},
    readEntries: () => Effect.succeed([]),
    persist: () => Effect.void,
    knownPeers,
    hasRejoined: Effect.void,
    votePromise: { millis: () => 0, save: () => Effect.void },
    snapshots: {
      save: () => Effect.die("not asked for"),
      store: () => Effect.void,
      finish: () => Effect.void,
      read: () => Effect.die("not asked for"),
      load: () => Effect.void
    }
  })

/** Known peers in memory, which need no simulated disk. */
const knownPeersInMemory = (): KnownPeers => {
  const incarnations = new Map<string, string>()
  return {
    admit: (peer, incarnation) =>
      Effect.sync(() => {
        const known = incarnations.getOrInsert(peer, incarnation)
        return known === incarnation
          ? { _tag: "Admitted" }
          : { _tag: "Refused", reason: "WrongIncarnation", message: "it is another" }
      }),
    wentBack: () => Effect.void,
    membersCommitted: () => Effect.void
  }
}

const self = { featureLevel: 1, electionTimeoutMillis: undefined }

const addresses = { n1: "", n2: "", n3: "" }

/** Runs all due events after each action. */
const advancing = (world: World, network: SimNetwork, node: number): Layer.Layer<Network> => {
  const memory = storage(`00000000000000f${node}`, FakeKnownPeers.make(nodeId(node)))
  return Layer.flatMap(Layer.provide(network.layer(node), memory), (context) => {
    const { disconnect, run, send, setPeers } = Context.get(context, Network)
    const soon = (): void => queueMicrotask(() => Scenarios.settle(world))
    return Layer.succeed(Network, {
      run: (receiver, self) =>
        Effect.andThen(Effect.addFinalizer(() => Effect.sync(soon)), run(receiver, self)),
      setPeers,
      disconnect,
      send: (to, payload) => {
        send(to, payload)
        soon()
      }
    })
  })
}

contract(
  "the simulated network",
  Effect.sync(() => {
    const world = Scenarios.world()
    const network = new SimNetwork(world, () => {})
    return {
      addresses,
      network: (node: string) => advancing(world, network, Number(node.slice(1)) - 1)
    }
  })
)

/** One process of a node, with the sender, first byte and time of each received message. */
interface Member {
  readonly send: (to: number, ...bytes: ReadonlyArray<number>) => void
  readonly received: Array<readonly [from: string, byte: number, atMicros: number]>
  readonly unreachable: Array<readonly [peer: string, atMicros: number]>
  readonly connected: Set<string>
  readonly leave: () => void
}

/** Three connected nodes. */
class Bench {
  readonly world: World
  readonly network: SimNetwork
  readonly members: ReadonlyArray<Member>
  readonly sent: Array<readonly [from: number, to: number, byte: number]> = []
  /** The known peers of each node, shared by all its processes. */
  readonly #knownPeers = [0, 1, 2].map(knownPeersInMemory)

  constructor(conditions: Partial<Scenario["network"]> = {}, strategy = Chooser.fifo) {
    this.world = Scenarios.world(Scenarios.network(conditions), strategy)
    this.network = new SimNetwork(
      this.world,
      (from, to, payload) => this.sent.push([from, to, payload[0]!])
    )
    this.members = [0, 1, 2].map((node) => this.join(node))
  }

  join(node: number, incarnation = `00000000000000f${node}`): Member {
    const scope = Scope.makeUnsafe()
    const memory = storage(incarnation, this.#knownPeers[node]!)
    const layer = Layer.provide(this.network.layer(node), memory)
    const context = Effect.runSync(Layer.buildWithScope(layer, scope))
    const { run, send, setPeers } = Context.get(context, Network)
    setPeers(addresses, 1)
    const received: Member["received"] = []
    const unreachable: Member["unreachable"] = []
    const connected = new Set<string>()
    const receiver = {
      received: (from: string, payload: Uint8Array) =>
        void received.push([from, payload[0]!, this.world.nowMicros]),
      introduced: (peer: string) => void connected.add(peer),
      refused: () => {},
      unreachable: (peer: string) => {
        connected.delete(peer)
        unreachable.push([peer, this.world.nowMicros])
      }
    }
    Effect.runSync(Scope.provide(run(receiver, self), scope))
    return {
      send: (to, ...bytes) => send(nodeId(to), Uint8Array.from(bytes)),
      received,
      unreachable,
      connected,
      leave: () => Effect.runSync(Scope.close(scope, Exit.void))
    }
  }

  get n1(): Member {
    return this.members[0]!
  }

  get n2(): Member {
    return this.members[1]!
  }

  get n3(): Member {
    return this.members[2]!
  }

  /** Sends these messages from n1 to n2 at once, and runs all events. */
  sendAll(...bytes: ReadonlyArray<number>): void {
    for (const byte of bytes) this.n1.send(1, byte)
    Scenarios.settle(this.world)
  }

  /** Returns what n2 has received since the last call. */
  take(): Array<number> {
    return this.n2.received.splice(0).map(([, byte]) => byte)
  }
}

const some = (count: number): ReadonlyArray<number> => Array.from({ length: count }, (_, at) => at)

const ascending = (one: number, other: number): number => one - other

describe("the simulated network", () => {
  it("delivers messages after their delay, and reports sent messages to the oracles", () => {
    const bench = new Bench()
    bench.sendAll(7)
    assert.deepStrictEqual(bench.n2.received, [["n1", 7, 1_000]])
    assert.deepStrictEqual(bench.sent, [[0, 1, 7]])
    assert.strictEqual(bench.network.sentMessages, 1)
  })

  it("corrects on request what a node believes about its connections", () => {
    const bench = new Bench({ tellsUnreachable: true })
    bench.sendAll()
    bench.network.reset([[0, 1]])
    bench.network.cut([[2, 0]])
    bench.n3.leave()
    bench.sendAll()
    assert.deepStrictEqual([...bench.n1.connected], ["n3"])
    bench.network.reportConnections()
    assert.deepStrictEqual([...bench.n1.connected], ["n2"])
  })

  it("gives each receiver its own copy of a message", () => {
    const bench = new Bench({ duplicatePerMille: 1_000 })
    const payloads: Array<Uint8Array> = []
    const layer = Layer.provide(
      bench.network.layer(1),
      storage("00000000000000f1", knownPeersInMemory())
    )
    const { run } = Context.get(
      Effect.runSync(Effect.scoped(Layer.build(layer))),
      Network
    )
    const receiver = {
      received: (_: string, payload: Uint8Array) => void payloads.push(payload),
      introduced: () => {},
      refused: () => {},
      unreachable: () => {}
    }
    Effect.runSync(Scope.provide(run(receiver, self), Scope.makeUnsafe()))
    bench.sendAll(7)
    payloads[0]![0] = 9
    assert.deepStrictEqual(payloads.map(([byte]) => byte), [9, 7])
  })

  it("keeps the order of messages on a link", async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const bench = new Bench(
          { delay: { leastMicros: 0, meanMicros: 10_000 } },
          Chooser.random(seed)
        )
        bench.sendAll(...some(20))
        assert.deepStrictEqual(bench.take(), some(20))
      }),
      { numRuns: 20 }
    )
  })

  it("can deliver messages in any order if the scenario says so", () => {
    const bench = new Bench(
      { delay: { leastMicros: 0, meanMicros: 10_000 }, isUnordered: true },
      Chooser.random(1)
    )
    bench.sendAll(...some(50))
    const taken = bench.take()
    assert.notDeepEqual(taken, some(50))
    assert.deepStrictEqual([...taken].sort(ascending), some(50))
  })

  it("can delay single messages so that later ones overtake them", () => {
    const bench = new Bench({ reorderPerMille: 200 }, Chooser.random(1))
    bench.sendAll(...some(50))
    const taken = bench.take()
    assert.notDeepEqual(taken, some(50))
    assert.deepStrictEqual([...taken].sort(ascending), some(50))
    const late = bench.world.marks.counts["message reordered"]!
    assert.isAbove(late, 0)
    assert.deepStrictEqual(
      taken.slice(0, 50 - late),
      taken.slice(0, 50 - late).sort(ascending)
    )
  })

  it("can repeat messages with a delay", () => {
    const bench = new Bench({ duplicatePerMille: 1_000 })
    bench.sendAll(7)
    assert.deepStrictEqual(bench.n2.received, [["n1", 7, 1_000], ["n1", 7, 11_000]])
    assert.deepStrictEqual(bench.world.marks.counts, { "message duplicated": 1 })
  })

  it("loses messages with the given probability", () => {
    const all = new Bench({ dropPerMille: 1_000 }, Chooser.random(1))
    all.sendAll(...some(20))
    assert.deepStrictEqual(all.take(), [])
    const few = new Bench({ dropPerMille: 300 }, Chooser.random(1))
    few.sendAll(...some(200))
    assert.isAbove(few.n2.received.length, 100)
    assert.isBelow(few.n2.received.length, 180)
    const none = new Bench({}, Chooser.random(1))
    none.sendAll(...some(200))
    assert.strictEqual(none.n2.received.length, 200)
  })

  it("uses new conditions from the time when they are set", () => {
    const bench = new Bench({ dropPerMille: 1_000 }, Chooser.random(1))
    bench.sendAll(1)
    bench.network.setConditions(Scenarios.calm.network)
    bench.sendAll(2)
    assert.deepStrictEqual(bench.take(), [2])
  })

  it("delivers older messages within half a second when its conditions change", () => {
    const bench = new Bench({ reorderPerMille: 1_000 })
    const held = (leastMicros: number) =>
      Scenarios.network({
        reorderPerMille: 1_000,
        heldBack: { leastMicros, meanMicros: 0 }
      }).network
    bench.network.setConditions(held(400_000))
    bench.n1.send(1, 1)
    bench.network.setConditions(held(600_000))
    bench.n1.send(1, 2)
    Scenarios.advanceTo(bench.world, 10)
    bench.network.setConditions(Scenarios.calm.network)
    bench.sendAll(3)
    assert.deepStrictEqual(bench.take(), [3, 1])
  })

  it("records in the trace which messages were sent, delivered and lost", () => {
    const bench = new Bench()
    const text = PeerMessage.encode([{ _tag: "VoteResponse", term: 3, granted: true }])
    Effect.runSync(
      Effect.provide(
        Effect.map(Network, ({ send, setPeers }) => {
          setPeers(addresses, 1)
          send("n2", text)
        }),
        Layer.provide(bench.network.layer(0), storage("00000000000000f0", knownPeersInMemory()))
      )
    )
    Scenarios.settle(bench.world)
    bench.network.cut([[0, 1]])
    bench.sendAll(1)
    const { trace } = bench.world.recorder
    assert.deepStrictEqual(trace.map(({ _tag }) => _tag), ["Sent", "Delivered", "Sent", "Lost"])
    assert.deepInclude(trace[1]!, {
      from: "n1",
      to: "n2",
      sentMicros: 0,
      atMicros: 1_000,
      text: "voted: yes, in term 3"
    })
    assert.strictEqual(Scenarios.events(trace, "Delivered")[0]!.id, 1)
    assert.strictEqual(Scenarios.events(trace, "Lost")[0]!.id, 2)
  })
})

describe("a cut link", () => {
  it("loses messages only in the given direction", () => {
    const bench = new Bench()
    bench.network.cut([[0, 1]])
    assert.isTrue(bench.network.isCut(0, 1))
    assert.isFalse(bench.network.isCut(1, 0))
    bench.n2.send(0, 5)
    bench.n1.send(2, 6)
    bench.sendAll(1)
    assert.deepStrictEqual(bench.take(), [])
    assert.deepStrictEqual(bench.n1.received.map(([, byte]) => byte), [5])
    assert.deepStrictEqual(bench.n3.received.map(([, byte]) => byte), [6])
  })

  it("loses messages that are in transit when it is cut", () => {
    const bench = new Bench()
    bench.n1.send(1, 1)
    bench.network.cut([[0, 1]])
    bench.sendAll(2)
    bench.network.reconnect([[0, 1]])
    bench.sendAll(3)
    assert.deepStrictEqual(bench.take(), [3])
  })

  it("that was cut twice must be repaired twice, and additional repairs have no effect", () => {
    const bench = new Bench()
    bench.network.cut([[0, 1]])
    bench.network.cut([[0, 1], [0, 2]])
    bench.network.reconnect([[0, 1]])
    bench.sendAll(1)
    bench.network.reconnect([[0, 1]])
    bench.sendAll(2)
    bench.network.reconnect([[0, 1]])
    bench.network.cut([[0, 1]])
    bench.sendAll(3)
    assert.deepStrictEqual(bench.take(), [2])
    assert.isTrue(bench.network.isCut(0, 2))
  })
})

describe("a clogged link", () => {
  it("delays all messages, and then delivers them at once and in order", () => {
    const bench = new Bench()
    bench.network.clog([[0, 1]])
    bench.n2.send(0, 5)
    for (const byte of some(10)) {
      Scenarios.advanceTo(bench.world, 5_000 * byte)
      bench.n1.send(1, byte)
    }
    Scenarios.advanceTo(bench.world, 100_000)
    assert.deepStrictEqual(bench.n2.received, [])
    assert.strictEqual(bench.n1.received.length, 1)
    bench.network.unclog([[0, 1]])
    assert.deepStrictEqual(
      bench.n2.received,
      some(10).map((byte) => ["n1", byte, 100_000] as const)
    )
    assert.deepStrictEqual(bench.world.marks.counts, { "clog released": 1 })
  })

  it("that was clogged twice must be released twice", () => {
    const bench = new Bench()
    bench.network.clog([[0, 1]])
    bench.network.clog([[0, 1]])
    bench.sendAll(1)
    bench.network.unclog([[0, 1]])
    assert.deepStrictEqual(bench.take(), [])
    assert.deepStrictEqual(bench.world.marks.counts, {})
    bench.network.unclog([[0, 1]])
    assert.deepStrictEqual(bench.take(), [1])
  })

  it("keeps a limited number of messages, and loses the oldest", () => {
    const bench = new Bench()
    bench.network.clog([[0, 1]])
    bench.sendAll(...Array.from({ length: HELD_LIMIT + 2 }, (_, at) => at < 3 ? at : 9))
    bench.network.unclog([[0, 1]])
    assert.strictEqual(bench.n2.received.length, HELD_LIMIT)
    assert.deepStrictEqual(bench.take().slice(0, 2), [2, 9])
  })

  it("loses its delayed messages if it is cut when it is released", () => {
    const bench = new Bench()
    bench.network.clog([[0, 1]])
    bench.sendAll(1)
    bench.network.cut([[0, 1]])
    bench.network.unclog([[0, 1]])
    assert.deepStrictEqual(bench.take(), [])
  })
})

describe("a link with an echo", () => {
  it("delivers all messages again at the end, at once and in order", () => {
    const bench = new Bench()
    bench.sendAll(1)
    bench.network.startRecording([[0, 1]])
    bench.sendAll(2, 3)
    assert.deepStrictEqual(bench.take(), [1, 2, 3])
    bench.network.replay([[0, 1]])
    bench.sendAll(4)
    assert.deepStrictEqual(bench.take(), [2, 3, 4])
    assert.strictEqual(bench.world.marks.counts["old messages delivered again"], 1)
  })

  it("that has two overlapping echoes repeats messages after the second one", () => {
    const bench = new Bench()
    bench.network.startRecording([[0, 1]])
    bench.network.startRecording([[0, 1]])
    bench.sendAll(1)
    bench.network.replay([[0, 1]])
    assert.deepStrictEqual(bench.take(), [1])
    bench.network.replay([[0, 1]])
    assert.deepStrictEqual(bench.take(), [1])
  })

  it("repeats a limited number of messages, the latest ones", () => {
    const bench = new Bench()
    bench.network.startRecording([[0, 1]])
    bench.sendAll(...Array.from({ length: HELD_LIMIT + 2 }, (_, at) => at < 3 ? at : 9))
    bench.take()
    bench.network.replay([[0, 1]])
    assert.deepStrictEqual(bench.n2.received.slice(0, 2).map(([, byte]) => byte), [2, 9])
    assert.strictEqual(bench.take().length, HELD_LIMIT)
  })

  it("repeats nothing after it was healed", () => {
    const bench = new Bench()
    bench.network.startRecording([[0, 1]])
    bench.sendAll(1)
    assert.deepStrictEqual(bench.take(), [1])
    bench.network.heal([1])
    bench.network.replay([[0, 1]])
    assert.deepStrictEqual(bench.take(), [])
  })
})

describe("messages without progress", () => {
  const LIMIT = 3_000
  const accepted = { _tag: "AppendAccepted", term: 1, round: 1, match: 1 } as const
  const hint = { term: 1, index: 1 }
  const rejected = { _tag: "AppendRejected", term: 1, round: 1, rejected: 2, hint } as const

  const replayed = (...messages: ReadonlyArray<PeerMessage.PeerMessage>) => {
    const bench = new Bench()
    bench.network.startRecording([[0, 1]])
    for (const message of messages) bench.n1.send(1, ...PeerMessage.encode([message]))
    Scenarios.settle(bench.world)
    bench.world.progressed()
    bench.network.replay([[0, 1]])
    return bench
  }

  const assertLivelockAt = ({ n2, world }: Bench, count: number) => {
    for (let sent = 1; sent < count; sent++) n2.send(0, 1)
    assert.isUndefined(world.violation?.message)
    n2.send(0, 1)
    assert.strictEqual(world.violation?.oracle, "livelock")
  }

  it("are a livelock if they are far more than the heartbeats", () => {
    assertLivelockAt(new Bench(), LIMIT)
  })

  it("may include an answer to each replayed message", () => {
    assertLivelockAt(replayed(accepted, accepted), LIMIT + 2)
  })

  it("may include a window of appends and their answers for a replayed rejection", () => {
    assertLivelockAt(replayed(rejected), LIMIT + 1 + 2 * Scenarios.calm.limits.inflightAppends)
  })

  it("are not explained by a replay before the last progress", () => {
    const bench = replayed(rejected)
    bench.world.progressed()
    assertLivelockAt(bench, LIMIT)
  })
})

describe("healing nodes", () => {
  it("repairs and releases all of their links, in both directions, and no others", () => {
    const bench = new Bench()
    for (const links of [Scenarios.linksBetween(0, 1), Scenarios.linksBetween(1, 2)]) {
      bench.network.cut(links)
      bench.network.cut(links)
      bench.network.clog(links)
    }
    bench.network.cut(Scenarios.linksBetween(0, 2))
    bench.network.heal([1])
    bench.n2.send(2, 1)
    bench.n3.send(1, 2)
    bench.n1.send(2, 3)
    bench.sendAll(4)
    assert.deepStrictEqual(bench.take().sort(ascending), [2, 4])
    assert.deepStrictEqual(bench.n3.received.map(([, byte]) => byte), [1])
    assert.isTrue(bench.network.isCut(0, 2))
  })
})

describe("a paused process", () => {
  it("receives messages in order when it continues", () => {
    const bench = new Bench()
    bench.network.pause(1)
    bench.sendAll(1, 2, 3)
    assert.deepStrictEqual(bench.n2.received, [])
    Scenarios.advanceTo(bench.world, 50_000)
    bench.network.resume(1)
    assert.deepStrictEqual(bench.n2.received, [], "sockets are handed over one by one")
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(bench.n2.received, [
      ["n1", 1, 50_000],
      ["n1", 2, 50_000],
      ["n1", 3, 50_000]
    ])
  })

  it("loses its messages if it dies", () => {
    const bench = new Bench()
    bench.network.pause(1)
    bench.sendAll(1)
    bench.network.detach(1)
    const next = bench.join(1)
    bench.network.resume(1)
    bench.sendAll(2)
    assert.deepStrictEqual(next.received.map(([, byte]) => byte), [2])
    assert.deepStrictEqual(bench.n2.received, [])
  })
})

describe("a process that dies", () => {
  it("receives nothing more, but the next process of its node receives messages in transit", () => {
    const bench = new Bench()
    bench.n1.send(1, 1)
    bench.network.detach(1)
    bench.sendAll()
    bench.n1.send(1, 2)
    const next = bench.join(1)
    bench.sendAll(3)
    assert.deepStrictEqual(bench.n2.received, [])
    assert.deepStrictEqual(next.received.map(([, byte]) => byte), [2, 3])
  })

  it("is reported after a delay to all connected nodes", () => {
    const bench = new Bench()
    bench.network.cut([[1, 2]])
    bench.network.detach(1)
    assert.deepStrictEqual(bench.n1.unreachable, [])
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(bench.n1.unreachable, [["n2", 1_000]])
    assert.deepStrictEqual(bench.n3.unreachable, [])
  })

  it("is not reported if the scenario says so", () => {
    const bench = new Bench({ tellsUnreachable: false })
    bench.network.detach(1)
    Scenarios.settle(bench.world)
    assert.deepStrictEqual([...bench.n1.unreachable, ...bench.n3.unreachable], [])
  })

  it("is reported later if its machine has failed, too", () => {
    const bench = new Bench({ silence: { leastMicros: 70_000, meanMicros: 0 } })
    bench.network.detach(1, true)
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(bench.n1.unreachable, [["n2", 70_000]])
    assert.deepStrictEqual(bench.n3.unreachable, [["n2", 70_000]])
  })

  it("is not affected by the shutdown of an earlier one", () => {
    const bench = new Bench()
    bench.network.detach(1)
    const next = bench.join(1)
    bench.n2.leave()
    bench.sendAll(1)
    assert.deepStrictEqual(next.received.map(([, byte]) => byte), [1])
  })
})

describe("a connection between two running processes", () => {
  const silence = { leastMicros: 70_000, meanMicros: 0 }

  it("loses all messages in transit when it is reset, and is then replaced", () => {
    const bench = new Bench()
    bench.n1.send(1, 1)
    bench.n1.send(1, 2)
    bench.n3.send(1, 3)
    bench.network.reset([[0, 1]])
    bench.n1.send(1, 4)
    bench.sendAll()
    assert.deepStrictEqual(bench.take(), [3])
    assert.deepStrictEqual(bench.n1.unreachable, [["n2", 1_000]])
    assert.deepStrictEqual([...bench.n2.unreachable, ...bench.n3.unreachable], [])
    bench.sendAll(5)
    assert.deepStrictEqual(bench.take(), [5])
  })

  it.each([[{ dialsAgain: true }, true], [{}, false]] as const)(
    "is dialled again after a reset only if the scenario says so: %o",
    (conditions, isConnected) => {
      const bench = new Bench(conditions)
      bench.network.reportConnections()
      Scenarios.settle(bench.world)
      bench.network.reset([[0, 1]])
      Scenarios.settle(bench.world)
      assert.strictEqual(bench.n1.connected.has("n2"), isConnected)
    }
  )

  it("is dialled again until a cut has ended", () => {
    const bench = new Bench({ silence, dialsAgain: true })
    const views = () => [bench.n1.connected.has("n2"), bench.n2.connected.has("n1")]
    bench.network.cut([[0, 1]])
    Scenarios.advanceTo(bench.world, 3_000_000)
    assert.deepStrictEqual(views(), [false, false])
    bench.network.reconnect([[0, 1]])
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(views(), [true, true])
  })

  it("is lost if one direction is cut, which both ends notice after a delay", () => {
    const bench = new Bench({ silence })
    bench.network.cut([[0, 1]])
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(bench.n1.unreachable, [["n2", 70_000]])
    assert.deepStrictEqual(bench.n2.unreachable, [["n1", 70_000]])
    assert.deepStrictEqual(bench.n3.unreachable, [])
  })

  it("is lost once, even if it is cut several times before that is noticed", () => {
    const bench = new Bench({ silence })
    bench.network.cut([[0, 1], [1, 0]])
    bench.network.reconnect([[0, 1], [1, 0]])
    bench.network.cut([[0, 1]])
    Scenarios.settle(bench.world)
    assert.strictEqual(bench.n1.unreachable.length, 1)
  })

  it("is not reported as lost to a new process", () => {
    const bench = new Bench({ silence, tellsUnreachable: true })
    bench.network.cut([[0, 1]])
    bench.network.detach(0)
    const next = bench.join(0)
    Scenarios.settle(bench.world)
    assert.deepStrictEqual([...bench.n1.unreachable, ...next.unreachable], [])
  })
})

describe("a node that returns with another incarnation", () => {
  it("is cut off until it returns with its own", () => {
    const bench = new Bench()
    bench.network.detach(1)
    const same = bench.join(1)
    bench.sendAll(1)
    assert.strictEqual(same.received.length, 1)
    bench.network.detach(1)
    const other = bench.join(1, "00000000000000ff")
    other.send(0, 2)
    bench.sendAll(3)
    const again = bench.join(1)
    again.send(2, 4)
    bench.sendAll(5)
    assert.deepStrictEqual(
      [other, again, bench.n1, bench.n3].map(({ received }) => received.length),
      [0, 1, 0, 1]
    )
    assert.isAtLeast(bench.world.marks.counts["wiped disk refused"] ?? 0, 1)
  })
})

describe("a message of a simulated node", () => {
  it("is an event of its receiver, whose state the oracles then check", () => {
    const bench = new Bench()
    bench.n1.send(1, 1)
    const timer = bench.world.timeline.next()
    assert.strictEqual(timer?.owner, 1)
    assert.notStrictEqual(timer?.owner, NO_NODE)
  })
})
