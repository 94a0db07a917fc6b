/**
 * Makes a `Disk` layer from the operations of a simulated disk. `appendAndSync` calls `append` and
 * then `sync`, so that each can fail on its own, and a crash can happen between them.
 */
import { Cause, Effect, Exit, Layer, Option } from "effect"
import type { DiskError } from "../../service/Disk.ts"
import { Disk } from "../../service/Disk.ts"

export const make = (
  operations: Omit<Disk["Service"], "appendAndSync" | "appendWithoutSync">
): Layer.Layer<Disk> =>
  Layer.effect(
    Disk,
    Effect.map(Effect.context<never>(), (context) => {
      const run = (
        effect: Effect.Effect<void, DiskError>,
        done: (failure?: DiskError) => void
      ): void =>
        void Effect.runCallbackWith(context)(effect, {
          onExit: Exit.match({
            onFailure: (cause) => done(Option.getOrThrow(Cause.findErrorOption(cause))),
            onSuccess: () => done()
          })
        })
      const { append, sync } = operations
      return {
        ...operations,
        appendAndSync: (file, bytes, done) =>
          run(Effect.andThen(append(file, bytes), sync(file)), done),
        appendWithoutSync: (file, bytes, done) => run(append(file, bytes), done)
      }
    })
  )
