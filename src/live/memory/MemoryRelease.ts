/**
 * Frees memory after many keys were deleted. A node that receives few further writes would keep the
 * memory for a long time: V8 frees buffers only in a garbage collection, which an idle process
 * rarely needs. And until the next snapshot, a restart would load the deleted keys again.
 */
import { Effect, Layer } from "effect"
import { Buffer } from "node:buffer"
import { Cache } from "../../access/Cache.js"
import { Node } from "../../node/Node.js"

export const POLL_MILLIS = 1_000

/** Minimum drop in the store's memory usage that causes a snapshot. */
export const FREED_MIN_BYTES = 64 << 20

/** Size of the buffer that provokes a garbage collection: twice V8's threshold. */
const PRESSURE_BYTES = 128 << 20

/**
 * Makes V8 start a full garbage collection, by allocating a large buffer. The buffer is not
 * even filled with zeros, so it takes no time and no physical memory. Unlike `gc()`, this needs no
 * flag of Node.js, and the collection is incremental.
 */
const provokeCollection: Effect.Effect<void> = Effect.ignore(
  Effect.try(() => Buffer.allocUnsafeSlow(PRESSURE_BYTES))
)

/**
 * Whenever the store has shrunk to half of its peak size, takes a snapshot to compact the Raft
 * log, and then runs `collect`. This threshold limits the cost: the snapshot writes no more data
 * than was deleted.
 */
export const make = (collect: Effect.Effect<void>): Effect.Effect<never, never, Node | Cache> =>
  Effect.gen(function*() {
    const node = yield* Node
    const store = yield* Cache
    const snapshot = Effect.async<void>((resume) => node.snapshot(() => resume(Effect.void)))
    let peakBytes = 0
    for (;;) {
      const { usedBytes } = store
      peakBytes = Math.max(peakBytes, usedBytes)
      if (!store.isChanging && peakBytes - usedBytes >= Math.max(usedBytes, FREED_MIN_BYTES)) {
        peakBytes = usedBytes
        yield* snapshot
        yield* collect
      }
      yield* Effect.sleep(POLL_MILLIS)
    }
  })

export const layer: Layer.Layer<never, never, Node | Cache> = Layer.scopedDiscard(
  Effect.forkScoped(make(provokeCollection))
)
