/** Makes the requests of a call of `raftcache/promise` spans of the calling effect's trace. */
import { Clock, Context, Effect, Exit, References, Tracer } from "effect-4"
import * as Tracing from "../api/Tracing.js"

/** Undefined if the effect with this context has no trace. */
export const observerOf = (context: Context.Context<never>): Tracing.Observer | undefined =>
  Context.getOrUndefined(context, Tracer.ParentSpan) && ((command) => {
    const span = Effect.runSyncWith(context)(Effect.makeSpan(command, Tracing.spanOptions(command)))
    return (failure) =>
      span.end(
        Context.get(context, References.TracerTimingEnabled)
          ? Context.get(context, Clock.Clock).currentTimeNanosUnsafe()
          : 0n,
        failure === undefined ? Exit.void : Exit.fail(failure)
      )
  })
