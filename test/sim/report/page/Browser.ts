/**
 * Opens trace pages in happy-dom. That has a DOM, but neither a layout nor a canvas: the canvas here
 * only keeps the texts that are written on it.
 */
import { assert } from "@effect/vitest"
import { builtinEnvironments } from "vitest/runtime"

/** The parts of the DOM that are needed here. The tests are compiled without its types. */
interface Element {
  textContent: string
  value: string
  readonly click: () => void
  readonly dispatchEvent: (event: Event) => boolean
}

declare const document: {
  readonly write: (html: string) => void
  readonly dispatchEvent: (event: Event) => boolean
  readonly querySelectorAll: (selector: string) => Iterable<Element>
}
declare const requestAnimationFrame: (callback: () => void) => void
declare const HTMLCanvasElement: { readonly prototype: { getContext: unknown } }
declare const KeyboardEvent: new(type: string, options: { readonly key: string }) => Event

export interface Page {
  /** The texts of all elements that match. */
  readonly texts: (selector: string) => ReadonlyArray<string>
  /** The texts on the canvases since the last change. */
  readonly written: () => ReadonlyArray<string>
  readonly press: (key: string) => Promise<void>
  readonly click: (selector: string) => Promise<void>
  readonly filter: (text: string) => Promise<void>
  readonly close: () => Promise<void>
}

/** Fails if something is drawn in a colour that the style sheet does not define. */
const makePen = (written: Array<string>) =>
  new Proxy<Record<string, unknown>>(
    {},
    {
      get: (_, name) => {
        if (name === "measureText") return (text: string) => ({ width: 6 * text.length })
        if (name === "fillText") return (text: string) => void written.push(text)
        return () => undefined
      },
      set: (_, name, value) => {
        if (String(name).endsWith("Style")) {
          assert.match(value, /^(#\w+|rgb\(.+\)|hsl\(.+%.+%.+\))$/)
        }
        return true
      }
    }
  )

/** Reports the size of an element once, as a browser does at first. */
class ResizeObserver {
  readonly observe: () => void

  constructor(callback: () => void) {
    this.observe = callback
  }
}

export const open = async (html: string): Promise<Page> => {
  // The teardown deletes these globals of Node.js, which later test files need.
  const globals = { fetch, MessagePort, Request, Response }
  const environment = await builtinEnvironments["happy-dom"].setup(globalThis, {})
  const written: Array<string> = []
  document.write(html)
  HTMLCanvasElement.prototype.getContext = () => makePen(written)
  Object.assign(globalThis, { ResizeObserver })

  const all = (selector: string) => [...document.querySelectorAll(selector)]
  const nextFrame = () => new Promise<void>((resolve) => requestAnimationFrame(resolve))
  const change = async (action: () => void): Promise<void> => {
    written.length = 0
    action()
    await nextFrame()
  }
  await change(() => new Function(all("script").at(-1)!.textContent)())
  return {
    texts: (selector) => all(selector).map(({ textContent }) => textContent),
    written: () => written,
    press: (key) => change(() => document.dispatchEvent(new KeyboardEvent("keydown", { key }))),
    click: (selector) => change(() => all(selector)[0]!.click()),
    filter: (text) =>
      change(() => {
        const [input] = all("#filter")
        input!.value = text
        input!.dispatchEvent(new Event("input"))
      }),
    close: async () => {
      await environment.teardown(globalThis)
      Object.assign(globalThis, globals)
    }
  }
}
