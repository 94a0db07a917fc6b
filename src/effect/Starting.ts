/** Lets the layer of a node wait until a majority of the members runs. */
import { Effect, Layer } from "effect"
import type { Unavailable } from "../cache/CacheError.ts"

/**
 * Repeats `ask` until the node can serve it, however long the other members take to start. Fails if
 * the node stops before.
 */
export const awaited = <A, E, E2>(
  node: Layer.Layer<A, E>,
  options: { readonly wait?: boolean | undefined },
  ask: Effect.Effect<void, Unavailable, NoInfer<A>>,
  stopped: Effect.Effect<never, E2, NoInfer<A>>
): Layer.Layer<A, E | E2> => {
  const served = Effect.retry(ask, { until: ({ reason }) => reason === "Stopping" })
  const ready = Effect.raceFirst(Effect.catch(served, () => stopped), stopped)
  return Layer.tap(
    node,
    (context) => options.wait === false ? Effect.void : Effect.provideContext(ready, context)
  )
}
