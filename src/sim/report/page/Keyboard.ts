/**
 * The keyboard shortcuts of the trace page, the buttons that do the same, and the filter for
 * events.
 */
import * as Descriptions from "./Descriptions.ts"
import * as Elements from "./Elements.ts"
import * as Run from "./Run.ts"
import * as Spans from "./Spans.ts"
import type { View } from "./View.ts"

const LEAP = 100
const ZOOM = 1.6
const SCROLL_SHARE = 0.3

/** `choose` selects the event with this index. `redraw` updates the page after any other change. */
export interface Actions {
  readonly choose: (index: number) => void
  readonly redraw: () => void
}

/**
 * The element of `indexes` that is `step` elements after the cursor, or before it if `step` is
 * negative. If there are fewer elements on that side, the last or the first element.
 */
const neighbour = (indexes: Run.Indexes, cursor: number, step: number): number => {
  const place = Spans.firstIndex(indexes.length, (at) => indexes[at]! >= cursor)
  // If the cursor is between two elements, `indexes[place]` is already the first step forward.
  const target = step > 0 && indexes[place] !== cursor ? place + step - 1 : place + step
  return indexes[Math.min(indexes.length - 1, Math.max(0, target))] ?? cursor
}

/** Whether a node becomes leader of a term in this event. */
const isElection = (run: Run.Run, index: number): boolean => {
  const event = run.events[index]
  if (event?._tag !== "State" || event.state.role !== "Leader") return false
  const before = Run.stateAfter(run, event.node, index - 1)
  return before?.role !== "Leader" || before.term !== event.state.term
}

/**
 * If a message was sent in the event at the cursor, returns the event in which it arrived or was
 * lost. If a message arrived or was lost, returns the event in which it was sent.
 */
const otherEnd = ({ cursor, run }: View): number => {
  const message = run.messageAt.get(cursor)
  const other = message?.sentIndex === cursor ? message.endIndex : message?.sentIndex
  return other ?? cursor
}

const bindings = (view: View, { choose, redraw }: Actions): ReadonlyMap<string, () => void> => {
  const { run } = view
  const all = [...run.events.keys()]
  const faults = all.filter((index) => run.events[index]!._tag === "Fault")
  const elections = all.filter((index) => isElection(run, index))
  const cursorMicros = () => run.events[view.cursor]!.atMicros
  const matches = () => view.matches ?? all
  const lane = () => run.lanes.get(Run.laneOf(run.events[view.cursor]!))!

  const go = (target: () => number) => () => choose(target())
  const step = (indexes: () => Run.Indexes, by: number) =>
    go(() => neighbour(indexes(), view.cursor, by))
  const change = (action: () => void) => () => {
    action()
    redraw()
  }
  const zoomIn = change(() => view.zoom(1 / ZOOM, cursorMicros()))
  return new Map([
    ["ArrowLeft", step(matches, -1)],
    ["ArrowRight", step(matches, 1)],
    ["ArrowUp", step(lane, -1)],
    ["ArrowDown", step(lane, 1)],
    ["PageUp", step(matches, -LEAP)],
    ["PageDown", step(matches, LEAP)],
    ["Home", go(() => 0)],
    ["End", go(() => run.events.length - 1)],
    ["f", step(() => faults, 1)],
    ["F", step(() => faults, -1)],
    ["l", step(() => elections, 1)],
    ["L", step(() => elections, -1)],
    ["v", go(() => run.violationIndex ?? view.cursor)],
    ["m", go(() => otherEnd(view))],
    ["+", zoomIn],
    // On many keyboards, = is the same key as + without shift.
    ["=", zoomIn],
    ["-", change(() => view.zoom(ZOOM, cursorMicros()))],
    ["<", change(() => view.scroll(-SCROLL_SHARE))],
    [">", change(() => view.scroll(SCROLL_SHARE))],
    ["z", change(() => view.showNeighbours())],
    ["0", change(() => view.showAll())]
  ])
}

const filter = (view: View, text: string): void => {
  const wanted = text.trim().toLowerCase()
  view.matches = wanted === "" ?
    undefined :
    [...view.run.events.keys()].filter((index) =>
      Descriptions.event(view.run, index).toLowerCase().includes(wanted)
    )
  const count = view.matches?.length
  Elements.setText(
    "matches",
    count === undefined ? "" : `${Descriptions.count(count)} ${count === 1 ? "event" : "events"}`
  )
}

const listenToFilter = (view: View, redraw: () => void): void => {
  const input = Elements.find("filter", HTMLInputElement)
  const apply = (): void => {
    filter(view, input.value)
    redraw()
  }
  input.addEventListener("input", apply)
  input.addEventListener("keydown", (event) => {
    event.stopPropagation()
    if (event.key !== "Escape" && event.key !== "Enter") return
    if (event.key === "Escape") input.value = ""
    apply()
    input.blur()
  })
}

export const listen = (view: View, actions: Actions): void => {
  const help = Elements.find("help", HTMLDialogElement)
  const keys = new Map([
    ["?", () => help.showModal()],
    ["/", () => Elements.find("filter", HTMLInputElement).focus()],
    // The remaining keys select events, scroll or zoom, so they need a run with events.
    ...view.run.events.length === 0 ? [] : bindings(view, actions)
  ])
  listenToFilter(view, actions.redraw)
  document.addEventListener("keydown", (event) => {
    const press = keys.get(event.key)
    if (press === undefined || help.open || event.ctrlKey || event.metaKey || event.altKey) return
    event.preventDefault()
    press()
  })
  for (const button of document.querySelectorAll<HTMLButtonElement>("button[data-key]")) {
    button.addEventListener("click", () => keys.get(button.dataset["key"]!)?.())
  }
}
