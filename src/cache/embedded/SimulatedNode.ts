/** Gives a layer that is built in a simulated process the node of its machine (Simulated.ts). */
import type { Result } from "effect"
import { Effect, Layer } from "effect"
import type * as NodeOptions from "../../live/NodeOptions.ts"
import { VERSION } from "../../live/Version.ts"
import { Invalid } from "../CacheError.ts"
import type { Process } from "../Simulated.ts"
import { COPY, current, within } from "../Simulated.ts"

const otherRelease = ({ version }: Process): Invalid =>
  new Invalid({
    message: `the simulation is of raftcache ${version}, and cannot run a node of ${VERSION}. ` +
      "Install only one release"
  })

const borrowed = (simulated: Process, valid: NodeOptions.Valid) =>
  Effect.acquireRelease(
    Effect.tryPromise({
      // The borrower adds the namespace.
      try: () => simulated.lend({ ...valid, namespace: undefined }),
      catch: (error) => new Invalid({ message: Object(error).message })
    }),
    ({ close }) => Effect.promise(close)
  )

/**
 * Is `real`, unless it is built in a simulated process: then it uses the node of that machine. Each
 * bundle and each `entry` has its own copy of this package. `borrow` makes the service from the
 * parts of a node that belongs to another copy.
 */
export const or = <A, E, Parts>(
  valid: Result.Result<NodeOptions.Valid, Invalid>,
  real: Layer.Layer<A, E>,
  borrow: (parts: Parts, valid: NodeOptions.Valid) => Layer.Layer<never>
): Layer.Layer<A, E | Invalid> =>
  Layer.suspend((): Layer.Layer<A, E | Invalid> => {
    const simulated = current()
    if (simulated === undefined) return real
    const node = Effect.gen(function*() {
      if (simulated.version !== VERSION) return yield* otherRelease(simulated)
      const options = yield* Effect.fromResult(valid)
      if (simulated.copy === COPY) return simulated.embed(options)
      return borrow((yield* borrowed(simulated, options)).parts as Parts, options)
    })
    return within(simulated, Layer.unwrap(node) as Layer.Layer<A, Invalid>)
  })
