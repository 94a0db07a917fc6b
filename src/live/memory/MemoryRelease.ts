/**
 * Frees memory after many keys were deleted. A node that receives few further writes would keep the
 * memory for a long time: V8 frees buffers only in a garbage collection, which an idle process
 * rarely needs.
 */
import { Effect, Layer } from "effect"
import { Buffer } from "node:buffer"
import { LocalStore } from "../../access/replica/LocalStore.ts"
import { Node } from "../../node/Node.ts"

export const POLL_MILLIS = 1_000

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

/** Runs `collect` after each large drop (kv/store/Drops.ts). */
export const make = (
  collect: Effect.Effect<void>
): Effect.Effect<never, never, Node | LocalStore> =>
  Effect.gen(function*() {
    const node = yield* Node
    const { drops } = yield* LocalStore
    for (let collected = 0;; yield* Effect.sleep(POLL_MILLIS)) {
      // Until a snapshot is complete, it or the previous one may keep the deleted keys in memory.
      if (drops.largeCount === collected || node.state().snapshots.taking !== undefined) continue
      collected = drops.largeCount
      yield* collect
    }
  })

export const layer: Layer.Layer<never, never, Node | LocalStore> = Layer.effectDiscard(
  Effect.forkScoped(make(provokeCollection))
)
