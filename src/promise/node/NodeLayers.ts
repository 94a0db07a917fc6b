/** Makes the layer of a node from the options of an application without Effect. */
import { Either, Layer } from "effect"
import { Invalid } from "../../cache/CacheError.js"
import * as MemoryNode from "../../cache/node/MemoryNode.js"
import * as NodeOptions from "../../live/NodeOptions.js"
import { check } from "../../live/options/OptionCheck.js"
import type { Entrance } from "../../live/options/OptionCheck.js"
import * as OptionTable from "../../live/options/OptionTable.js"
import type * as Calls from "../Calls.js"
import { defaultLog, logTo } from "../Opening.js"
import type { MemoryOptions } from "../OpenOptions.js"

/** Checks the options of a node, and passes its warnings and its log to the option `log`. */
export const nodeLayer = <R>(
  given: unknown,
  entrance: Entrance,
  layerOf: (valid: NodeOptions.Valid) => Layer.Layer<R, Calls.Failure>
): Layer.Layer<R, Calls.Failure> =>
  Either.match(NodeOptions.validate(given, entrance), {
    onLeft: (message) => Layer.fail(new Invalid({ message })),
    onRight: (valid) =>
      layerOf(valid).pipe(
        Layer.provide(Layer.effectDiscard(NodeOptions.logWarnings(valid))),
        Layer.provideMerge(logTo(valid.options.log))
      )
  })

/** Looks `Date` up at each call, because a test may fake it after it has opened the cache. */
const currentDate = (): number => Date.now()

/** Gives a node in memory the time that its options name. */
export const memoryLayer = <R>(
  given: MemoryOptions,
  entrance: Entrance,
  layer: Layer.Layer<R>
): Layer.Layer<R> => {
  const { options, warnings } = check(OptionTable.memory, given, entrance)
  for (const warning of Either.isLeft(options) ? [options.left] : warnings) {
    defaultLog()("warn", warning)
  }
  const now = Either.getOrUndefined(options)?.now ?? currentDate
  return Layer.provideMerge(layer, Layer.merge(logTo(), Layer.setClock(MemoryNode.clockOf(now))))
}
