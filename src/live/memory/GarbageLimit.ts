/** Makes V8 collect garbage earlier, so that a node needs less memory. */
import { Effect } from "effect"
import { setFlagsFromString } from "node:v8"

/** How much the heap may grow between two collections, in percent. V8's default is 300. */
const HEAP_GROWTH_PERCENT = 100

/**
 * Lowers the limit of heap growth for the whole process, which should run a node and nothing else.
 * With a heap of up to twice the live data, garbage collection takes a few percent of the time.
 * V8's own setting allows four times the live data, which would take a larger machine.
 */
export const collectEarly: Effect.Effect<void> = Effect.sync(() =>
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT}`)
)
