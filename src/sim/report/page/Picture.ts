/**
 * Draws the timeline of the trace page: the overview, the time axis, everything in view, and the
 * cursor.
 */
import * as Arrows from "./Arrows.ts"
import * as Descriptions from "./Descriptions.ts"
import * as Lanes from "./Lanes.ts"
import * as Layout from "./Layout.ts"
import type { Pen } from "./Pen.ts"
import * as Pens from "./Pen.ts"
import * as Run from "./Run.ts"
import * as Spans from "./Spans.ts"
import type { View } from "./View.ts"

const OVERVIEW_COLUMN_WIDTH = 3
const TICK_WIDTH_MIN = 110
/** Labels of the time axis are omitted within this many pixels of the cursor or the violation. */
const FLAG_WIDTH = 70
/**
 * Maximum number of events in view that are drawn as dots. With more, only those that match the
 * filter are drawn.
 */
const DOTS_MAX = 1_500

const drawOverview = (pen: Pen, view: View): void => {
  const { colours, layout, run } = view
  const width = layout.width - Layout.NAMES_WIDTH
  const pixelsPerMicro = width / (run.endMicros - run.startMicros)
  const xOf = (micros: number) => Layout.NAMES_WIDTH + (micros - run.startMicros) * pixelsPerMicro
  Pens.write(pen, "whole run", 12, Layout.OVERVIEW_HEIGHT / 2 + 3, colours.dim)

  const columns = Math.floor(width / OVERVIEW_COLUMN_WIDTH)
  const counts = new Uint32Array(columns)
  for (const { atMicros } of run.events) {
    const column = Math.floor((xOf(atMicros) - Layout.NAMES_WIDTH) / OVERVIEW_COLUMN_WIDTH)
    counts[Math.min(columns - 1, column)]! += 1
  }
  const most = counts.reduce((one, other) => Math.max(one, other), 1)
  pen.fillStyle = colours.overview
  for (const [column, count] of counts.entries()) {
    if (count === 0) continue
    const height = 3 + Math.sqrt(count / most) * (Layout.OVERVIEW_HEIGHT - 14)
    const x = Layout.NAMES_WIDTH + column * OVERVIEW_COLUMN_WIDTH
    pen.fillRect(x, Layout.OVERVIEW_HEIGHT - 4 - height, OVERVIEW_COLUMN_WIDTH - 1, height)
  }
  pen.fillStyle = colours.fault
  for (const { endMicros, startMicros } of run.faults.items) {
    const x = xOf(startMicros)
    pen.fillRect(x, 4, Math.max(1.5, xOf(endMicros) - x), 3)
  }

  const left = xOf(Math.max(view.fromMicros, run.startMicros))
  const right = Math.max(left + 3, xOf(Math.min(view.toMicros, run.endMicros)))
  pen.fillStyle = colours.window
  pen.fillRect(left, 2, right - left, Layout.OVERVIEW_HEIGHT - 5)
  pen.strokeStyle = colours.ink
  pen.lineWidth = 1
  pen.strokeRect(left + 0.5, 2.5, right - left - 1, Layout.OVERVIEW_HEIGHT - 6)
}

/** The time between two ticks of the axis: 1, 2 or 5 times a power of ten microseconds. */
const tickMicros = (view: View): number => {
  const least = Math.max(1, TICK_WIDTH_MIN * view.microsPerPixel)
  const power = 10 ** Math.floor(Math.log10(least))
  return power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10)
}

const drawAxis = (pen: Pen, view: View): void => {
  const bottom = Layout.OVERVIEW_HEIGHT + Layout.AXIS_HEIGHT
  const step = tickMicros(view)
  const digits = Math.min(6, Math.max(0, 6 - Math.floor(Math.log10(step))))
  pen.strokeStyle = view.colours.rule
  pen.lineWidth = 1
  pen.textAlign = "center"
  const flags = [view.cursor, view.run.violationIndex ?? view.cursor].flatMap((index) => {
    const event = view.run.events[index]
    return event === undefined ? [] : view.xOf(event.atMicros)
  })
  for (let at = Math.ceil(view.fromMicros / step) * step; at <= view.toMicros; at += step) {
    const x = Math.round(view.xOf(at)) + 0.5
    Pens.line(pen, x, bottom - 5, x, view.layout.height)
    if (x <= Layout.NAMES_WIDTH + 20 || flags.some((flag) => Math.abs(flag - x) < FLAG_WIDTH)) {
      continue
    }
    Pens.write(pen, `${(at / 1e6).toFixed(digits)} s`, x, bottom - 9, view.colours.dim)
  }
  pen.textAlign = "left"
}

/**
 * Draws a dot for each line of log output, each moment at which the simulator let a node do some
 * work, and each event that matches the filter.
 */
const drawDots = (pen: Pen, view: View): void => {
  const { colours, layout, matches = [], run: { events }, run } = view
  const first = Spans.firstIndex(events.length, (at) => events[at]!.atMicros >= view.fromMicros)
  const after = Spans.firstIndex(events.length, (at) => events[at]!.atMicros > view.toMicros)
  const draw = (index: number, radius: number): void => {
    const event = events[index]!
    Pens.dot(pen, view.xOf(event.atMicros), Layout.yOf(layout, run, event), radius)
  }
  pen.fillStyle = colours.ink
  for (let at = first; at < after && after - first <= DOTS_MAX; at++) {
    const { _tag } = events[at]!
    if (_tag === "Log" || _tag === "Ran") draw(at, _tag === "Log" ? 2.5 : 1.5)
  }
  pen.fillStyle = colours.cursor
  const firstMatch = Spans.firstIndex(matches.length, (at) => matches[at]! >= first)
  const afterMatch = Spans.firstIndex(matches.length, (at) => matches[at]! >= after)
  for (const index of matches.slice(firstMatch, afterMatch)) draw(index, 2.5)
}

