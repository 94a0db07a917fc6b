/**
 * Keeps a node from inheriting what the application that builds its layer has set up for itself.
 * With a seeded `Random`, for example, all nodes would draw the same session id, and would take
 * each other's writes for repetitions of their own.
 *
 * The simulator does not use this module: it replaces the same services on purpose.
 */
import { Clock, Context, Layer, Logger, Random, Scheduler } from "effect"
import { randomInt } from "node:crypto"
import * as SeededRandom from "../service/SeededRandom.ts"
import * as AsyncContext from "./AsyncContext.ts"
import * as EagerScheduler from "./EagerScheduler.ts"
import * as SystemTime from "./SystemTime.ts"

const defaultClock = Context.get(Context.empty(), Clock.Clock)

/** Effect's own takes `Math.random`, which tests replace. */
const random = SeededRandom.fromDraw((arity) => randomInt(arity))

/** A logger that throws would end the fiber that logs, such as the one that connects to a peer. */
const guarded = (logger: Logger.Logger<unknown, unknown>): Logger.Logger<unknown, unknown> =>
  Logger.make((entry) => {
    try {
      logger.log(entry)
    } catch {
      // There is nowhere to report this.
    }
  })

/** Like `layer`, for a node of tests, which uses the application's `Clock` where it needs to. */
export const exceptClock = <A, E, R>(self: Layer.Layer<A, E, R>): Layer.Layer<A, E, R> =>
  // Effect would share the constant layers within `self`, such as a monitor, with any other node.
  AsyncContext.detachLayer(Layer.fresh(self)).pipe(
    Layer.updateService(Logger.CurrentLoggers, (loggers) => new Set([...loggers].map(guarded))),
    Layer.provide(Layer.succeedContext(
      Context.make(Random.Random, random).pipe(
        Context.add(Scheduler.Scheduler, EagerScheduler.scheduler),
        Context.add(Scheduler.PreventSchedulerYield, false)
      )
    ))
  )

/**
 * The clock of a node. Its date is the system's, unless the application has given Effect another
 * clock, such as `TestClock`: then keys expire by that. Timeouts always use the system's time.
 */
const clockFor = (given: Clock.Clock, holding?: SystemTime.Holding): Clock.Clock =>
  SystemTime.clockOf(
    given === defaultClock
      ? SystemTime.nowMillis
      : () => given.currentTimeMillisUnsafe(),
    holding
  )

/** Builds and runs the layer with a clock, random numbers, a scheduler and a context of its own. */
export const layer = <A, E, R>(
  self: Layer.Layer<A, E, R>,
  holding?: SystemTime.Holding
): Layer.Layer<A, E, R> =>
  Layer.updateService(exceptClock(self), Clock.Clock, (given) => clockFor(given, holding))
