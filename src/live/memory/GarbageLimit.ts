/** Makes V8 collect garbage earlier, so that a node needs less memory. */
import { Effect } from "effect"
import { setFlagsFromString } from "node:v8"
import * as Heap from "./Heap.ts"

/** How much the heap may grow between two full collections, in percent. */
const GROWTH_PERCENT = 100
const DEFAULT_GROWTH_PERCENT = 300

/**
 * V8 counts new buffers as growth of the heap. If a heap of this size could only double, buffers
 * that a quick collection of the young generation would free would cause a full one first.
 */
const SMALL_HEAP_BYTES = 36 * 1024 * 1024

/** A smaller machine has no room for more garbage. */
const ROOMY_MACHINE_BYTES = 1024 * 1024 * 1024

const POLL_MILLIS = 1_000

/**
 * Lowers the limit of heap growth for the whole process, which should run a node and nothing else.
 * With a heap of up to twice the live data, garbage collection takes a few percent of the time.
 * V8's own setting allows four times the live data, which would take a larger machine.
 */
export const collectEarly = (machineBytes: number): Effect.Effect<never> =>
  Effect.gen(function*() {
    const hasRoom = machineBytes >= ROOMY_MACHINE_BYTES
    for (let inForce = 0;; yield* Effect.sleep(POLL_MILLIS)) {
      const mayGrow = hasRoom && Heap.oldBytes() < SMALL_HEAP_BYTES
      const percent = mayGrow ? DEFAULT_GROWTH_PERCENT : GROWTH_PERCENT
      if (percent !== inForce) setFlagsFromString(`--heap-growing-percent=${percent}`)
      inForce = percent
    }
  })
