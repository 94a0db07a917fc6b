/**
 * Makes a `Disk` layer from the operations of a simulated disk. `appendAndSync` calls `append` and
 * then `sync`, so that each can fail on its own, and a crash can happen between them.
 */
import { Cause, Effect, Exit, Layer, Option, Runtime } from "effect"
import type { DiskError } from "../../service/Disk.js"
import { Disk } from "../../service/Disk.js"

export const make = (
  operations: Omit<Disk["Type"], "appendAndSync" | "appendWithoutSync">
): Layer.Layer<Disk> =>
  Layer.effect(
    Disk,
    Effect.map(Effect.runtime<never>(), (runtime) => {
      const run = (
        effect: Effect.Effect<void, DiskError>,
        done: (failure?: DiskError) => void
      ): void =>
        void Runtime.runCallback(runtime)(effect, {
          onExit: Exit.match({
            onFailure: (cause) => done(Option.getOrThrow(Cause.failureOption(cause))),
            onSuccess: () => done()
          })
        })
      const { append, sync } = operations
      return {
        ...operations,
        appendAndSync: (file, bytes, done) =>
          run(Effect.zipRight(append(file, bytes), sync(file)), done),
        appendWithoutSync: (file, bytes, done) => run(append(file, bytes), done)
      }
    })
  )
