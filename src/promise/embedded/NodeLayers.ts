/** Makes the layer of a node from the options of an application without Effect. */
import { Clock, Effect, Layer, Result } from "effect"
import { Invalid } from "../../cache/CacheError.ts"
import * as MemoryNode from "../../cache/embedded/MemoryNode.ts"
import * as NodeOptions from "../../live/NodeOptions.ts"
import type { EntryPoint } from "../../live/options/OptionCheck.ts"
import { check } from "../../live/options/OptionCheck.ts"
import * as OptionTable from "../../live/options/OptionTable.ts"
import type * as Calls from "../Calls.ts"
import { orThrow } from "../Calls.ts"
import { logTo } from "../Opening.ts"
import type { MemoryOptions } from "../OpenOptions.ts"

/** Throws if the options of a node are wrong. */
export const validate = (given: unknown, entryPoint: EntryPoint): NodeOptions.Valid =>
  orThrow(
    Result.mapError(NodeOptions.validate(given, entryPoint), (message) => new Invalid({ message }))
  )

/** Looks `Date` up at each call, because a test may fake it after it has opened the cache. */
const currentDate = (): number => Date.now()

/** Gives a node in memory the time that its options name. */
export const memoryLayer = <R>(
  given: MemoryOptions,
  entryPoint: EntryPoint,
  layer: Layer.Layer<R>
): Layer.Layer<R, Calls.Failure> =>
  Result.match(check(OptionTable.memory, given, entryPoint), {
    onFailure: (message) => Layer.unwrap(Effect.fail(new Invalid({ message }))),
    onSuccess: ({ log, now = currentDate }) =>
      Layer.provideMerge(
        layer,
        Layer.merge(logTo(log), Layer.succeed(Clock.Clock, MemoryNode.clockOf(now)))
      )
  })
