/**
 * The nodes of a test's cluster, their network and their faults. The tests of all entry points
 * share it, and add the processes of the application: as fibers (effect/), or as ordinary
 * asynchronous code (promise/).
 */
import type { Node } from "../node/Node.ts"
import { SimClientNetwork } from "../sim/clients/SimClientNetwork.ts"
import type { Hooks } from "../sim/cluster/Host.ts"
import { Host } from "../sim/cluster/Host.ts"
import * as NextEvent from "../sim/cluster/NextEvent.ts"
import * as Chooser from "../sim/engine/Chooser.ts"
import type { Range } from "../sim/engine/Recorder.ts"
import { World } from "../sim/engine/World.ts"
import { range } from "../sim/faults/SwarmFamily.ts"
import { SimNetwork } from "../sim/network/SimNetwork.ts"
import { Oracles } from "../sim/oracles/Oracles.ts"
import { ClusterFaults } from "./ClusterFaults.ts"
import * as RecordedNode from "./RecordedNode.ts"
import type { Replicas } from "./Replicas.ts"
import * as TestScenario from "./TestScenario.ts"

export interface Options extends TestScenario.Options {
  readonly replicas: Replicas
  /** Which events to record for the description of a failure. `undefined` records none. */
  readonly record: Range | undefined
}

/**
 * Idle time after which a test fails as stuck. Idle means that no program sleeps and no key has a
 * TTL. A pending request cannot explain so long a wait: requests time out much sooner.
 */
export const IDLE_MICROS = 60_000_000

/**
 * Number of simulated events after which to yield to the real event loop, so that the test runner's
 * timeout can fire.
 */
export const TURN_EVENTS = 10_000

export class ClusterCore {
  readonly world: World
  readonly network: SimNetwork
  readonly hosts: ReadonlyArray<Host>
  readonly links: SimClientNetwork
  readonly faults: ClusterFaults
  readonly replicas: Replicas
  readonly #oracles: Oracles
  readonly #conditions = new Set<() => void>()

  /** The nodes start with the first events. `hooksOf` is called for the number of each. */
  constructor(options: Options, hooksOf: (node: number) => Hooks) {
    const { nodes, record, replicas, seed } = options
    const world = new World(TestScenario.make(options), Chooser.random(seed), record)
    const oracles = new Oracles(world)
    const network = new SimNetwork(world, (...sent) => oracles.sent(...sent))
    const hosts = range(nodes).map((number) => {
      const { ended, program } = hooksOf(number)
      const host = new Host(number, world, network, oracles, replicas.application, {
        program,
        ended: (how) => {
          this.links.nodeEnded(number)
          ended(how)
        }
      })
      world.timeline.at(0, number, "start", () => host.start())
      return host
    })
    this.world = world
    this.network = network
    this.hosts = hosts
    this.replicas = replicas
    this.#oracles = oracles
    this.faults = new ClusterFaults(world, network, hosts, oracles)
    this.links = new SimClientNetwork(world, network, hosts, {
      canReach: (client, node) => this.faults.canReach(client, node),
      nodeOf: (host, { number }) => this.recorded(host, number)
    })
    this.faults.healers.push(() => this.links.endSilence())
  }

  /** The node of a running host, for the programs on the machine with the number `caller`. */
  recorded(host: Host, caller: number): Node["Service"] {
    return RecordedNode.make(this.world, host, caller, this.replicas.application)
  }

  /** Whether the replica of this node waits for the clock, for example with a TTL. */
  hasTimers({ replica }: Host): boolean {
    return replica !== undefined && this.replicas.isAwake(replica.machine)
  }

  /**
   * Calls `look` now and after every event until it returns a value, and then calls `found`.
   * Returns a function that cancels this.
   */
  when<A>(look: () => A | undefined, found: (value: A) => void): () => void {
    const check = (): void => {
      const value = look()
      if (value !== undefined && this.#conditions.delete(check)) found(value)
    }
    this.#conditions.add(check)
    check()
    return () => void this.#conditions.delete(check)
  }

  /** Runs the next event. Returns false if there is none. */
  next(): boolean {
    const hasRun = NextEvent.run(this.world, this.hosts, this.#oracles)
    NextEvent.checkInvariants(this.world, this.hosts, this.replicas.application)
    for (const check of this.#conditions) check()
    return hasRun
  }

  /** The error of the test if an invariant of the cluster or of its state machine is violated. */
  failure(): Error | undefined {
    const { violation } = this.world
    return violation &&
      new Error(`the simulated cluster has failed: ${violation.oracle}: ${violation.message}`)
  }
}
