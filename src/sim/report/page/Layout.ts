/**
 * Where things are on the timeline of the trace page, in CSS pixels. From top to bottom: an
 * overview of the whole run, the time axis, phases and faults, a lane for each node with its status
 * and its log, and a row for each client. The names are on the left.
 */
import type { TraceEvent } from "../../engine/Trace.ts"
import * as Run from "./Run.ts"

export const NAMES_WIDTH = 104
export const OVERVIEW_HEIGHT = 38
export const AXIS_HEIGHT = 24
export const FAULT_HEIGHT = 17
export const STATUS_HEIGHT = 22
export const LOG_HEIGHT = 18
export const CLIENT_HEIGHT = 15
/** Maximum number of rows for clients. With more clients, several share a row. */
export const CLIENT_ROWS_MAX = 16

const MARGIN = 10
const WIDTH_MIN = 320
const LANE_HEIGHT_MIN = 62
const LANE_HEIGHT_MAX = 150

export interface Layout {
  readonly width: number
  /** The height that was asked for, or more if the lanes need it. */
  readonly height: number
  readonly faultsTop: number
  /**
   * The number of rows for phases, above those for faults: 1 if the run has phases, otherwise 0.
   */
  readonly phaseRows: number
  readonly lanesTop: number
  readonly laneHeight: number
  readonly clientsTop: number
}

export const make = (run: Run.Run, width: number, height: number): Layout => {
  const phaseRows = run.phases.items.length > 0 ? 1 : 0
  const faultRows = run.faults.items.reduce((rows, { row }) => Math.max(rows, row + 1), 0)
  const clientRows = Math.min(run.clients.length, CLIENT_ROWS_MAX)
  const faultsTop = OVERVIEW_HEIGHT + AXIS_HEIGHT + 4
  const lanesTop = faultsTop + (phaseRows + faultRows) * FAULT_HEIGHT + MARGIN
  const clientsHeight = clientRows === 0 ? 0 : clientRows * CLIENT_HEIGHT + 2 * MARGIN
  const share = Math.floor((height - lanesTop - clientsHeight) / Math.max(1, run.nodes.length))
  const laneHeight = Math.min(LANE_HEIGHT_MAX, Math.max(LANE_HEIGHT_MIN, share))
  const lanesBottom = lanesTop + laneHeight * run.nodes.length
  return {
    width: Math.max(WIDTH_MIN, width),
    height: Math.max(height, lanesBottom + clientsHeight),
    faultsTop,
    phaseRows,
    lanesTop,
    laneHeight,
    clientsTop: lanesBottom + MARGIN
  }
}

/** `node` is the position of the node in `Run.nodes`. */
export const laneTop = ({ laneHeight, lanesTop }: Layout, node: number): number =>
  lanesTop + node * laneHeight

export const logTop = (layout: Layout, node: number): number =>
  laneTop(layout, node) + STATUS_HEIGHT

export const logBottom = (layout: Layout, node: number): number => logTop(layout, node) + LOG_HEIGHT

export const clientTop = (layout: Layout, run: Run.Run, client: number): number =>
  layout.clientsTop + run.clients.indexOf(client) % CLIENT_ROWS_MAX * CLIENT_HEIGHT

/** The vertical position at which an event is marked. */
export const yOf = (layout: Layout, run: Run.Run, event: TraceEvent): number => {
  if (event._tag === "Invoked" || event._tag === "Answered") {
    return clientTop(layout, run, event.client) + CLIENT_HEIGHT / 2 - 1
  }
  const node = run.nodes.indexOf(Run.laneOf(event))
  return node === -1 ? layout.faultsTop + FAULT_HEIGHT / 2 : logTop(layout, node) - 1
}
