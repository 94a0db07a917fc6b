/**
 * Runs every schedule of a scenario that departs from the orderly one (World.ts) in at most a given
 * number of places, those with fewer departures first. A schedule ends where it reaches a state that
 * another has reached. Safety.ts checks every step. In the end the faults stop, and the cluster must
 * commit a write, also if any node that it can spare stops for good.
 */
import * as Configurations from "../../../src/raft/Configuration.ts"
import type { Event, NodeId } from "../../../src/raft/Event.ts"
import * as FeatureLevel from "../../../src/raft/FeatureLevel.ts"
import * as ReadLease from "../../../src/raft/reads/ReadLease.ts"
import * as States from "../../../src/raft/State.ts"
import { turn } from "../../Turn.ts"
import { insist } from "../Insist.ts"
import { isMajority } from "../Oracles.ts"
import type { Input, Machine } from "./Machine.ts"
import { Machines } from "./Machine.ts"
import * as Safety from "./Safety.ts"
import type { World } from "./World.ts"
import * as Worlds from "./World.ts"

export interface Scenario {
  readonly voters: ReadonlyArray<NodeId>
  /** Nodes that are not members at first. */
  readonly spares?: ReadonlyArray<NodeId>
  /** The first and the last tick with departures. The ticks before them prepare the cluster. */
  readonly window: readonly [first: number, last: number]
  /** Whether leaders waive, and connections may be refused. */
  readonly waives?: true
  /** In these ticks, messages to n1 take two ticks. Its rounds of reads then overlap. */
  readonly slowTicks?: ReadonlyArray<number>
  /** The disks of these nodes hang from this tick on, until the faults end. */
  readonly hung?: readonly [from: number, ...ids: ReadonlyArray<NodeId>]
  /** Limits that differ from the core's defaults. Default `AHEAD`. */
  readonly limits?: Partial<States.Limits>
  /** What the nodes are asked to do in a tick. */
  readonly requests: (now: number) => ReadonlyArray<readonly [NodeId, Event]>
}

const ELECTION_TICKS = 10

/** How long faults last after the window: until another leader can have committed an entry. */
const AFTERMATH_TICKS = 2 * ELECTION_TICKS

/** How long a cluster without faults may take to commit a write. */
const RECOVERY_TICKS = 20 * ELECTION_TICKS

/** More inputs than this in one tick are taken for an endless exchange of messages. */
const TICK_STEPS = 1_000

/** Room for three commands. */
const AHEAD = { aheadBytes: 99 }

/** With this seed, n1 is the first leader. */
const SEED = 54

const WRITE: Event = { _tag: "Propose", items: [{ ref: 0, bytes: Uint8Array.of(0) }] }

export class Search {
  readonly #scenario: Scenario
  readonly #all = new Machines()
  readonly #seen = new Set<string>()
  /** The inputs that begin each tick. */
  readonly #inputs: Array<ReadonlyArray<Input>> = []
  /** The tick at which the faults end. */
  readonly #end: number
  /** The places at which the schedules of the last round can depart once more. */
  #forks: Array<World> = []

  constructor(scenario: Scenario) {
    this.#scenario = scenario
    this.#end = scenario.window[1] + AFTERMATH_TICKS
  }

