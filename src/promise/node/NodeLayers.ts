/** Makes the layer of a node from the options of an application without Effect. */
import { Clock, Effect, Layer, Result } from "effect"
import { Invalid } from "../../cache/CacheError.js"
import * as MemoryNode from "../../cache/node/MemoryNode.js"
import * as NodeOptions from "../../live/NodeOptions.js"
import type { Entrance } from "../../live/options/OptionCheck.js"
import { check } from "../../live/options/OptionCheck.js"
import * as OptionTable from "../../live/options/OptionTable.js"
import type * as Calls from "../Calls.js"
import { orThrow } from "../Calls.js"
import { logTo } from "../Opening.js"
import type { MemoryOptions } from "../OpenOptions.js"

/** Throws if the options of a node are wrong. */
export const validate = (given: unknown, entrance: Entrance): NodeOptions.Valid =>
  orThrow(
    Result.mapError(NodeOptions.validate(given, entrance), (message) => new Invalid({ message }))
  )

/** Looks `Date` up at each call, because a test may fake it after it has opened the cache. */
const currentDate = (): number => Date.now()

/** Gives a node in memory the time that its options name. */
export const memoryLayer = <R>(
  given: MemoryOptions,
  entrance: Entrance,
  layer: Layer.Layer<R>
): Layer.Layer<R, Calls.Failure> =>
  Result.match(check(OptionTable.memory, given, entrance), {
    onFailure: (message) => Layer.unwrap(Effect.fail(new Invalid({ message }))),
    onSuccess: ({ log, now = currentDate }) =>
      Layer.provideMerge(
        layer,
        Layer.merge(logTo(log), Layer.succeed(Clock.Clock, MemoryNode.clockOf(now)))
      )
  })
