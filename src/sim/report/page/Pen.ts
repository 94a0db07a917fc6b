/** Shapes and texts that several parts of the page draw on their canvases. */
import * as Spans from "./Spans.ts"

export type Pen = CanvasRenderingContext2D

export const FONT = "11px system-ui, sans-serif"
export const BOLD_FONT = "600 12px system-ui, sans-serif"

/**
 * `cut` returns an empty string if the width is less than `CUT_WIDTH_MIN` pixels, or if fewer than
 * `CUT_LETTERS_MIN` letters would remain before the ellipsis.
 */
const CUT_WIDTH_MIN = 24
const CUT_LETTERS_MIN = 3
const HATCH_STEP = 6

/**
 * Sets the size of the canvas in CSS pixels. Uses the full resolution of the screen, so that the
 * picture is sharp.
 */
export const make = (canvas: HTMLCanvasElement, width: number, height: number): Pen => {
  const ratio = window.devicePixelRatio || 1
  const [columns, rows] = [Math.round(width * ratio), Math.round(height * ratio)]
  if (canvas.width !== columns || canvas.height !== rows) {
    canvas.width = columns
    canvas.height = rows
    canvas.style.width = `${width}px`
    canvas.style.height = `${height}px`
  }
  const pen = canvas.getContext("2d")!
  pen.setTransform(ratio, 0, 0, ratio, 0, 0)
  return pen
}

/** `y` is the position of the text's baseline. */
export const write = (
  pen: Pen,
  text: string,
  x: number,
  y: number,
  colour: string,
  font = FONT
): void => {
  if (text === "") return
  pen.font = font
  pen.fillStyle = colour
  pen.fillText(text, x, y)
}

/** The first of the texts that fits into the width. An empty string if none does. */
export const fitting = (pen: Pen, texts: ReadonlyArray<string>, width: number): string => {
  if (width <= 0) return ""
  pen.font = FONT
  return texts.find((text) => pen.measureText(text).width <= width) ?? ""
}

/** The text, or as much of it as fits into the width, with an ellipsis. */
export const cut = (pen: Pen, text: string, width: number): string => {
  if (width < CUT_WIDTH_MIN) return ""
  pen.font = FONT
  if (pen.measureText(text).width <= width) return text
  const letters = Spans.firstIndex(
    text.length,
    (at) => pen.measureText(`${text.slice(0, at + 1)}…`).width > width
  )
  return letters < CUT_LETTERS_MIN ? "" : `${text.slice(0, letters)}…`
}

export const line = (pen: Pen, x1: number, y1: number, x2: number, y2: number): void => {
  pen.beginPath()
  pen.moveTo(x1, y1)
  pen.lineTo(x2, y2)
  pen.stroke()
}

export const dot = (pen: Pen, x: number, y: number, radius: number): void => {
  pen.beginPath()
  pen.arc(x, y, radius, 0, 2 * Math.PI)
  pen.fill()
}

/** Fills a rectangle with oblique lines. */
export const hatch = (
  pen: Pen,
  x: number,
  y: number,
  width: number,
  height: number,
  colour: string
): void => {
  pen.save()
  pen.beginPath()
  pen.rect(x, y, width, height)
  pen.clip()
  pen.strokeStyle = colour
  pen.lineWidth = 1.5
  pen.beginPath()
  for (let at = x - height - x % HATCH_STEP; at < x + width; at += HATCH_STEP) {
    pen.moveTo(at, y + height)
    pen.lineTo(at + height, y)
  }
  pen.stroke()
  pen.restore()
}
