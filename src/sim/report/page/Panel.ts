/**
 * Everything on the trace page besides the timeline: the violation and how to repeat the run, the
 * event at the cursor, the state of every node after this event, and the events around it.
 */
import * as Descriptions from "./Descriptions.ts"
import * as Elements from "./Elements.ts"
import * as Logs from "./Logs.ts"
import type { PageData } from "./PageData.ts"
import * as Run from "./Run.ts"
import { purposes } from "./RunSpans.ts"
import * as Spans from "./Spans.ts"
import type { View } from "./View.ts"

const NEARBY_BEFORE = 3
const NEARBY_AFTER = 12

/** Shows everything that does not depend on the cursor. */
export const showFacts = (data: PageData, run: Run.Run): void => {
  document.title = data.title
  Elements.setText("title", data.title)
  Elements.setText("command", data.command)
  const event = run.events[run.violationIndex ?? -1]
  const violated = data.violation ?? (
    event?._tag === "Violation" ? { oracle: event.oracle, message: event.text } : undefined
  )
  Elements.find("verdict", HTMLElement).className = violated === undefined ? "passed" : "failed"
  Elements.setText(
    "verdict-title",
    violated === undefined ? "✓ no invariant was violated" : `✗ ${violated.oracle} was violated`
  )
  Elements.setText("verdict-text", violated?.message ?? "")
  Elements.setText(
    "facts",
    [
      `${run.nodes.length} nodes`,
      `${Descriptions.duration(data.simulatedMicros)} simulated`,
      `${Descriptions.count(run.events.length)} events`,
      `${Descriptions.count(data.ackedWrites)} writes and ` +
      `${Descriptions.count(data.ackedReads)} reads acknowledged`,
      `trace hash ${data.traceHash}`
    ].join(" · ")
  )
  fillWhenOpened("scenario", data.scenario)
  fillWhenOpened("marks", data.marks)
}

/** Formats the value only when the element is opened, because the text can be long. */
const fillWhenOpened = (id: string, value: unknown): void => {
  const details = Elements.find(id, HTMLDetailsElement)
  details.addEventListener("toggle", () => {
    details.querySelector("pre")!.textContent = JSON.stringify(value, undefined, 2)
  }, { once: true })
}

const legendItem = (text: string, className = "", colour = ""): HTMLElement => {
  const item = Elements.make("span", text, className)
  item.style.setProperty("--swatch", colour)
  return item
}

export const showLegend = ({ colours }: View): void => {
  const roles = Object.entries(Descriptions.roles).map(([role, { letter, name }]) =>
    legendItem(`${letter} ${name}`, "band", colours[role as keyof typeof Descriptions.roles])
  )
  const messages = purposes.map((purpose) => legendItem(purpose, "line", colours[purpose]))
  Elements.find("legend", HTMLElement).replaceChildren(
    ...roles,
    ...messages,
    legendItem("lost ✗", "line dashed", colours.fault),
    legendItem("requests: ✓ done  ✗ refused  ? outcome unknown  … client gave up"),
    legendItem("log entries: solid if committed, pale if not; one colour per term")
  )
}

const showEvent = ({ cursor, run }: View): void => {
  const event = run.events[cursor]
  if (event === undefined) return Elements.setText("position", "No trace was recorded.")
  const sinceMicros = event.atMicros - (run.events[cursor - 1]?.atMicros ?? event.atMicros)
  const since = sinceMicros === 0 ? "" : ` · ${Descriptions.duration(sinceMicros)} later`
  const number = Descriptions.count(event.number)
  Elements.setText("position", `event ${number} · ${Descriptions.seconds(event.atMicros)}${since}`)
  Elements.setText("description", Descriptions.event(run, cursor))
  Elements.find("description", HTMLElement).className = `kind-${event._tag}`
}

const nodeRow = ({ cursor, run }: View, node: string): HTMLElement => {
  const event = run.events[cursor]
  const state = Run.stateAfter(run, node, cursor)
  const status = Run.statusAfter(run, node, cursor) ?? "unknown"
  const role = Elements.make("td", status === "Running" ? "" : `${status.toLowerCase()} `)
  if (state !== undefined && status !== "Down" && status !== "Failed") {
    const { letter, name } = Descriptions.roles[state.role]
    role.append(Elements.make("b", letter, `role ${state.role}`), name)
  }
  const figures = state === undefined
    ? ["", "", "", "", ""]
    : [state.term, state.leader ?? "–", state.last, state.commit, state.applied]
  const isCurrent = event !== undefined && Run.laneOf(event) === node
  const row = Elements.make("tr", "", isCurrent ? "current" : "")
  row.append(
    Elements.make("th", node),
    role,
    ...figures.map((figure) => Elements.make("td", `${figure}`))
  )
  return row
}

/** The indexes of the events around the cursor. With a filter, only those that match it. */
const nearby = ({ cursor, matches, run }: View): Run.Indexes => {
  if (matches === undefined) {
    const first = Math.max(0, cursor - NEARBY_BEFORE)
    const after = Math.min(run.events.length, cursor + NEARBY_AFTER + 1)
    return Array.from({ length: after - first }, (_, at) => first + at)
  }
  if (run.events.length === 0) return []
  const place = Spans.firstIndex(matches.length, (at) => matches[at]! >= cursor)
  return [
    ...matches.slice(Math.max(0, place - NEARBY_BEFORE), place),
    cursor,
    ...matches.slice(place, place + NEARBY_AFTER + 1).filter((index) => index !== cursor)
  ]
}

const nearbyItem = (view: View, index: number, choose: (index: number) => void): HTMLElement => {
  const { _tag, atMicros } = view.run.events[index]!
  const button = Elements.make("button", "", `kind-${_tag}`)
  const time = Elements.make("time", (atMicros / 1e6).toFixed(6))
  button.append(time, Descriptions.event(view.run, index))
  button.addEventListener("click", () => choose(index))
  const item = Elements.make("li", "", index === view.cursor ? "current" : "")
  item.append(button)
  return item
}

export const show = (view: View, choose: (index: number) => void): void => {
  showEvent(view)
  const rows = view.run.nodes.map((node) => nodeRow(view, node))
  Elements.find("nodes", HTMLElement).replaceChildren(...rows)
  Logs.show(view)
  const items = nearby(view).map((index) => nearbyItem(view, index, choose))
  Elements.find("nearby", HTMLElement).replaceChildren(...items)
}
