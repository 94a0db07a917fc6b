/** Draws the end of each node's Raft log, one row per node, as of the selected event. */
import type { NodeState } from "../../engine/Trace.ts"
import * as Colours from "./Colours.ts"
import * as Elements from "./Elements.ts"
import * as Lanes from "./Lanes.ts"
import type { Pen } from "./Pen.ts"
import * as Pens from "./Pen.ts"
import * as Run from "./Run.ts"
import type { View } from "./View.ts"

const ENTRIES_MAX = 40
const ROW_HEIGHT = 26
const NAME_WIDTH = 30
const ENTRY_WIDTH_MAX = 24

interface Row {
  readonly top: number
  readonly entryWidth: number
  /** Entries up to this index are not shown. */
  readonly after: number
}

const drawLog = (pen: Pen, view: View, state: NodeState, row: Row): void => {
  const { colours } = view
  const { after, entryWidth, top } = row
  const xOf = (index: number) => NAME_WIDTH + (index - after - 1) * entryWidth
  let last = 0
  for (const [term, count] of state.terms) {
    const first = Math.max(last, after) + 1
    last += count
    for (let index = first; index <= last; index++) {
      const alpha = index <= state.commit ? Lanes.COMMITTED_ALPHA : Lanes.UNCOMMITTED_ALPHA
      pen.fillStyle = Colours.ofTerm(colours, term, alpha)
      pen.fillRect(xOf(index), top, entryWidth - 1, 16)
      if (index > state.applied) continue
      pen.fillStyle = colours.ink
      pen.fillRect(xOf(index), top + 18, entryWidth - 1, 2)
    }
    const text = Pens.fitting(pen, [`term ${term}`, `${term}`], xOf(last + 1) - xOf(first) - 2)
    Pens.write(pen, text, xOf(first) + 3, top + 12, colours.ink)
  }
  if (state.commit <= after) return
  pen.fillStyle = colours.ink
  pen.fillRect(xOf(state.commit + 1) - 2, top - 2, 2, 20)
}

export const show = (view: View): void => {
  const { colours, cursor, run } = view
  const states = run.nodes.map((node) => Run.stateAfter(run, node, cursor))
  const last = Math.max(0, ...states.map((state) => state?.last ?? 0))
  const after = Math.max(0, last - ENTRIES_MAX)
  Elements.setText(
    "logs-title",
    last === 0 ? "Logs: empty" : `Logs: entries ${after + 1} to ${last}`
  )

  const canvas = Elements.find("logs", HTMLCanvasElement)
  const width = canvas.parentElement!.clientWidth
  const height = run.nodes.length * ROW_HEIGHT
  const pen = Pens.make(canvas, width, height)
  pen.clearRect(0, 0, width, height)
  const room = Math.floor((width - NAME_WIDTH) / Math.max(1, last - after))
  const entryWidth = Math.min(ENTRY_WIDTH_MAX, room)
  for (const [at, node] of run.nodes.entries()) {
    const top = at * ROW_HEIGHT + 2
    const state = states[at]
    const status = Run.statusAfter(run, node, cursor)
    Pens.write(pen, node, 0, top + 12, colours.ink, Pens.BOLD_FONT)
    pen.globalAlpha = status === "Down" || status === "Failed" ? 0.5 : 1
    if (state !== undefined) drawLog(pen, view, state, { top, entryWidth, after })
    pen.globalAlpha = 1
  }
}
