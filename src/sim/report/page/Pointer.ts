/**
 * Handles the mouse or a finger on the timeline: a click selects an event, dragging scrolls, the
 * wheel zooms, and a click on the overview shows that part of the run.
 */
import * as Descriptions from "./Descriptions.ts"
import * as Elements from "./Elements.ts"
import type { Actions } from "./Keyboard.ts"
import * as Layout from "./Layout.ts"
import type { View } from "./View.ts"

const DRAG_PIXELS_MIN = 3
/** How far the wheel must move to zoom by a factor of e, or to scroll by the whole visible time. */
const WHEEL_PIXELS = 600

interface Press {
  readonly x: number
  readonly fromMicros: number
  readonly toMicros: number
  readonly isInOverview: boolean
  isDrag: boolean
}

const showTip = (canvas: HTMLCanvasElement, view: View, pointer: PointerEvent): void => {
  const tip = Elements.find("tip", HTMLElement)
  const { buttons, offsetX, offsetY } = pointer
  const isHidden = buttons !== 0 || offsetY < Layout.OVERVIEW_HEIGHT
  const index = isHidden ? undefined : view.eventAt(offsetX, offsetY)
  tip.hidden = index === undefined
  if (index === undefined) return
  const { atMicros } = view.run.events[index]!
  tip.textContent = `${Descriptions.seconds(atMicros)}  ${Descriptions.event(view.run, index)}`
  const isOnRight = offsetX > canvas.clientWidth / 2
  tip.style.left = isOnRight ? "" : `${offsetX + 14}px`
  tip.style.right = isOnRight ? `${canvas.parentElement!.clientWidth - offsetX + 14}px` : ""
  tip.style.top = `${offsetY + 16}px`
}

const turnWheel = (view: View, event: WheelEvent): void => {
  const { deltaX, deltaY, offsetX, shiftKey } = event
  const isSideways = shiftKey || Math.abs(deltaX) > Math.abs(deltaY)
  if (isSideways) view.scroll((deltaX === 0 ? deltaY : deltaX) / WHEEL_PIXELS)
  else {
    const fixedMicros = view.microsOf(Math.max(Layout.NAMES_WIDTH, offsetX))
    view.zoom(Math.exp(deltaY / WHEEL_PIXELS), fixedMicros)
  }
}

/** Shows the part of the run that is at `x` in the overview. */
const leap = (view: View, x: number): void => {
  const { layout, run } = view
  const share = (x - Layout.NAMES_WIDTH) / (layout.width - Layout.NAMES_WIDTH)
  view.showAround(run.startMicros + share * (run.endMicros - run.startMicros))
}

export const listen = (
  canvas: HTMLCanvasElement,
  view: View,
  { choose, redraw }: Actions
): void => {
  let press: Press | undefined
  canvas.addEventListener("wheel", (event) => {
    event.preventDefault()
    turnWheel(view, event)
    redraw()
  }, { passive: false })
  canvas.addEventListener("pointerdown", (event) => {
    canvas.setPointerCapture(event.pointerId)
    const { fromMicros, toMicros } = view
    const isInOverview = event.offsetY < Layout.OVERVIEW_HEIGHT
    press = { x: event.offsetX, fromMicros, toMicros, isInOverview, isDrag: false }
    if (isInOverview) leap(view, event.offsetX)
    redraw()
  })
  canvas.addEventListener("pointermove", (event) => {
    showTip(canvas, view, event)
    if (press === undefined) return
    const pixels = event.offsetX - press.x
    press.isDrag ||= Math.abs(pixels) > DRAG_PIXELS_MIN
    const micros = pixels * view.microsPerPixel
    if (press.isInOverview) leap(view, event.offsetX)
    else if (press.isDrag) view.show(press.fromMicros - micros, press.toMicros - micros)
    redraw()
  })
  canvas.addEventListener("pointerup", (event) => {
    const isClick = press !== undefined && !press.isDrag && !press.isInOverview
    press = undefined
    const index = isClick ? view.eventAt(event.offsetX, event.offsetY) : undefined
    if (index !== undefined) choose(index)
  })
  canvas.addEventListener("pointercancel", () => {
    press = undefined
  })
  canvas.addEventListener("pointerleave", () => {
    Elements.find("tip", HTMLElement).hidden = true
  })
}