/** Draws a vertical line through all lanes, with a text on the time axis. */
const drawFlag = (
  pen: Pen,
  view: View,
  atMicros: number,
  text: string,
  colours: { readonly ground: string; readonly text: string }
): void => {
  const x = Math.round(view.xOf(atMicros)) + 0.5
  pen.font = Pens.BOLD_FONT
  const width = pen.measureText(text).width + 12
  const left = Math.max(Layout.NAMES_WIDTH, Math.min(view.layout.width - width, x - width / 2))
  pen.strokeStyle = colours.ground
  pen.lineWidth = 1.5
  Pens.line(pen, x, Layout.OVERVIEW_HEIGHT + Layout.AXIS_HEIGHT - 4, x, view.layout.height)
  pen.fillStyle = colours.ground
  pen.fillRect(left, Layout.OVERVIEW_HEIGHT + 2, width, Layout.AXIS_HEIGHT - 6)
  Pens.write(pen, text, left + 6, Layout.OVERVIEW_HEIGHT + 15, colours.text, Pens.BOLD_FONT)
}

const drawCursor = (pen: Pen, view: View): void => {
  const { colours, layout, run } = view
  const isInView = (atMicros: number) => atMicros >= view.fromMicros && atMicros <= view.toMicros
  const violation = run.events[run.violationIndex ?? -1]
  if (violation !== undefined && isInView(violation.atMicros)) {
    const flag = { ground: colours.fault, text: colours.onFault }
    drawFlag(pen, view, violation.atMicros, "✗ violation", flag)
  }
  const event = run.events[view.cursor]
  if (event === undefined) return
  const message = run.messageAt.get(view.cursor)
  if (message !== undefined) Arrows.drawChosen(pen, view, message)
  if (!isInView(event.atMicros)) return
  if (event !== violation) {
    const flag = { ground: colours.cursor, text: colours.onCursor }
    drawFlag(pen, view, event.atMicros, Descriptions.seconds(event.atMicros), flag)
  }
  const x = view.xOf(event.atMicros)
  const y = Layout.yOf(layout, run, event)
  pen.fillStyle = event === violation ? colours.fault : colours.cursor
  Pens.dot(pen, x, y, 7)
  pen.fillStyle = colours.page
  Pens.dot(pen, x, y, 4)
}

/** Writes the names of the lanes, with the status of each node at the cursor. */
const drawNames = (pen: Pen, view: View, messages: "arrows" | "columns"): void => {
  const { colours, layout, run } = view
  pen.fillStyle = colours.page
  pen.fillRect(0, Layout.OVERVIEW_HEIGHT, Layout.NAMES_WIDTH - 1, layout.height)
  const rows = [layout.phaseRows > 0 ? "phase" : [], run.faults.items.length > 0 ? "faults" : []]
  Pens.write(pen, rows.flat().join(", "), 12, layout.faultsTop + 11, colours.dim)
  for (const [node, name] of run.nodes.entries()) {
    const top = Layout.laneTop(layout, node)
    Pens.write(pen, name, 12, top + 16, colours.ink, Pens.BOLD_FONT)
    const status = Run.statusAfter(run, name, view.cursor)
    if (status !== undefined) {
      const state = Run.stateAfter(run, name, view.cursor)
      Pens.write(pen, Descriptions.nodeStatus({ status, state }).short, 46, top + 16, colours.dim)
    }
    Pens.write(pen, "log", 12, Layout.logTop(layout, node) + 13, colours.dim)
    if (messages === "arrows") continue
    Pens.write(pen, "messages", 12, Layout.laneTop(layout, node + 1) - 8, colours.dim)
  }
  for (const [row, client] of run.clients.slice(0, Layout.CLIENT_ROWS_MAX).entries()) {
    const isShared = run.clients.length > row + Layout.CLIENT_ROWS_MAX
    const text = `client ${client}${isShared ? ", …" : ""}`
    Pens.write(pen, text, 12, Layout.clientTop(layout, run, client) + 10, colours.dim)
  }
}

export const draw = (pen: Pen, view: View): void => {
  const { height, width } = view.layout
  pen.fillStyle = view.colours.page
  pen.fillRect(0, 0, width, height)
  pen.save()
  pen.beginPath()
  pen.rect(Layout.NAMES_WIDTH, Layout.OVERVIEW_HEIGHT, width - Layout.NAMES_WIDTH, height)
  pen.clip()
  drawAxis(pen, view)
  Lanes.drawPhases(pen, view)
  Lanes.drawFaults(pen, view)
  // Draw the lanes after the arrows, so that no arrow crosses the texts in a lane.
  const messages = Arrows.draw(pen, view)
  Lanes.drawNodes(pen, view)
  Lanes.drawRequests(pen, view)
  drawDots(pen, view)
  drawCursor(pen, view)
  pen.restore()
  drawNames(pen, view, messages)
  drawOverview(pen, view)
}
