/**
 * Three nodes of the cache in virtual time, with the timeouts and limits of production, that count
 * what they use. No oracles watch them, because oracles retain the whole history.
 */
import { assert } from "@effect/vitest"
import { Clock, Context, Effect, Layer, Random, References, Scope } from "effect"
import { onTestFinished } from "vitest"
import * as LocalStore from "../../src/access/replica/LocalStore.ts"
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import * as WriteAheadLog from "../../src/node/log/WriteAheadLog.ts"
import { Node } from "../../src/node/Node.ts"
import * as NodeProgram from "../../src/node/NodeProgram.ts"
import * as Timeouts from "../../src/node/Timeouts.ts"
import { nodeLimits } from "../../src/raft/Limits.ts"
import * as Raft from "../../src/raft/Raft.ts"
import { Disk } from "../../src/service/Disk.ts"
import * as SeededRandom from "../../src/service/SeededRandom.ts"
import * as DiskLayer from "../../src/sim/disk/DiskLayer.ts"
import { SimDisk } from "../../src/sim/disk/SimDisk.ts"
import * as Chooser from "../../src/sim/engine/Chooser.ts"
import { SimClock } from "../../src/sim/engine/SimClock.ts"
import { SimScheduler } from "../../src/sim/engine/SimScheduler.ts"
import { NO_NODE } from "../../src/sim/engine/Timeline.ts"
import { World } from "../../src/sim/engine/World.ts"
import { nodeId } from "../../src/sim/faults/Scenario.ts"
import { range } from "../../src/sim/faults/SwarmFamily.ts"
import { SimNetwork } from "../../src/sim/network/SimNetwork.ts"
import * as Scenarios from "../sim/Scenarios.ts"

const NOTHING = { syncs: 0, diskBytes: 0, messages: 0, networkBytes: 0, timers: 0, steps: 0 }

/** Sums over all nodes. `diskBytes` are written or read, and `steps` are those of the Raft core. */
type Usage = typeof NOTHING

type Service = Node["Service"]

/** The first election and the rise of the feature level are over by then. */
const START_MICROS = 3_000_000
const RUN_MICROS = 10_000_000

const SCENARIO = Scenarios.scenario(Scenarios.disk({ sync: { leastMicros: 2_000, meanMicros: 0 } }))

export class MeteredCluster {
  readonly #usage = { ...NOTHING }
  readonly leader: Service
  readonly followers: readonly [Service, Service]
  #unanswered = 0
  readonly #world = new World(SCENARIO, Chooser.fifo, undefined)
  readonly #network = new SimNetwork(this.#world, (_from, _to, payload) => {
    this.#usage.messages += 1
    this.#usage.networkBytes += payload.length
  })
  readonly #nodes: Array<Service> = []
  readonly #schedulers = range(SCENARIO.nodes).map((number) => this.#start(number))

  constructor() {
    onTestFinished(() => {
      for (const scheduler of this.#schedulers) scheduler.kill()
    })
    // Hashing all bytes for the trace would take most of the time.
    this.#world.recorder.mixBytes = () => {}
    Scenarios.advanceTo(this.#world, START_MICROS)
    this.leader = this.#nodes.find((node) => node.state().role === "Leader")!
    this.followers = this.#nodes.filter((node) => node !== this.leader) as never
    Object.assign(this.#usage, NOTHING)
  }

  run(): Usage {
    Scenarios.advanceTo(this.#world, START_MICROS + RUN_MICROS)
    assert.strictEqual(this.#unanswered, 0)
    return this.#usage
  }

  kill(node: Service): void {
    const number = this.#nodes.indexOf(node)
    this.#schedulers[number]!.kill()
    this.#network.detach(number)
  }

  /**
   * Sends requests evenly over `micros`, in turn to the leader and a follower. All must succeed.
   */
  offer(
    count: number,
    send: (node: Service, answer: (outcome: { _tag: string }) => void) => void,
    micros = 1e6
  ) {
    this.#unanswered += count
    for (const at of range(count)) {
      this.#world.timeline.after(
        Math.floor(micros * at / count),
        NO_NODE,
        "request",
        () =>
          send(at % 2 === 0 ? this.leader : this.followers[0], ({ _tag }) => {
            assert.oneOf(_tag, ["Done", "Readable"])
            this.#unanswered -= 1
          })
      )
    }
  }

  #start(number: number): SimScheduler {
    const members = Object.fromEntries(range(SCENARIO.nodes).map((each) => [nodeId(each), ""]))
    const folder = { clusterId: "0123456789abcdef", nodeId: nodeId(number), members }
    const layer = NodeProgram.layer({
      ...Timeouts.defaults,
      limits: nodeLimits(MemoryShares.ample),
      step: (state, event) => {
        this.#usage.steps += 1
        return Raft.step(state, event)
      }
    }).pipe(
      Layer.provide(this.#network.layer(number)),
      Layer.provide(Layer.provide(WriteAheadLog.layer(folder), this.#disk(number))),
      Layer.provide(LocalStore.layer())
    )
    const program = Layer.buildWithScope(layer, Scope.makeUnsafe()).pipe(
      Effect.map((services) => this.#nodes[number] = Context.get(services, Node)),
      Effect.provideService(Clock.Clock, this.#clock(number)),
      Effect.provideService(Random.Random, SeededRandom.make(`${number}`)),
      Effect.provideService(References.MinimumLogLevel, "None")
    )
    const scheduler = new SimScheduler(nodeId(number), this.#world.tasks)
    this.#world.tasks.run(() => Effect.runFork(program, { scheduler }))
    return scheduler
  }

  #clock(number: number): Clock.Clock {
    const exact = { skewMillis: 0, driftPartsPerMillion: 0 }
    const { service } = new SimClock(this.#world.timeline, number, exact)
    const sleep: Clock.Clock["sleep"] = (duration) =>
      Effect.andThen(this.#count("timers"), service.sleep(duration))
    return { ...service, sleep }
  }

  #disk(number: number): Layer.Layer<Disk> {
    return Layer.flatMap(new SimDisk(this.#world, number).layer(), (services) => {
      const disk = Context.get(services, Disk)
      const moved = (bytes: number) => this.#count("diskBytes", bytes)
      return DiskLayer.make({
        ...disk,
        append: (file, bytes) => Effect.tap(disk.append(file, bytes), moved(bytes.length)),
        read: (file) => Effect.tap(disk.read(file), ({ length }) => moved(length)),
        readBack: (file) => Effect.tap(disk.readBack(file), ({ length }) => moved(length)),
        readPart: (...part) => Effect.tap(disk.readPart(...part), moved),
        sync: (file) => Effect.tap(disk.sync(file), this.#count("syncs")),
        syncDirectory: Effect.tap(disk.syncDirectory, this.#count("syncs"))
      })
    })
  }

  #count(name: keyof Usage, amount = 1): Effect.Effect<void> {
    return Effect.sync(() => void (this.#usage[name] += amount))
  }
}