  /** Returns the number of different states between ticks. Throws at the first violation. */
  async run(departures: number): Promise<number> {
    this.#follow(this.#first(), departures > 0)
    for (let left = departures - 1; left >= 0; left--) {
      for (const fork of this.#forks.splice(0)) {
        await turn()
        for (const world of Worlds.departures(this.#all, fork, this.#end)) {
          this.#follow(world, left > 0)
        }
      }
    }
    return this.#seen.size
  }

  #first(): World {
    const { hung: [hungFrom = 0, ...hung] = [], limits, slowTicks, spares = [], voters, waives } =
      this.#scenario
    const ids = [...voters, ...spares]
    const first = { ...Configurations.bootstrap(voters), featureLevel: FeatureLevel.NEWEST }
    const machines = ids.map((id) =>
      this.#all.boot(
        {
          id,
          bootstrap: voters.includes(id) ? first : Configurations.none,
          electionTimeoutTicks: ELECTION_TICKS,
          heartbeatTicks: 2,
          seed: SEED,
          limits: {
            ...States.defaultLimits,
            ...limits ?? AHEAD,
            ...waives && { leaseIdleTimeouts: 1 },
            ...slowTicks && { roundsPerTick: 2 }
          }
        },
        States.nothing,
        ids
      )
    )
    const history = { leaders: [], committed: [], reads: {} }
    const faults = [
      ...slowTicks?.map(Worlds.slowTick) ?? [],
      ...hung.map((id) => Worlds.hungDisk(id, hungFrom, this.#end))
    ]
    return { now: 0, machines, queue: [], late: [], faults, history, story: [] }
  }

  /** Follows the orderly schedule from this world on. */
  #follow(world: World, mayDepart: boolean): void {
    const [first, last] = this.#scenario.window
    for (;; world = this.#tick(world)) {
      world = this.#finishTick(world, mayDepart && world.now >= first && world.now <= last)
      if (!this.#isNew(world)) return
      if (world.now === this.#end) break
    }
    for (const ending of endings(world)) this.#recover(ending)
  }

  /** Offers the leader a write in every tick, until it commits one. */
  #recover(world: World): void {
    while (world.now < this.#end + RECOVERY_TICKS) {
      const leader = world.machines.find(({ state: { role, term } }) =>
        role === "Leader" && term === world.history.leaders.length - 1
      )?.state
      const write = leader === undefined ? [] : [this.#all.input(leader.config.id, WRITE)]
      world = this.#finishTick(this.#tick(world, write), false)
      if (world.history.committed.length > (leader?.log.last ?? Infinity)) return
      if (!this.#isNew(world)) return
    }
    throw violation("no write is committed after the faults", world)
  }

  #finishTick(world: World, mayDepart: boolean): World {
    try {
      for (let steps = 0; world.queue.length > 0; steps++) {
        insist(steps < TICK_STEPS, "the messages of a tick come to an end")
        if (mayDepart && Worlds.obstacle(world) === undefined) this.#forks.push(world)
        world = Worlds.proceed(this.#all, world)
      }
      return world
    } catch (cause) {
      throw violation(`not true: ${(cause as Error).message}`, world, cause)
    }
  }

  #tick(world: World, more: ReadonlyArray<Input> = []): World {
    const { requests, spares = [], voters } = this.#scenario
    const inputs = this.#inputs[world.now] ??= [
      ...[...voters, ...spares].map((id) => this.#all.input(id, { _tag: "Tick", count: 1 })),
      ...requests(world.now + 1).map(([id, event]) => this.#all.input(id, event))
    ]
    return Worlds.tick(world, [...inputs, ...more])
  }

  #isNew(world: World): boolean {
    const { size } = this.#seen
    return this.#seen.add(Worlds.keyOf(world)).size > size
  }
}

const violation = (what: string, { now, story }: World, cause?: unknown): Error =>
  new Error([...story, `tick ${now}: ${what}`].join("\n"), { cause })

/**
 * The worlds that must recover when the faults have ended: this one, and those in which a node that
 * is not needed stops for good. If that node holds a read lease, its disk may hang instead.
 */
function* endings(world: World): Generator<World> {
  const { machines, now, story } = world
  yield world
  for (const lost of machines) {
    const rest = machines.filter((machine) => machine !== lost)
    if (!suffice(rest, world)) continue
    const { id } = lost.state.config
    yield { ...world, machines: rest, story: [...story, `tick ${now}: ${id} stops`] }
    if (!ReadLease.isHeld(lost.state)) continue
    const fault = Worlds.hungDisk(id)
    yield { ...world, faults: [fault], story: [...story, `tick ${now}: ${fault.name}`] }
  }
}

/**
 * Whether these nodes are a majority of every configuration that may be in use now or later: the
 * last committed one, later ones, and those that follow when their learners become voters. Nodes
 * with empty logs elect nobody while a voter is missing.
 */
const suffice = (rest: ReadonlyArray<Machine>, { history, machines }: World): boolean => {
  if (rest.every(({ state }) => state.log.last === 0)) return false
  const ids = Safety.idsOf(rest)
  const known = machines.flatMap(({ state }) =>
    [...state.earlierConfigurations, state.configuration].map((configuration) => {
      const { index } = configuration
      return {
        configuration,
        isCommitted: state.log.termAt(index) === history.committed[index - 1]
      }
    })
  ).filter(({ configuration }) => configuration.voters.length > 0)
  const inForce = Math.max(...known.map((each) => each.isCommitted ? each.configuration.index : 0))
  return known.every(({ configuration, configuration: { index, learners, leaving, voters } }) => {
    const next = [...voters.filter((id) => !leaving.includes(id)), ...learners]
    return index < inForce ||
      (Safety.isQuorum(configuration, ids) && isMajority(next, ids))
  })
}
