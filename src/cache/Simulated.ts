/**
 * What a client or a node uses instead of the real world if it is opened in a process of `simulate`
 * (testing/promise/Seam.ts). The replaced globals of that process do not suffice, because raftcache
 * evades them on purpose (live/SystemTime.ts).
 */
import type { Result } from "effect"
import {
  Clock,
  Context,
  Duration,
  Effect,
  Layer,
  Logger,
  LogLevel,
  Random,
  Scheduler
} from "effect"
import * as Simulation from "../api/Simulation.js"
import type * as NodeOptions from "../live/NodeOptions.js"
import * as SystemTime from "../live/SystemTime.js"
import { VERSION } from "../live/Version.js"
import type { Node } from "../node/Node.js"
import type { ClientNetwork } from "../service/ClientNetwork.js"
import * as SeededRandom from "../service/SeededRandom.js"
import * as Tasks from "../service/Tasks.js"
import { Invalid } from "./CacheError.js"
import type { Backend } from "./Requests.js"

/** All members but `embed` are plain functions, because the caller may have another Effect. */
export interface Process {
  readonly nowMillis: () => number
  readonly monotonicNanos: () => bigint
  /** A timer in the background does not hide that a test is stuck. */
  readonly after: (millis: number, work: () => void, isBackground: boolean) => () => void
  readonly afterIo: (work: () => void) => void
  /** Notes that the running code uses a client of this process. */
  readonly use: () => void
  /** Keeps the process from ending by itself, until the result is called. */
  readonly hold: () => () => void
  /** Calls `work` at once, as code of this process. */
  readonly enter: (work: () => void) => void
  readonly randomBytes: (length: number) => Uint8Array
  /** Adds a warning to the description of a failed test. */
  readonly log: (message: string) => void
  /** The links of a client that was given addresses with these ports. */
  readonly network: (ports: ReadonlyArray<number>) => ClientNetwork["Service"]
  /** Provides the cache or the state machine from the node of this machine. */
  readonly embed: (valid: NodeOptions.Valid) => Layer.Layer<never, Invalid>
  /** Like `embed`, for the cache in another copy of this release. Rejects with a message. */
  readonly lend: (valid: NodeOptions.Valid) => Promise<Lent>
  /** `COPY` in the bundle of the simulator. */
  readonly copy: symbol
  readonly version: string
}

/** The node of a simulated machine, as plain functions. */
export interface Lent extends Pick<Backend, "access" | "hasLeader"> {
  readonly node: Pick<Node["Service"], "changeMembers" | "status">
  readonly close: () => Promise<void>
}

/** Differs between the copies of this module in the bundles. */
export const COPY: symbol = Symbol()

export const current = (): Process | undefined => Simulation.currentProcess() as Process | undefined

const clockOf = (simulated: Process, isBackground: boolean): Clock.Clock => ({
  currentTimeMillis: Effect.sync(simulated.nowMillis),
  currentTimeMillisUnsafe: simulated.nowMillis,
  currentTimeNanos: Effect.sync(simulated.monotonicNanos),
  currentTimeNanosUnsafe: simulated.monotonicNanos,
  monotonicTimeNanos: Effect.sync(simulated.monotonicNanos),
  monotonicTimeNanosUnsafe: simulated.monotonicNanos,
  sleep: (time) =>
    Effect.callback((resume) =>
      Effect.sync(simulated.after(Duration.toMillis(time), () => resume(Effect.void), isBackground))
    )
})

/** Keeps fibers in the process, whoever wakes them. */
const schedulerOf = ({ enter, use }: Process): Scheduler.Scheduler =>
  Tasks.scheduler((task) => {
    use()
    enter(() => SystemTime.soon(task))
  })

/** What the calls of a cache with promises run with, whichever process makes them. */
export const servicesOf = (simulated: Process): Context.Context<never> =>
  Context.make(Clock.Clock, clockOf(simulated, false)).pipe(
    Context.add(Random.Random, SeededRandom.make(simulated.randomBytes(8).join())),
    Context.add(Scheduler.Scheduler, schedulerOf(simulated))
  )

/** A test prints nothing by default: it keeps the warnings for the description of a failure. */
const loggerOf = ({ log }: Process): Logger.Logger<unknown, void> =>
  Logger.make(({ logLevel, message }) => {
    if (LogLevel.isGreaterThanOrEqualTo(logLevel, "Warn")) log([message].flat().join(" "))
  })

/** Takes the place of live/Isolation.ts. */
export const within = <A, E>(simulated: Process, self: Layer.Layer<A, E>): Layer.Layer<A, E> =>
  self.pipe(
    Layer.provide(
      Layer.effectDiscard(
        Effect.acquireRelease(Effect.sync(simulated.hold), (end) => Effect.sync(end))
      )
    ),
    Layer.updateService(
      Logger.CurrentLoggers,
      (all) => new Set([...all].map((it) => it === Logger.defaultLogger ? loggerOf(simulated) : it))
    ),
    Layer.provide(
      Layer.succeedContext(
        Context.add(servicesOf(simulated), Clock.Clock, clockOf(simulated, true))
      )
    )
  )

const OTHER_COPY =
  "the simulation is of another copy of raftcache, and cannot run this node. Install only one " +
  "release. Test a state machine with the entry point for tests that belongs to its own, and " +
  `give an entry the option shared: ["raftcache", "effect"]`

/**
 * Is `real`, unless it is built in a simulated process: then it uses the node of that machine. The
 * bundles have a copy of this package each, and only `borrow` can use the node of another copy.
 */
export const orNode = <A, E>(
  valid: Result.Result<NodeOptions.Valid, Invalid>,
  real: Layer.Layer<A, E>,
  borrow?: (simulated: Process, valid: NodeOptions.Valid) => Layer.Layer<never, Invalid>
): Layer.Layer<A, E | Invalid> =>
  Layer.suspend((): Layer.Layer<A, E | Invalid> => {
    const simulated = current()
    if (simulated === undefined) return real
    const open = simulated.copy === COPY
      ? simulated.embed
      : simulated.version === VERSION && borrow?.bind(undefined, simulated)
    if (!open) return Layer.unwrap(Effect.fail(new Invalid({ message: OTHER_COPY })))
    const embedded = Effect.map(Effect.fromResult(valid), open)
    return within(simulated, Layer.unwrap(embedded) as Layer.Layer<A, Invalid>)
  })
