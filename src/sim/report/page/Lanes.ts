/**
 * Draws a bar for everything that has a duration: phases and faults, the status and the log of each
 * node, and the requests of the clients.
 */
import * as Colours from "./Colours.ts"
import * as Descriptions from "./Descriptions.ts"
import * as Layout from "./Layout.ts"
import type { Pen } from "./Pen.ts"
import * as Pens from "./Pen.ts"
import type { LogLength, NodeStatus, Valued } from "./RunSpans.ts"
import type { Span } from "./Spans.ts"
import * as Spans from "./Spans.ts"
import type { View } from "./View.ts"

/** The opacity of committed entries, and of uncommitted ones. */
export const COMMITTED_ALPHA = 0.6
export const UNCOMMITTED_ALPHA = 0.2

/** The height of the shortest log in view, in pixels. */
const LOG_HEIGHT_MIN = 4

/**
 * The position and the width of the part of a span that is in view. The width is at least one
 * pixel.
 */
const extentOf = (view: View, { endMicros, startMicros }: Span): readonly [number, number] => {
  const x = Math.max(Layout.NAMES_WIDTH, view.xOf(startMicros))
  return [x, Math.max(1, Math.min(view.layout.width, view.xOf(endMicros)) - x)]
}

const inView = <A extends Span>(view: View, spans: Spans.Spans<A>): ReadonlyArray<A> =>
  Spans.between(spans, view.fromMicros, view.toMicros)

export const drawPhases = (pen: Pen, view: View): void => {
  const { colours, layout: { faultsTop } } = view
  for (const phase of inView(view, view.run.phases)) {
    const [x, width] = extentOf(view, phase)
    pen.fillStyle = colours.phase
    pen.fillRect(x, faultsTop, width - 1, Layout.FAULT_HEIGHT - 2)
    const text = Pens.cut(pen, phase.value, width - 10)
    Pens.write(pen, text, x + 5, faultsTop + 11, colours.ink)
  }
}

/** Each fault has a bar, and a line above the lanes of the nodes that it concerns. */
export const drawFaults = (pen: Pen, view: View): void => {
  const { colours, layout, run } = view
  for (const fault of inView(view, run.faults)) {
    const [x, visible] = extentOf(view, fault)
    const width = Math.max(2, visible)
    const y = layout.faultsTop + (layout.phaseRows + fault.row) * Layout.FAULT_HEIGHT
    pen.fillStyle = colours.faultGround
    pen.fillRect(x, y, width, Layout.FAULT_HEIGHT - 2)
    pen.fillStyle = colours.fault
    pen.fillRect(x, y, 2, Layout.FAULT_HEIGHT - 2)
    pen.fillRect(x, y + Layout.FAULT_HEIGHT - 4, width, 2)
    for (const name of fault.event.nodes) {
      const node = run.nodes.indexOf(name)
      if (node !== -1) pen.fillRect(x, Layout.laneTop(layout, node) - 4, width, 3)
    }
    const text = Pens.cut(pen, fault.event.text, width - 10)
    Pens.write(pen, text, x + 6, y + 11, colours.ink)
  }
}

const drawStatus = (pen: Pen, view: View, span: Valued<NodeStatus>, y: number): void => {
  const { colours } = view
  const { status, state } = span.value
  const role = state?.role ?? "Follower"
  const isUp = status !== "Down" && status !== "Failed"
  const ground = isUp ? colours[role] : colours.page
  const [x, width] = extentOf(view, span)
  pen.fillStyle = ground
  pen.fillRect(x, y, width, Layout.STATUS_HEIGHT)
  if (status !== "Running") {
    const hatching = status === "Failed" ? colours.fault : isUp ? colours.paused : colours.rule
    Pens.hatch(pen, x, y, width, Layout.STATUS_HEIGHT, hatching)
  }
  if (width > 4) {
    pen.fillStyle = colours.page
    pen.fillRect(x + width - 1, y, 1, Layout.STATUS_HEIGHT)
  }
  const { long, short } = Descriptions.nodeStatus(span.value)
  const text = Pens.fitting(pen, [long, short], width - 8)
  if (text !== "" && status !== "Running") {
    pen.fillStyle = ground
    pen.fillRect(x + 2, y + 4, pen.measureText(text).width + 5, Layout.STATUS_HEIGHT - 8)
  }
  Pens.write(pen, text, x + 4, y + 15, isUp ? colours[`on${role}`] : colours.ink)
}

