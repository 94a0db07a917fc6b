/**
 * Counts the work of one run, in bytes as commands/CommandCost.ts does. Memory counts as work when
 * it is allocated and is never given back. Nothing that is counted depends on the engine, so all
 * replicas reach a count at the same instruction.
 */
import type { Steps } from "../../base/Steps.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import { Exhausted } from "./Errors.ts"

/** The work of one instruction, and of anything else that takes some tens of nanoseconds. */
export const INSTRUCTION_WORK = 4

/** The work of allocating one byte. */
const ALLOCATION_WORK = 4

/** The longest string, and the longest reply. It is below V8's longest string. */
export const ALLOCATION_LIMIT_BYTES = 256 * 1024 * 1024

/** An allocation that cannot wait for the end of the step has at least 2 to this power bytes. */
const LARGE_BITS = 20

export class Meter {
  readonly limit: number
  spent = 0
  /** Work that `limit` ignores, because the count that it applies to is fixed (`adjust`). */
  adjustment = 0
  /** The value of `spent` at which the current step ends. */
  pauseAt = STEP_BYTES
  /** Asked before a large allocation. If it says no, the run ends. */
  hasRoom: (bytes: number) => boolean = always

  constructor(limit: number) {
    this.limit = limit
  }

  get total(): number {
    return this.spent + this.adjustment
  }

  /** Counts work, if possible before it is done. Examining one byte is a work of 1. */
  charge(work: number): void {
    this.spent += work
    if (this.spent > this.limit) throw new Exhausted()
  }

  /** Corrects what `charge` was told, upwards or downwards. It never ends the run. */
  adjust(work: number): void {
    this.adjustment += work
    this.pauseAt -= work
  }

  /**
   * Counts memory, before it is allocated. Tables count their own. `before` is the length of the
   * string that these bytes are added to.
   */
  allocate(bytes: number, before = 0): void {
    this.charge(bytes * ALLOCATION_WORK)
    if (before + bytes > ALLOCATION_LIMIT_BYTES) throw new Exhausted()
    if ((before + bytes) >> LARGE_BITS !== before >> LARGE_BITS) this.reserve(before + bytes)
  }

  /** Makes sure that there is room for memory that is not counted, or is counted later. */
  reserve(bytes: number): void {
    if (bytes >= 1 << LARGE_BITS && !this.hasRoom(bytes)) throw new Exhausted()
  }

  /** Whether the step is over. A long loop of a library says `if (meter.isDue) yield`. */
  get isDue(): boolean {
    return this.spent >= this.pauseAt
  }

  /** Ends the step. A library function only yields. */
  *pause(): Steps {
    yield
    this.pauseAt = this.spent + STEP_BYTES
  }
}

const always = (): boolean => true
