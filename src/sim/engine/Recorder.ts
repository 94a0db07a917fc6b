/**
 * Records a run. Always computes a rolling hash of everything that happens, by which two runs can
 * be compared. Keeps the events themselves only for a requested range.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Checkpoint } from "../report/Report.ts"
import type { TraceEvent } from "./Trace.ts"

/** Number of events between two checkpoints. A checkpoint stores the hash of all events so far. */
export const CHECKPOINT_EVENTS = 1_024

/**
 * The events to keep. They are numbered from 0, in the order in which they happen. `to` is
 * exclusive.
 */
export interface Range {
  readonly from: number
  readonly to: number
}

type WithoutBase<Event> = Event extends unknown ? Omit<Event, "number" | "atMicros"> : never

export type EventDetails = WithoutBase<TraceEvent>

export class Recorder {
  readonly #range: Range | undefined
  readonly #trace: Array<TraceEvent> = []
  readonly #checkpoints: Array<Checkpoint> = []
  #low = 0x811c9dc5
  #high = 0x9dc5811c
  #events = 0

  constructor(range: Range | undefined) {
    this.#range = range
  }

  get events(): number {
    return this.#events
  }

  get trace(): ReadonlyArray<TraceEvent> {
    return this.#trace
  }

  get checkpoints(): ReadonlyArray<Checkpoint> {
    return this.#checkpoints
  }

  /** The hash of everything that has happened so far, as 16 hex digits. */
  get hash(): string {
    return hex(this.#high) + hex(this.#low)
  }

  /** Call this before each event. */
  begin(atMicros: number, owner: number): void {
    this.mix(Math.floor(atMicros / 0x1_0000_0000))
    this.mix(atMicros)
    this.mix(owner)
  }

  /** Call this after each event. */
  end(): void {
    this.#events += 1
    if (this.#events % CHECKPOINT_EVENTS === 0) {
      this.#checkpoints.push({ event: this.#events, hash: this.hash })
    }
  }

  /** Adds a word to the hash: two 32-bit FNV-1a hashes with different multipliers, side by side. */
  mix(word: number): void {
    this.#low = Math.imul(this.#low ^ word, 0x01000193)
    this.#low ^= this.#low >>> 15
    this.#high = Math.imul(this.#high ^ word, 0x85ebca6b)
    this.#high ^= this.#high >>> 13
  }

  mixBytes(bytes: Uint8Array): void {
    this.mix(bytes.length)
    let word = 0
    for (let at = 0; at < bytes.length; at++) {
      word = (word << 8) | bytes[at]!
      if ((at & 3) === 3) this.mix(word)
    }
    this.mix(word)
  }

  /** Adds plain data to the hash. The order of an object's fields does not matter. */
  mixValue(value: unknown): void {
    if (ArrayBuffer.isView(value)) return this.mixBytes(value as Uint8Array)
    if (typeof value !== "object" || value === null) {
      return this.mixBytes(Latin1.encode(String(value)))
    }
    const fields = value as Readonly<Record<string, unknown>>
    for (const name of Object.keys(fields).sort()) {
      if (fields[name] === undefined) continue
      this.mixValue(name)
      this.mixValue(fields[name])
    }
  }

  /**
   * Whether `add` keeps the events that happen now. If not, callers need not build texts for them.
   */
  get isRecording(): boolean {
    const range = this.#range
    return range !== undefined && this.#events >= range.from && this.#events < range.to
  }

  add(atMicros: number, details: EventDetails): void {
    if (!this.isRecording) return
    this.#trace.push({ ...details, number: this.#trace.length + 1, atMicros } as TraceEvent)
  }
}

const hex = (word: number): string => (word >>> 0).toString(16).padStart(8, "0")
