/**
 * Draws the messages between nodes: as arrows or, if there are too many to tell apart, as columns
 * that show how many messages to each node arrived or were lost.
 */
import * as Layout from "./Layout.ts"
import type { Pen } from "./Pen.ts"
import * as Pens from "./Pen.ts"
import type { Message } from "./RunSpans.ts"
import * as Spans from "./Spans.ts"
import type { View } from "./View.ts"

const ARROWS_MAX = 900
/** Maximum number of arrows with heads. With more, the lines are thin and have no heads. */
const HEADS_MAX = 500
const LABELS_MAX = 14
const LABEL_WIDTH_MAX = 260
const HEAD_LENGTH = 7
const HEAD_ANGLE = 0.4
const COLUMN_WIDTH = 2

interface Style {
  readonly lineWidth: number
  readonly hasHead: boolean
  readonly hasLabel: boolean
}

interface Line {
  readonly x1: number
  readonly y1: number
  readonly x2: number
  readonly y2: number
}

/** The line from the lane of the sender to the near edge of the lane of the receiver. */
const lineOf = (view: View, { endMicros, event, fate, startMicros }: Message): Line => {
  const { layout, run } = view
  const from = run.nodes.indexOf(event.from)
  const to = run.nodes.indexOf(event.to)
  const isDown = to > from
  const x1 = view.xOf(startMicros)
  const y1 = isDown ? Layout.logBottom(layout, from) : Layout.laneTop(layout, from)
  if (fate === "Delivered" || (fate === "Lost" && endMicros > startMicros)) {
    const y2 = isDown ? Layout.laneTop(layout, to) : Layout.logBottom(layout, to)
    return { x1, y1, x2: view.xOf(endMicros), y2 }
  }
  // The message was lost at once, or was still on its way when the trace ended.
  const gap = layout.laneHeight - Layout.STATUS_HEIGHT - Layout.LOG_HEIGHT
  return { x1, y1, x2: x1 + 9, y2: y1 + gap * (isDown ? 0.55 : -0.55) }
}

const drawHead = (pen: Pen, { x1, x2, y1, y2 }: Line): void => {
  const angle = Math.atan2(y2 - y1, x2 - x1)
  pen.beginPath()
  pen.moveTo(x2, y2)
  for (const side of [angle - HEAD_ANGLE, angle + HEAD_ANGLE]) {
    pen.lineTo(x2 - HEAD_LENGTH * Math.cos(side), y2 - HEAD_LENGTH * Math.sin(side))
  }
  pen.fill()
}

const drawCross = (pen: Pen, { x2, y2 }: Line): void => {
  pen.lineWidth = 1.75
  Pens.line(pen, x2 - 4, y2 - 4, x2 + 4, y2 + 4)
  Pens.line(pen, x2 - 4, y2 + 4, x2 + 4, y2 - 4)
}

/** Writes the text in the middle of the part of the arrow that is in view. */
const drawLabel = (pen: Pen, view: View, { x1, x2, y1, y2 }: Line, text: string): void => {
  const { colours, layout } = view
  const shown = Pens.cut(pen, text, LABEL_WIDTH_MAX)
  const { width } = pen.measureText(shown)
  const middle = (Math.max(Layout.NAMES_WIDTH, x1) + Math.min(layout.width, x2)) / 2
  const x = Math.min(layout.width - width - 6, Math.max(Layout.NAMES_WIDTH + 4, middle - width / 2))
  const y = (y1 + y2) / 2
  pen.fillStyle = colours.veil
  pen.fillRect(x - 3, y - 8, width + 6, 15)
  Pens.write(pen, shown, x, y + 3, colours.ink)
}

const drawArrow = (pen: Pen, view: View, message: Message, style: Style): void => {
  const { colours } = view
  const line = lineOf(view, message)
  const isLost = message.fate === "Lost"
  const colour = isLost ? colours.fault : colours[message.purpose]
  pen.strokeStyle = colour
  pen.fillStyle = colour
  pen.lineWidth = style.lineWidth
  pen.setLineDash(message.fate === "Delivered" ? [] : [4, 3])
  Pens.line(pen, line.x1, line.y1, line.x2, line.y2)
  pen.setLineDash([])
  if (isLost) drawCross(pen, line)
  if (style.hasHead && message.fate === "Delivered") drawHead(pen, line)
  if (style.hasLabel) drawLabel(pen, view, line, message.event.text)
}

export const drawChosen = (pen: Pen, view: View, message: Message): void =>
  drawArrow(pen, view, message, { lineWidth: 3, hasHead: true, hasLabel: true })

/**
 * Draws for each node how many messages to it arrived or were lost over time. The lower part of a
 * column stands for the lost ones.
 */
const drawColumns = (pen: Pen, view: View, messages: ReadonlyArray<Message>): void => {
  const { colours, layout, run } = view
  const columns = Math.ceil((layout.width - Layout.NAMES_WIDTH) / COLUMN_WIDTH)
  const all = run.nodes.map(() => new Uint32Array(columns))
  const lost = run.nodes.map(() => new Uint32Array(columns))
  let most = 1
  for (const { endMicros, event, fate } of messages) {
    const column = Math.floor((view.xOf(endMicros) - Layout.NAMES_WIDTH) / COLUMN_WIDTH)
    if (column < 0 || column >= columns || fate === "InFlight") continue
    const node = run.nodes.indexOf(event.to)
    all[node]![column]! += 1
    if (fate === "Lost") lost[node]![column]! += 1
    most = Math.max(most, all[node]![column]!)
  }
  const heightMax = layout.laneHeight - Layout.STATUS_HEIGHT - Layout.LOG_HEIGHT - 10
  for (const [node, counts] of all.entries()) {
    const bottom = Layout.laneTop(layout, node + 1) - 5
    for (const [column, count] of counts.entries()) {
      if (count === 0) continue
      const x = Layout.NAMES_WIDTH + column * COLUMN_WIDTH
      const height = Math.max(1, Math.sqrt(count / most) * heightMax)
      pen.fillStyle = colours.density
      pen.fillRect(x, bottom - height, COLUMN_WIDTH, height)
      if (lost[node]![column] === 0) continue
      const lostHeight = Math.max(2, height * lost[node]![column]! / count)
      pen.fillStyle = colours.fault
      pen.fillRect(x, bottom - lostHeight, COLUMN_WIDTH, lostHeight)
    }
  }
}

/** Draws all messages in view. Returns the form in which they were drawn. */
export const draw = (pen: Pen, view: View): "arrows" | "columns" => {
  const messages = Spans.between(view.run.messages, view.fromMicros, view.toMicros)
  if (messages.length > ARROWS_MAX) {
    drawColumns(pen, view, messages)
    return "columns"
  }
  const hasHead = messages.length <= HEADS_MAX
  const hasLabel = messages.length <= LABELS_MAX
  pen.globalAlpha = hasHead ? 0.9 : 0.6
  for (const message of messages) {
    drawArrow(pen, view, message, { lineWidth: hasHead ? 1.25 : 0.75, hasHead, hasLabel })
  }
  pen.globalAlpha = 1
  return "arrows"
}
