/**
 * Tells a long script when to give up, before its memory ends the process (kv/scripts/Trial.ts).
 * The measures include garbage, so that is collected before a script is stopped.
 */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import type { MemoryGuard } from "../../kv/scripts/Trial.ts"
import * as Measurements from "../Measurements.ts"
import * as SystemTime from "../SystemTime.ts"
import * as Heap from "./Heap.ts"

/** The fraction of the heap, and of the machine's memory, up to which a script may fill it. */
export const FULL = 0.7

/** On a node that is fuller already, a script may add `SPARE`, but not go beyond `OVERFULL`. */
const SPARE = 0.05
const OVERFULL = 0.9

/** A script may always take this part of the machine's free memory, so that it can delete keys. */
const OF_FREE = 1 / 4

/**
 * A script that has added more than these bytes, and more than half the heap's limit, is stopped
 * without a collection, which would stall the node for seconds. V8 allows such growth only if much
 * of the added memory is alive.
 */
const HOARDED_BYTES = 512 * 1024 * 1024

/**
 * Outside the heap, a script may add as much as the heap can hold, and at least this. The machine
 * may be shared, and buffers are collected late.
 */
export const LEAST_OUTSIDE_BYTES = 1024 * 1024 * 1024

/** If a script has left this fraction of the heap behind, it is collected before the next one. */
const LITTER = 0.2

export interface Usage {
  readonly heapBytes: number
  /** Buffers, in which most keys are stored. */
  readonly outsideBytes: number
  readonly processBytes: number
}

export interface Process {
  readonly heapLimitBytes: number
  readonly machineBytes: number
  readonly measure: () => Usage
  readonly collect: () => void
}

const ceilingOf = (beforeBytes: number, sizeBytes: number): number =>
  Math.min(OVERFULL * sizeBytes, Math.max(FULL * sizeBytes, beforeBytes + SPARE * sizeBytes))

/** Makes `Trials.guardMemory`. */
export const guards = (
  { collect, heapLimitBytes, machineBytes, measure }: Process
): () => MemoryGuard => {
  /** The heap in use when the last script began, and when it was last measured. */
  let [firstBytes, lastBytes] = [0, 0]
  return () => {
    if (Math.min(measure().heapBytes, lastBytes) - firstBytes > LITTER * heapLimitBytes) collect()
    const before = measure()
    firstBytes = before.heapBytes
    const ceiling: Usage = {
      heapBytes: ceilingOf(before.heapBytes, heapLimitBytes),
      outsideBytes: before.outsideBytes + Math.max(heapLimitBytes, LEAST_OUTSIDE_BYTES),
      processBytes: Math.max(
        ceilingOf(before.processBytes, machineBytes),
        before.processBytes + OF_FREE * (machineBytes - before.processBytes)
      )
    }
    const processMarginBytes = OF_FREE * (machineBytes - ceiling.processBytes)
    const fits = (bytes: number, marginBytes: number): boolean => {
      const { heapBytes, outsideBytes, processBytes } = measure()
      lastBytes = heapBytes
      return heapBytes + bytes < ceiling.heapBytes + marginBytes &&
        processBytes + bytes < ceiling.processBytes + Math.min(marginBytes, processMarginBytes) &&
        outsideBytes < ceiling.outsideBytes + marginBytes
    }
    // Without a margin for new garbage, a script near its ceiling would collect at every step.
    let marginBytes = 0
    return (bytes) => {
      if (fits(bytes, marginBytes)) return true
      if (lastBytes - firstBytes > Math.max(HOARDED_BYTES, heapLimitBytes / 2)) return false
      collect()
      marginBytes = SPARE * heapLimitBytes
      return fits(bytes, 0)
    }
  }
}

/** Asking the system for the size of the process takes a twentieth of a script's step. */
const RESIDENT_MILLIS = 10

let resident = { bytes: 0, untilMillis: 0 }

export const measure = (): Usage => {
  const { externalBytes: outsideBytes, usedBytes: heapBytes } = Heap.statistics()
  const now = SystemTime.monotonicMillis()
  if (now >= resident.untilMillis) {
    resident = { bytes: Measurements.processBytes(), untilMillis: now + RESIDENT_MILLIS }
  }
  return { heapBytes, outsideBytes, processBytes: resident.bytes }
}

type Gc = (options?: { readonly type: "minor" }) => void

let gc: Gc | undefined

/** Collects garbage at once. That is quick if little is alive. */
export const collect = (): void => {
  try {
    gc ??= globalThis.gc as Gc | undefined ?? exposedGc()
  } catch {
    // Other runtimes lack V8's flags. There a script may be stopped too early.
    gc = () => {}
  }
  gc()
  // Buffers are freed by another thread, which the next collection waits for.
  gc({ type: "minor" })
  resident.untilMillis = 0
}

const exposedGc = (): Gc => {
  setFlagsFromString("--expose-gc")
  const exposed = runInNewContext("gc") as Gc
  setFlagsFromString("--no-expose-gc")
  return exposed
}
