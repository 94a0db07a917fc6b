/**
 * Small scenarios for tests of a single fault or feature: a world without faults, which tests can
 * change, and functions that run effects in it.
 */
import { Effect, Exit, type Fiber } from "effect"
import * as Command from "../../src/contract/Command.ts"
import * as State from "../../src/raft/State.ts"
import type { Request } from "../../src/sim/Application.ts"
import * as Chooser from "../../src/sim/engine/Chooser.ts"
import { SimScheduler } from "../../src/sim/engine/SimScheduler.ts"
import { NO_NODE } from "../../src/sim/engine/Timeline.ts"
import type { TraceEvent } from "../../src/sim/engine/Trace.ts"
import { World } from "../../src/sim/engine/World.ts"
import type { Fault, FaultKind, Link, Operation, Scenario } from "../../src/sim/faults/Scenario.ts"

/** Three nodes without any requests. */
export const calm: Scenario = {
  seed: 1,
  nodes: 3,
  spares: 0,
  schedule: { _tag: "Fifo" },
  granularityMicros: 1,
  windowMicros: 0,
  electionTimeoutMillis: 300,
  heartbeatMillis: 50,
  requestTimeoutMillis: 2_000,
  limits: State.defaultLimits,
  snapshotBlockBytes: 1_000,
  segmentLimitBytes: 1 << 26,
  network: {
    delay: { leastMicros: 1_000, meanMicros: 0 },
    dropPerMille: 0,
    duplicatePerMille: 0,
    reorderPerMille: 0,
    heldBack: { leastMicros: 10_000, meanMicros: 0 },
    isUnordered: false,
    tellsUnreachable: true
  },
  disk: {
    write: { leastMicros: 0, meanMicros: 0 },
    sync: { leastMicros: 500, meanMicros: 0 },
    stallPerMille: 0,
    stall: { leastMicros: 10_000, meanMicros: 0 },
    survival: "none"
  },
  clocks: [],
  memory: [],
  faults: [],
  operations: [],
  safetyMicros: 4_000_000
}

export const scenario = (changes: Partial<Scenario>): Scenario => ({ ...calm, ...changes })

export const network = (
  changes: Partial<Scenario["network"]>
): Pick<Scenario, "network"> => ({ network: { ...calm.network, ...changes } })

export const disk = (
  changes: Partial<Scenario["disk"]>
): Pick<Scenario, "disk"> => ({ disk: { ...calm.disk, ...changes } })

/** From and to are milliseconds of simulated time. */
export const fault = (from: number, to: number, trouble: FaultKind): Fault => ({
  atMicros: 1_000 * from,
  forMicros: 1_000 * (to - from),
  trouble
})

/** The links between two nodes, in both directions. */
export const linksBetween = (one: number, other: number): ReadonlyArray<Link> => [
  [one, other],
  [other, one]
]

export const set = (value: string): Request => ({
  kind: "write",
  bytes: Command.encodeCall(Command.words("set", "k1", value))
})

export const get: Request = {
  kind: "read",
  bytes: Command.encodeCall(Command.words("get", "k1"))
}

/** By default, client 1 sends the request to n1 at the start and waits for the response forever. */
export const operation = (id: number, changes: Partial<Operation> = {}): Operation => ({
  id,
  client: 1,
  atMicros: 0,
  node: 0,
  request: set(`v${id}`),
  patienceMicros: undefined,
  ...changes
})

/** Alternating writes and reads of one client, every `gapMillis`, each sent to the next node. */
export const operations = (count: number, gapMillis: number): ReadonlyArray<Operation> =>
  Array.from({ length: count }, (_, at) =>
    operation(at + 1, {
      atMicros: 1_000 * gapMillis * at,
      node: at % 3,
      ...at % 2 === 1 ? { request: get } : {}
    }))

export const world = (changes: Partial<Scenario> = {}, strategy = Chooser.fifo): World =>
  new World(scenario(changes), strategy, { from: 0, to: Infinity })

/** Runs the next event. Returns false if there is none. */
export const step = (self: World): boolean => {
  const timer = self.timeline.next()
  if (timer === undefined) return false
  self.tasks.run(timer.run)
  return true
}

/** Runs all events until none is left. */
export const settle = (self: World): void => {
  while (step(self));
}

/** Runs all events before that time. */
export const advanceTo = (self: World, atMicros: number): void => {
  let hasCome = false
  self.timeline.at(atMicros, NO_NODE, "test", () => {
    hasCome = true
  })
  while (!hasCome) step(self)
}

/** Starts a fiber in that world, and runs it until it waits for something. */
export const fork = <A, E>(
  self: World,
  effect: Effect.Effect<A, E>
): Fiber.Fiber<A, E> => {
  const scheduler = new SimScheduler("test", self.tasks)
  let fiber: Fiber.Fiber<A, E> | undefined
  self.tasks.run(() => {
    fiber = Effect.runFork(effect, { scheduler })
  })
  return fiber!
}

/** The exit of the fiber, if it has ended. */
export const exitOf = <A, E>(fiber: Fiber.Fiber<A, E>): Exit.Exit<A, E> | undefined =>
  fiber.pollUnsafe()

/** Runs events until the effect has ended. */
export const perform = <A, E>(self: World, effect: Effect.Effect<A, E>): Exit.Exit<A, E> => {
  const fiber = fork(self, effect)
  while (exitOf(fiber) === undefined) {
    if (!step(self)) throw new Error("nothing is left to happen, and the effect has not ended")
  }
  return exitOf(fiber)!
}

/** Runs the effect and returns its result. */
export const value = <A, E>(self: World, effect: Effect.Effect<A, E>): A =>
  Exit.match(perform(self, effect), {
    onSuccess: (result) => result,
    onFailure: (cause) => {
      throw new Error(`the effect failed: ${cause}`)
    }
  })

/** Runs the effect and returns its error. */
export const failure = <A, E>(self: World, effect: Effect.Effect<A, E>): E =>
  value(self, Effect.flip(effect))

type Tag = TraceEvent["_tag"]

/** The trace events of one kind, in order. */
export const events = <T extends Tag>(
  trace: ReadonlyArray<TraceEvent>,
  tag: T
): ReadonlyArray<Extract<TraceEvent, { readonly _tag: T }>> =>
  trace.filter((event): event is Extract<TraceEvent, { readonly _tag: T }> => event._tag === tag)

/** The events from one time on, up to but excluding another. Both are in milliseconds. */
export const during = <E extends TraceEvent>(
  trace: ReadonlyArray<E>,
  from: number,
  to: number
): ReadonlyArray<E> =>
  trace.filter(({ atMicros }) => atMicros >= 1_000 * from && atMicros < 1_000 * to)
