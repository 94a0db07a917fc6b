/**
 * Tells a long script when to give up, before its memory ends the process (kv/scripts/Trial.ts).
 * The measures include garbage. V8 collects that before the heap is as full as `FULL`, unless well
 * over a third of it is alive.
 */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import type { MemoryGuard } from "../../kv/scripts/Trial.js"
import * as SystemTime from "../SystemTime.js"
import * as Heap from "./Heap.js"

/** The fraction of the heap, and of the machine's memory, up to which a script may fill it. */
export const FULL = 0.7

/** On a node that is fuller already, a script may add `SPARE`, but not go beyond `OVERFULL`. */
const SPARE = 0.05
const OVERFULL = 0.9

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
    return (bytes) => {
      const { heapBytes, outsideBytes, processBytes } = measure()
      lastBytes = heapBytes
      return heapBytes + bytes < ceilingOf(before.heapBytes, heapLimitBytes) &&
        processBytes + bytes < ceilingOf(before.processBytes, machineBytes) &&
        outsideBytes - before.outsideBytes < Math.max(heapLimitBytes, LEAST_OUTSIDE_BYTES)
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
    resident = { bytes: process.memoryUsage.rss(), untilMillis: now + RESIDENT_MILLIS }
  }
  return { heapBytes, outsideBytes, processBytes: resident.bytes }
}

let gc: (() => void) | undefined

/** Collects garbage at once. That is quick if little is alive. */
export const collect = (): void => {
  try {
    gc ??= globalThis.gc ?? exposedGc()
  } catch {
    // Other runtimes lack V8's flags. There the next script may be stopped too early.
    gc = () => {}
  }
  gc()
}

const exposedGc = (): () => void => {
  setFlagsFromString("--expose-gc")
  const exposed = runInNewContext("gc") as () => void
  setFlagsFromString("--no-expose-gc")
  return exposed
}