/**
 * Maps the length of a log to a height. The scale begins at the shortest log in view, because logs
 * have most of their entries in common.
 */
const logScale = (logs: ReadonlyArray<LogLength>): (length: number) => number => {
  const shortest = logs.reduce((least, { commit, last }) => Math.min(least, commit, last), Infinity)
  const longest = logs.reduce((most, { last }) => Math.max(most, last), 0)
  const heightOfEntry = (Layout.LOG_HEIGHT - LOG_HEIGHT_MIN - 2) / Math.max(1, longest - shortest)
  return (length) =>
    length === 0 ? 0 : LOG_HEIGHT_MIN + Math.round((length - shortest) * heightOfEntry)
}

const drawLog = (
  pen: Pen,
  view: View,
  logs: ReadonlyArray<Valued<LogLength>>,
  bottom: number,
  heightOf: (length: number) => number
): void => {
  const { colours } = view
  let drawnUpTo = -Infinity
  for (const log of logs) {
    const [x, width] = extentOf(view, log)
    if (x + width <= drawnUpTo) continue
    drawnUpTo = Math.ceil(x + width)
    const { commit, last, lastTerm } = log.value
    const committed = heightOf(Math.min(commit, last))
    const uncommitted = heightOf(last) - committed
    pen.fillStyle = Colours.ofTerm(colours, lastTerm, UNCOMMITTED_ALPHA)
    pen.fillRect(x, bottom - committed - uncommitted, width, uncommitted)
    pen.fillStyle = Colours.ofTerm(colours, lastTerm, COMMITTED_ALPHA)
    pen.fillRect(x, bottom - committed, width, committed)
    if (last === 0) continue
    const texts = [`last ${last}, commit ${commit}`, `${last} / ${commit}`, `${last}`]
    Pens.write(pen, Pens.fitting(pen, texts, width - 8), x + 4, bottom - 4, colours.ink)
  }
}

export const drawNodes = (pen: Pen, view: View): void => {
  const { colours, layout, run } = view
  const logs = run.logs.map((spans) => inView(view, spans))
  const heightOf = logScale(logs.flat().map(({ value }) => value))
  const width = layout.width - Layout.NAMES_WIDTH
  for (const [node, statuses] of run.statuses.entries()) {
    const top = Layout.laneTop(layout, node)
    const bottom = Layout.logBottom(layout, node)
    pen.fillStyle = colours.lane
    pen.fillRect(Layout.NAMES_WIDTH, top, width, bottom - top)
    pen.fillStyle = colours.rule
    pen.fillRect(Layout.NAMES_WIDTH, bottom, width, 1)
    for (const status of inView(view, statuses)) drawStatus(pen, view, status, top)
    drawLog(pen, view, logs[node]!, bottom, heightOf)
  }
}

export const drawRequests = (pen: Pen, view: View): void => {
  const { colours, layout, run } = view
  const drawnUpTo = new Map<number, number>()
  const height = Layout.CLIENT_HEIGHT - 3
  for (const { event, outcome, ...span } of inView(view, run.requests)) {
    const [x, width] = extentOf(view, span)
    const y = Layout.clientTop(layout, run, event.client)
    if (x + width <= (drawnUpTo.get(y) ?? 0)) continue
    drawnUpTo.set(y, Math.ceil(x + width))
    pen.fillStyle = colours[`${outcome}Ground`]
    pen.fillRect(x, y, width, height)
    pen.fillStyle = colours[outcome]
    pen.fillRect(x, y, Math.min(2, width), height)
    const sign = Descriptions.outcomeSigns[outcome]
    const text = Pens.cut(pen, `${sign} ${event.text}`, width - 8) ||
      Pens.fitting(pen, [sign], width - 4)
    Pens.write(pen, text, x + 5, y + 10, colours.ink)
  }
}
