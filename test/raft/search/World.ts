/**
 * A cluster as an immutable value, and the ways in which it can go on. In the orderly schedule, all
 * clocks tick, then all messages and writes complete in the order in which they began, and so on.
 * A departure does something else with the next input.
 */
import type { NodeId } from "../../../src/raft/Event.ts"
import type { Input, Machine, Machines } from "./Machine.ts"
import * as Safety from "./Safety.ts"

/** A fault that lasts. */
export interface Fault {
  readonly name: string
  /** The tick at which it ends. */
  readonly until: number
  /** What happens to an input at tick `now`; undefined if the fault does not affect it. */
  readonly fate: (input: Input, now: number) => "Lost" | "Waits" | undefined
}

export interface World {
  readonly now: number
  readonly machines: ReadonlyArray<Machine>
  /** What is left to do in this tick. */
  readonly queue: ReadonlyArray<Input>
  /** Inputs that wait for a later tick. */
  readonly late: ReadonlyArray<{ readonly at: number; readonly input: Input }>
  readonly faults: ReadonlyArray<Fault>
  readonly history: Safety.History
  /** The departures that led here, in words. No part of the state. */
  readonly story: ReadonlyArray<string>
}

/** Equal for two worlds between ticks only if they have the same futures. */
export const keyOf = ({ faults, history, late, machines, now }: World): string =>
  [
    now,
    machines.map(({ number }) => number),
    late.map(({ at, input }) => `${at}:${input.number}`),
    faults.map(({ name, until }) => `${until}:${name}`).sort(),
    history.leaders,
    history.committed,
    Object.entries(history.reads)
  ].join("/")

/** Begins the next tick, in which these inputs arrive after those that have waited for it. */
export const tick = (world: World, inputs: ReadonlyArray<Input>): World => {
  const now = world.now + 1
  return {
    ...world,
    now,
    queue: [...world.late.filter(({ at }) => at <= now).map(({ input }) => input), ...inputs],
    late: world.late.filter(({ at }) => at > now),
    faults: world.faults.filter(({ until }) => until > now)
  }
}

const placeOf = ({ machines }: World, id: NodeId): number =>
  machines.findIndex(({ state }) => state.config.id === id)

const drop = (world: World): World => ({ ...world, queue: world.queue.slice(1) })

const postpone = (world: World, at: number): World => ({
  ...drop(world),
  late: [...world.late, { at, input: world.queue[0]! }]
})

/** The fault that keeps the next input from its node, if any. */
export const obstacle = ({ faults, now, queue }: World): Fault | undefined =>
  faults.find(({ fate }) => fate(queue[0]!, now) !== undefined)

/** Takes the next input in the orderly way. Throws if that violates an invariant. */
export const proceed = (all: Machines, world: World): World => {
  const input = world.queue[0]!
  const fault = obstacle(world)
  if (fault?.fate(input, world.now) === "Waits") return postpone(world, fault.until)
  const place = placeOf(world, input.to)
  const before = world.machines[place]
  if (fault !== undefined || before === undefined) return drop(world)
  const transition = all.step(before, input)
  const { caused, machine } = transition
  const machines = world.machines.slice()
  machines[place] = machine
  const withReads = Safety.recordReads(world.history, input.event, transition)
  const history = Safety.record(withReads, machines, before.state, machine.state)
  Safety.checkLeases(history, machines)
  const { faults, late, now, story } = world
  return { now, machines, queue: world.queue.slice(1).concat(caused), late, faults, history, story }
}

/** Starts a new process on the disk of the old one, whose pending writes are lost. */
const restart = (all: Machines, world: World, id: NodeId): World => {
  const place = placeOf(world, id)
  const { disk, state: { config } } = world.machines[place]!
  const process = (config.process ?? 0) + 1
  const machines = world.machines.slice()
  machines[place] = all.boot({ ...config, process }, disk, Safety.idsOf(machines))
  const survives = ({ event, to }: Input) => to !== id || event._tag !== "Persisted"
  const late = world.late.filter(({ input }) => survives(input))
  return { ...world, machines, queue: world.queue.filter(survives), late }
}

export const hungDisk = (id: NodeId, from = 0, until = Infinity): Fault => ({
  name: `the disk of ${id} hangs`,
  until,
  fate: ({ event, to }, now) =>
    to === id && event._tag === "Persisted" && now >= from ? "Waits" : undefined
})

