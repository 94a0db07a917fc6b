/**
 * Searches a string for a pattern, by backtracking. Its whole state is the position at which each
 * item begins, so it needs no recursion and can pause anywhere. Some patterns take exponential
 * time, as in C: the limit of work ends them.
 */
import { libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Task } from "../Native.ts"
import type { ByteSet, Capture, Item, Pattern } from "./Pattern.ts"
import { has } from "./Pattern.ts"
import { CHUNK_BYTES } from "./TextBuilder.ts"

/** In place of a position. */
const FAILED = -1

export class Matcher {
  readonly #subject: string
  readonly #pattern: Pattern
  readonly #meter: Meter
  /** Item `i` matches the bytes from `#borders[i]` up to `#borders[i + 1]`. */
  readonly #borders: Array<number> = [0]

  constructor(subject: string, pattern: Pattern, meter: Meter) {
    this.#subject = subject
    this.#pattern = pattern
    this.#meter = meter
  }

  /** The range of the last match, counted from 0 and without its end. */
  get start(): number {
    return this.#borders[0]!
  }

  get end(): number {
    return this.#borders[this.#pattern.items.length]!
  }

  /** Where the search for a further match begins. */
  get resumption(): number {
    return Math.max(this.end, this.start + 1)
  }

  get text(): string {
    return this.#subject.slice(this.start, this.end)
  }

  /** A capture, counted from 0. In a pattern without any, the whole match is the first. */
  capture(index: number): string | number {
    const capture = this.#pattern.captures[index]
    if (capture === undefined && index > 0) throw libraryError("invalid capture index")
    if (capture?.isPosition === true) return this.#borders[capture.from]! + 1
    const text = capture === undefined ? this.text : this.#textOf(capture)
    this.#meter.allocate(text.length)
    return text
  }

  captures(atLeast: 0 | 1): Array<string | number> {
    const captures: Array<string | number> = []
    const count = Math.max(atLeast, this.#pattern.captures.length)
    while (captures.length < count) captures.push(this.capture(captures.length))
    return captures
  }

  /** Finds the first match that begins at `from` or later. */
  *search(from: number): Task<boolean> {
    const { isAnchored, items } = this.#pattern
    const borders = this.#borders
    const meter = this.#meter
    for (let start = from; start <= this.#subject.length; start++) {
      borders[0] = start
      for (let index = 0, isRetry = false; index >= 0; index += isRetry ? -1 : 1) {
        meter.charge(INSTRUCTION_WORK)
        if (meter.isDue) yield
        const item = items[index]
        if (item === undefined) return true
        const at = borders[index]!
        const found: number | Task<number> = isRetry
          ? this.#nextEnd(item, at, borders[index + 1]!)
          : this.#firstEnd(item, at)
        const end: number = typeof found === "number" ? found : yield* found
        borders[index + 1] = end
        isRetry = end === FAILED
      }
      if (isAnchored) break
    }
    return false
  }

  /** The end of the preferred match of an item that begins at `at`. */
  #firstEnd(item: Item, at: number): number | Task<number> {
    const subject = this.#subject
    switch (item.kind) {
      case "most": {
        const end = this.#span(item.set, at, Math.min(item.max, CHUNK_BYTES))
        if (end - at === CHUNK_BYTES) return this.#longSpan(item.set, end)
        return end - at < item.min ? FAILED : end
      }
      case "fewest":
        return at
      case "frontier": {
        // Zero bytes stand before and after the subject.
        const isIn = (position: number): boolean => has(item.set, subject.charCodeAt(position) | 0)
        return !isIn(at - 1) && isIn(at) ? at : FAILED
      }
      case "balanced":
        return subject.charCodeAt(at) === item.open ? this.#balanced(item, at + 1) : FAILED
      case "same": {
        if (item.capture.isPosition) return FAILED
        const text = this.#textOf(item.capture)
        this.#meter.charge(INSTRUCTION_WORK + (text.length >> 2))
        return subject.slice(at, at + text.length) === text ? at + text.length : FAILED
      }
      case "end":
        return at === subject.length ? at : FAILED
      case "mistake":
        throw libraryError(item.message)
    }
  }

  /** The end to try after the rest of the pattern did not match at `end`. */
  #nextEnd(item: Item, at: number, end: number): number {
    if (item.kind === "most") return end - at > item.min ? end - 1 : FAILED
    return item.kind === "fewest" && this.#span(item.set, end, 1) > end ? end + 1 : FAILED
  }

  /** The position after at most `max` bytes of the set. */
  #span(set: ByteSet, from: number, max: number): number {
    const subject = this.#subject
    const limit = Math.min(from + max, subject.length)
    let at = from
    while (at < limit && has(set, subject.charCodeAt(at))) at++
    this.#meter.charge(at - from)
    return at
  }

  *#longSpan(set: ByteSet, from: number): Task<number> {
    for (let at = from;; at += CHUNK_BYTES) {
      if (this.#meter.isDue) yield
      const end = this.#span(set, at, CHUNK_BYTES)
      if (end < at + CHUNK_BYTES) return end
    }
  }

  *#balanced({ close, open }: Item & { kind: "balanced" }, from: number): Task<number> {
    this.#meter.charge(4 * INSTRUCTION_WORK)
    for (let at = from, depth = 1; at < this.#subject.length; at++) {
      const byte = this.#subject.charCodeAt(at)
      if (byte === close) depth--
      else if (byte === open) depth++
      if (depth === 0) return at + 1
      this.#meter.charge(2)
      if (this.#meter.isDue) yield
    }
    return FAILED
  }

  #textOf({ from, to }: Capture): string {
    if (to === undefined) throw libraryError("unfinished capture")
    return this.#subject.slice(this.#borders[from], this.#borders[to])
  }
}
