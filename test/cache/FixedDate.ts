import { Clock, Layer } from "effect"
import * as MemoryNode from "../../src/cache/node/MemoryNode.js"
import * as RaftCache from "../../src/cache/RaftCache.js"

/** A cache in memory with real timers, whose TTLs pass only when a test changes `date`. */
export const layerFixedDate = (date = { millis: 1_000 }) =>
  Layer.provide(
    RaftCache.layerMemory,
    Layer.succeed(Clock.Clock, MemoryNode.clockOf(() => date.millis))
  )