export const slowTick = (at: number): Fault => ({
  name: `messages to n1 are slow in tick ${at}`,
  until: at + 2,
  fate: ({ event, to }, now) =>
    now === at && to === "n1" && event._tag === "Receive" ? "Waits" : undefined
})

/** All departures at the next input. Faults last until tick `end`, except a pause. */
export function* departures(all: Machines, world: World, end: number): Generator<World> {
  const { faults, machines, now, queue, story } = world
  const input = queue[0]!
  const { event, to } = input
  const timeout = machines[0]!.state.config.electionTimeoutTicks
  const about = event._tag === "Receive" ? `${event.message._tag} of ${event.from}` : event._tag
  const told = (what: string, next: World): World => ({
    ...next,
    story: [...story, `tick ${now}, ${about} is about to reach ${to}: ${what}`]
  })
  const fault = (name: string, fate: Fault["fate"], until = end, next = world): World =>
    told(name, { ...next, faults: [...faults, { name, until, fate }] })
  /** Where leaders waive, a node that cannot reach its leader may also be refused. */
  function* cut(name: string, isCut: (from: NodeId, to: NodeId) => boolean): Generator<World> {
    const fate: Fault["fate"] = ({ event, to }) =>
      event._tag === "Receive" && isCut(event.from, to) ? "Lost" : undefined
    yield fault(name, fate)
    const refusals = machines.flatMap(({ state: { config: { id, limits }, leader } }) =>
      limits.leaseIdleTimeouts < Infinity && leader !== undefined && leader !== id &&
        isCut(id, leader)
        ? [all.input(id, { _tag: "PeerRefused", peer: leader })]
        : []
    )
    if (refusals.length === 0) return
    yield fault(`${name}, with refusals`, fate, end, { ...world, queue: [...queue, ...refusals] })
  }

  yield told(`${to} restarts`, restart(all, world, to))
  if (event._tag === "Receive") {
    const { from } = event
    yield told("it is lost", drop(world))
    for (const ticks of [1, timeout]) {
      yield told(`it is delayed by ${ticks}`, postpone(world, now + ticks))
    }
    const late = [...world.late, { at: now + timeout, input }]
    yield told(`it arrives again after ${timeout}`, { ...world, late })
    yield* cut(`${from} cannot reach ${to}`, (one, other) => one === from && other === to)
    yield* cut(`${from} can reach nobody`, (sender) => sender === from)
    for (const id of [from, to]) yield* cut(`${id} is cut off`, (...ends) => ends.includes(id))
    if (machines.length > 3) {
      const isInside = (id: NodeId): boolean => id === from || id === to
      yield* cut(`${from} and ${to} are cut off`, (one, other) => isInside(one) !== isInside(other))
    }
    yield fault(
      `messages to ${to} pile up`,
      (other) => other.to === to && other.event._tag === "Receive" ? "Waits" : undefined,
      now + timeout / 2
    )
  } else if (event._tag === "Persisted") {
    const { fate, name } = hungDisk(to)
    yield fault(name, fate)
  } else if (event._tag === "Tick" && event.heldUp !== true) {
    // Four ticks in five are the 25 percent of `clockDriftPercent`.
    if (!faults.some(({ name }) => name.startsWith(`the clock of ${to}`))) {
      yield fault(
        `the clock of ${to} is slow from tick ${now}`,
        (other, then) => other === input && (then - now) % 5 === 0 ? "Lost" : undefined
      )
    }
    // A paused node does nothing, so it may as well learn of its pause when that begins.
    const heldUp = all.input(to, { _tag: "Tick", count: 0, heldUp: true })
    yield fault(
      `${to} is paused`,
      (other) =>
        other.to !== to || other === heldUp ? undefined : other === input ? "Lost" : "Waits",
      now + timeout,
      { ...world, queue: [heldUp, ...queue] }
    )
    const { config: { limits }, leader } = machines[placeOf(world, to)]!.state
    if (leader !== undefined && leader !== to) {
      const unreachable = all.input(to, { _tag: "PeerUnreachable", peer: leader })
      yield told("its connection to the leader breaks", {
        ...world,
        queue: [unreachable, ...queue]
      })
      if (limits.leaseIdleTimeouts === Infinity) return
      const refused = all.input(to, { _tag: "PeerRefused", peer: leader })
      yield told("the leader refuses it", { ...world, queue: [refused, ...queue] })
    }
  }
}
