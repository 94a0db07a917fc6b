/** What happy-dom cannot show: the Content-Security-Policy, the layout and the canvas. */
import { assert, it } from "@effect/vitest"
import * as TracePage from "../../../../src/sim/report/TracePage.ts"
import * as Chromium from "../../../Chromium.ts"
import * as SyntheticTrace from "../SyntheticTrace.ts"

const textOf = (id: string) => `document.getElementById("${id}").textContent`

/** The number of different colours on the timeline. */
const COLOURS = `new Set(new Uint32Array(
  timeline.getContext("2d").getImageData(0, 0, timeline.width, timeline.height).data.buffer
)).size`

it.skipIf(!Chromium.isInstalled)("the trace page is drawn in Chromium, and follows keys", () => {
  const html = TracePage.render(SyntheticTrace.report(600), { title: "seed 42", command: "" })
  return Chromium.withPage(`data:text/html,${encodeURIComponent(html)}`, async (page) => {
    assert.strictEqual(await page.evaluate(textOf("verdict-text")), SyntheticTrace.violationText)
    assert.isAbove(await page.evaluate<number>(COLOURS), 20)
    await page.press("ArrowLeft")
    assert.match(await page.evaluate(textOf("position")), /^event 599 /)
    assert.deepStrictEqual(page.errors, [])
  })
})
