/**
 * What the timeline of the trace page shows: a range of time, and the event at the cursor. The user
 * changes both.
 */
import type { Colours } from "./Colours.ts"
import * as Layout from "./Layout.ts"
import type { Indexes, Run } from "./Run.ts"
import * as Spans from "./Spans.ts"

const RANGE_MIN_MICROS = 50
/** Free space on each side of the run, as a share of the visible time. */
const FREE_SHARE = 0.02
/**
 * The cursor keeps this distance from the edges of the timeline, as a share of the visible time.
 */
const EDGE_SHARE = 0.08
/** How many events on each side of the cursor `showNeighbours` brings into view. */
const NEIGHBOURS = 20
/** Maximum horizontal distance between an event and a click that selects it. */
const HIT_PIXELS = 8

export class View {
  readonly run: Run
  colours: Colours
  layout: Layout.Layout
  /** The index of the selected event. 0 if the run has no events. */
  cursor: number
  /** The events that match the filter. Undefined without a filter. */
  matches: Indexes | undefined
  fromMicros = 0
  toMicros = 0

  constructor(run: Run, colours: Colours) {
    this.run = run
    this.colours = colours
    this.layout = Layout.make(run, 0, 0)
    this.cursor = run.violationIndex ?? Math.max(0, run.events.length - 1)
    this.showAll()
  }

  get rangeMicros(): number {
    return this.toMicros - this.fromMicros
  }

  get microsPerPixel(): number {
    return this.rangeMicros / (this.layout.width - Layout.NAMES_WIDTH)
  }

  xOf(micros: number): number {
    return Layout.NAMES_WIDTH + (micros - this.fromMicros) / this.microsPerPixel
  }

  microsOf(x: number): number {
    return this.fromMicros + (x - Layout.NAMES_WIDTH) * this.microsPerPixel
  }

  /** Shows this range of time, or the nearest range that does not go beyond the run. */
  show(fromMicros: number, toMicros: number): void {
    const { endMicros, startMicros } = this.run
    const widest = (endMicros - startMicros) * (1 + 2 * FREE_SHARE)
    const range = Math.min(Math.max(toMicros - fromMicros, RANGE_MIN_MICROS), widest)
    const first = startMicros - range * FREE_SHARE
    const last = Math.max(first, endMicros + range * FREE_SHARE - range)
    this.fromMicros = Math.min(last, Math.max(first, (fromMicros + toMicros - range) / 2))
    this.toMicros = this.fromMicros + range
  }

  showAll(): void {
    const { endMicros, startMicros } = this.run
    const lengthMicros = endMicros - startMicros
    this.show(startMicros - lengthMicros, endMicros + lengthMicros)
  }

  showAround(micros: number): void {
    this.show(micros - this.rangeMicros / 2, micros + this.rangeMicros / 2)
  }

  showNeighbours(): void {
    const { events } = this.run
    const first = events[Math.max(0, this.cursor - NEIGHBOURS)]!.atMicros
    const last = events[Math.min(events.length - 1, this.cursor + NEIGHBOURS)]!.atMicros
    const free = (last - first) * 0.1
    this.show(first - free, last + free)
  }

  /** Scrolls by a share of the visible time, to earlier events if `share` is negative. */
  scroll(share: number): void {
    this.show(this.fromMicros + share * this.rangeMicros, this.toMicros + share * this.rangeMicros)
  }

  /**
   * Multiplies the length of the visible range by `factor`. The time `fixedMicros` keeps its place
   * on the screen.
   */
  zoom(factor: number, fixedMicros: number): void {
    this.show(
      fixedMicros - (fixedMicros - this.fromMicros) * factor,
      fixedMicros + (this.toMicros - fixedMicros) * factor
    )
  }

  /** Scrolls as little as it takes to show the cursor, or centres it if it is far away. */
  revealCursor(): void {
    const at = this.run.events[this.cursor]!.atMicros
    const range = this.rangeMicros
    const edge = range * EDGE_SHARE
    const first = this.fromMicros + edge
    const last = this.toMicros - edge
    if (at >= first && at <= last) return
    if (at < first && at >= first - range) this.scroll((at - first) / range)
    else if (at > last && at <= last + range) this.scroll((at - last) / range)
    else this.showAround(at)
  }

  /** The index of the event that is nearest to a point of the canvas, if it is near enough. */
  eventAt(x: number, y: number): number | undefined {
    const { layout, run: { events }, run } = this
    const micros = this.microsOf(x)
    const reachMicros = HIT_PIXELS * this.microsPerPixel
    let nearest: number | undefined
    let nearestPixels = 2 * HIT_PIXELS
    const first = Spans.firstIndex(
      events.length,
      (at) => events[at]!.atMicros >= micros - reachMicros
    )
    for (let at = first; at < events.length; at++) {
      const event = events[at]!
      if (event.atMicros > micros + reachMicros) break
      const down = Math.abs(Layout.yOf(layout, run, event) - y) - Layout.STATUS_HEIGHT
      const pixels = Math.hypot(this.xOf(event.atMicros) - x, Math.max(0, down))
      if (pixels >= nearestPixels) continue
      nearest = at
      nearestPixels = pixels
    }
    return nearest
  }
}
