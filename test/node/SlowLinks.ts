/**
 * The real node program on simulated links that have a rate, with the timeouts and limits of
 * production. All times are virtual, in seconds. The simulator's oracles watch every step.
 */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { onTestFinished } from "vitest"
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import { defaults } from "../../src/node/Timeouts.ts"
import type { SyncMode } from "../../src/raft/Configuration.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import type { Limits } from "../../src/raft/Limits.ts"
import { nodeLimits } from "../../src/raft/Limits.ts"
import { Host } from "../../src/sim/cluster/Host.ts"
import * as NextEvent from "../../src/sim/cluster/NextEvent.ts"
import * as Chooser from "../../src/sim/engine/Chooser.ts"
import { NO_NODE } from "../../src/sim/engine/Timeline.ts"
import { World } from "../../src/sim/engine/World.ts"
import type { DiskConditions } from "../../src/sim/faults/Scenario.ts"
import { between, range } from "../../src/sim/faults/SwarmFamily.ts"
import { SimNetwork } from "../../src/sim/network/SimNetwork.ts"
import { Oracles } from "../../src/sim/oracles/Oracles.ts"
import * as Scenarios from "../sim/Scenarios.ts"

export const KB = 1e3
export const MB = 1e6

const standard = {
  seed: 1,
  nodes: 3,
  rate: 2.5 * MB,
  roundTripMillis: 10,
  electionTimeoutMillis: 300,
  snapshotBytes: 0,
  sync: "always" as SyncMode,
  /** For example `{ bytesPerSecond: 2 * MB }`. */
  disk: {} as Partial<DiskConditions>,
  limits: {} as Partial<Limits>
}

export type Options = Partial<typeof standard>

const scenarioOf = (options: typeof standard) => {
  const { electionTimeoutMillis, limits, nodes, rate, roundTripMillis } = options
  return Scenarios.scenario({
    ...defaults,
    seed: options.seed,
    nodes,
    electionTimeoutMillis,
    limits: { ...nodeLimits(MemoryShares.ample), ...limits },
    ...options.sync === "everysec" ? { sync: options.sync } : {},
    segmentLimitBytes: 4 << 20,
    snapshotBlockBytes: 1 << 20,
    starts: range(nodes).map(() => [{ featureLevel: NEWEST, electionTimeoutMillis }]),
    disk: { ...Scenarios.scenario({}).disk, ...options.disk },
    ...Scenarios.network({
      delay: { leastMicros: 500 * roundTripMillis, meanMicros: 20 },
      refusal: { leastMicros: 1_000 * roundTripMillis, meanMicros: 0 },
      bytesPerSecond: rate
    })
  })
}

/** A state machine that only remembers its last index, and has a snapshot of the given size. */
const machineOf = (snapshotBytes: number) => {
  let last = 0
  const padding = range(snapshotBytes / (10 * KB)).map(() => new Uint8Array(10 * KB))
  return {
    apply: (_: Uint8Array, index: number) => Uint8Array.of(last = index),
    digest: () => `${last}`,
    snapshot: () => [new TextEncoder().encode(`${last}`), ...padding],
    restore: () => {
      const parts: Array<string> = []
      return {
        add: (part: Uint8Array) => parts.push(new TextDecoder().decode(part)),
        done: () => last = Number(parts[0])
      }
    }
  }
}

export const links = (from: ReadonlyArray<Host>, to: ReadonlyArray<Host>) =>
  between(from.map(({ number }) => number), to.map(({ number }) => number))

export const leads = ({ node }: Host) => node?.state().role === "Leader"

export class SlowLinks {
  readonly network: SimNetwork
  readonly hosts: ReadonlyArray<Host>
  /** The roles after the first election. */
  readonly leader: Host
  readonly followers: readonly [Host, Host, ...Array<Host>]
  readonly #world: World
  readonly #oracles: Oracles
  readonly #firstTerm: number
  readonly #failed = { writes: 0, reads: 0 }
  /** By link. */
  readonly #sentBytes = new Map<string, number>()
  #writtenBytes = 0
  #beganAt = 0
  #writers = 0

