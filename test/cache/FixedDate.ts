import { Clock, Layer } from "effect"
import * as MemoryNode from "../../src/cache/embedded/MemoryNode.ts"
import * as RaftCache from "../../src/cache/RaftCache.ts"

/** A cache in memory with real timers, whose TTLs pass only when a test changes `date`. */
export const layerFixedDate = (date = { millis: 1_000 }) =>
  Layer.provide(
    RaftCache.layerMemory,
    Layer.succeed(Clock.Clock, MemoryNode.clockOf(() => date.millis))
  )
