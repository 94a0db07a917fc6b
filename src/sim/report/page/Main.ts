/**
 * The script of the trace page. It reads the run that is embedded in the page, shows it, and
 * connects the controls.
 */
import * as Colours from "./Colours.ts"
import * as Elements from "./Elements.ts"
import * as EventRows from "./EventRows.ts"
import * as Keyboard from "./Keyboard.ts"
import * as Layout from "./Layout.ts"
import type { PageData } from "./PageData.ts"
import * as Panel from "./Panel.ts"
import * as Pens from "./Pen.ts"
import * as Picture from "./Picture.ts"
import * as Pointer from "./Pointer.ts"
import * as Run from "./Run.ts"
import { View } from "./View.ts"

const readColours = (): Colours.Colours => {
  const style = getComputedStyle(document.documentElement)
  return Colours.read((name) => style.getPropertyValue(`--${name}`).trim())
}

/**
 * Returns a function that runs `action` in the next frame. Several calls before that frame run it
 * only once.
 */
const oncePerFrame = (action: () => void): () => void => {
  let isPlanned = false
  return () => {
    if (isPlanned) return
    isPlanned = true
    requestAnimationFrame(() => {
      isPlanned = false
      action()
    })
  }
}

const start = (): void => {
  const data: PageData = JSON.parse(Elements.find("data", HTMLElement).textContent)
  const run = Run.make(EventRows.decode(data), data.nodes, data.violation?.atMicros)
  const view = new View(run, readColours())
  const canvas = Elements.find("timeline", HTMLCanvasElement)
  const stage = canvas.parentElement!

  const choose = (index: number): void => {
    view.cursor = index
    view.revealCursor()
    redraw()
  }
  const draw = (): void => {
    Picture.draw(Pens.make(canvas, view.layout.width, view.layout.height), view)
    Panel.show(view, choose)
  }
  const redraw = oncePerFrame(draw)
  Panel.showFacts(data, run)
  Panel.showLegend(view)
  Pointer.listen(canvas, view, { choose, redraw })
  Keyboard.listen(view, { choose, redraw })
  // Draws at once, so that no frame shows the old picture in the new size.
  new ResizeObserver(() => {
    view.layout = Layout.make(run, stage.clientWidth, stage.clientHeight)
    draw()
  }).observe(stage)
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
    view.colours = readColours()
    Panel.showLegend(view)
    redraw()
  })
}

start()