  constructor(given: Options = {}) {
    const options = { ...standard, ...given }
    const world = this.#world = new World(
      scenarioOf(options),
      Chooser.random(options.seed),
      undefined
    )
    // Hashing all bytes for the trace would take most of the time.
    world.recorder.mixBytes = () => {}
    this.#oracles = new Oracles(world)
    this.network = new SimNetwork(world, (from, to, payload) => {
      this.#oracles.sent(from, to, payload)
      const link = `${from} ${to}`
      this.#sentBytes.set(link, (this.#sentBytes.get(link) ?? 0) + payload.length)
    })
    const application = { machine: () => machineOf(options.snapshotBytes) } as never
    const embedded = { program: () => Effect.void, ended: () => {} }
    this.hosts = range(options.nodes).map((node) =>
      new Host(node, world, this.network, this.#oracles, application, embedded)
    )
    onTestFinished(() => this.hosts.forEach((host) => host.discard()))
    this.act(() => this.hosts.forEach((host) => host.start()))
    this.wait(10 * options.electionTimeoutMillis / 1_000)
    this.leader = this.hosts.find(leads)!
    this.followers = this.hosts.filter((host) => !leads(host)) as never
    this.#firstTerm = world.known.term
    this.#read()
    this.countFromNow()
  }

  get now() {
    return this.#world.nowMicros / 1e6
  }

  /** Runs the cluster for `seconds`, or until `isOver`. Returns the time that has passed. */
  wait(seconds: number, isOver = () => false) {
    const from = this.now
    while (this.now < from + seconds && !isOver()) {
      assert(NextEvent.run(this.#world, this.hosts, this.#oracles))
      if (this.#world.violation !== undefined) assert.fail(this.#world.violation.message)
    }
    return this.now - from
  }

  act(call: () => void) {
    this.#later(0, call)
    this.wait(1e-6)
  }

  kill(host: Host) {
    this.act(() => host.crash(false, "is killed"))
  }

  /** Starts clients that each write once, and then again and again until `seconds` have passed. */
  write(host: Host, clients: number, seconds: number, bytes = 100 * KB) {
    const [endAt, command] = [this.now + seconds, new Uint8Array(bytes).fill(118)]
    const once = () =>
      host.node?.write(command, ({ _tag }) => {
        if (_tag === "Done") this.#writtenBytes += bytes
        else this.#failed.writes++
        if (this.now < endAt) this.#later(_tag === "Done" ? 0.0002 : 1, once)
        else this.#writers--
      })
    this.#writers += clients
    this.#later(0, () => range(clients).forEach(once))
  }

  countFromNow() {
    this.#sentBytes.clear()
    this.#writtenBytes = 0
    this.#beganAt = this.now
  }

  /** Waits until the clients are done and all running nodes have the whole log. */
  finish() {
    assert.isBelow(this.wait(60, () => this.#writers === 0), 60)
    const bytesPerSecond = this.#writtenBytes / (this.now - this.#beganAt)
    assert.isBelow(this.wait(60, () => this.#isLevel()), 60)
    this.wait(2)
    return {
      elections: this.#world.known.term - this.#firstTerm,
      failedWrites: this.#failed.writes,
      failedReads: this.#failed.reads,
      bytesPerSecond,
      writtenBytes: this.#writtenBytes,
      /** On the busiest link. */
      sentBytes: Math.max(...this.#sentBytes.values())
    }
  }

  #isLevel() {
    const states = this.hosts.filter(({ status }) => status !== "Down").map(({ node }) =>
      node?.state()
    )
    const indexes = new Set(states.flatMap((state) => [state?.applied, state?.log.last]))
    return this.hosts.some(leads) && indexes.size === 1
  }

  /** While clients write, the leader and a follower each get ten reads a second. */
  #read() {
    for (const { node } of this.#writers > 0 ? [this.leader, ...this.followers.slice(0, 1)] : []) {
      node?.read(({ _tag }) => this.#failed.reads += Number(_tag !== "Readable"))
    }
    this.#later(0.1, () => this.#read())
  }

  #later(seconds: number, call: () => void) {
    this.#world.timeline.after(Math.round(seconds * 1e6), NO_NODE, "fault", call)
  }
}
