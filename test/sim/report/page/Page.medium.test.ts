import { afterEach, assert, describe, it } from "@effect/vitest"
import type { TraceEvent } from "../../../../src/sim/engine/Trace.ts"
import type { Report } from "../../../../src/sim/report/Report.ts"
import * as TracePage from "../../../../src/sim/report/TracePage.ts"
import * as Simulation from "../../../../src/sim/Simulation.ts"
import * as Scenarios from "../../Scenarios.ts"
import * as SyntheticTrace from "../SyntheticTrace.ts"
import * as Browser from "./Browser.ts"

let page: Browser.Page

const open = async (report: Report): Promise<Browser.Page> => {
  const texts = { title: "seed 42", command: "raftcache sim --seed 42" }
  page = await Browser.open(TracePage.render(report, texts))
  return page
}

/** The number of the event at the cursor. */
const cursor = (): number =>
  Number(/^event ([\d,]+)/.exec(page.texts("#position")[0]!)![1]!.replaceAll(",", ""))

afterEach(() => page.close())

describe("the trace page in a browser", () => {
  it("shows the violation, and opens at it", async () => {
    await open(SyntheticTrace.report(600))
    assert.deepStrictEqual(page.texts("#verdict-title"), ["✗ committed-is-for-ever was violated"])
    assert.deepStrictEqual(page.texts("#verdict-text"), [SyntheticTrace.violationText])
    assert.strictEqual(cursor(), 600)
    assert.include(page.texts("#description")[0], SyntheticTrace.violationText)
  })

  it("draws a lane for each node and a row for each client", async () => {
    await open(SyntheticTrace.report(600))
    const names = ["n1", "n2", "n3", "n4", "n5", "client 0", "client 1", "client 2", "client 3"]
    assert.includeMembers([...page.written()], [...names, "whole run", "✗ violation"])
    assert.deepStrictEqual(page.texts("#nodes th"), names.slice(0, 5))
  })

  it("moves from event to event by keys and buttons", async () => {
    await open(SyntheticTrace.report(600))
    await page.press("ArrowLeft")
    assert.strictEqual(cursor(), 599)
    await page.press("PageUp")
    assert.strictEqual(cursor(), 499)
    await page.press("Home")
    assert.strictEqual(cursor(), 1)
    await page.click(`button[data-key="ArrowRight"]`)
    assert.strictEqual(cursor(), 2)
    await page.click("#nearby li:last-child button")
    assert.isAbove(cursor(), 2)
    await page.press("v")
    assert.strictEqual(cursor(), 600)
  })

  it("reacts to every key that its help names", async () => {
    await open(SyntheticTrace.report(600))
    const arrows = new Map([
      ["←", "ArrowLeft"],
      ["→", "ArrowRight"],
      ["↑", "ArrowUp"],
      ["↓", "ArrowDown"]
    ])
    const keys = page.texts("#help kbd").filter((key) => key !== "?" && key !== "/")
    assert.isAbove(keys.length, 15)
    for (const key of keys) {
      await page.press(arrows.get(key) ?? key)
      assert.isNotEmpty(page.written(), key)
    }
  })

  it("filters events by text", async () => {
    const report = SyntheticTrace.report(600)
    await open(report)
    const count = report.trace.filter(({ _tag }) => _tag === "Invoked").length
    await page.filter(" SET key: ")
    assert.deepStrictEqual(page.texts("#matches"), [`${count} events`])
    await page.press("ArrowLeft")
    assert.match(page.texts("#description")[0]!, /SET key:/)
    await page.filter("")
    assert.deepStrictEqual(page.texts("#matches"), [""])
  })

  it("shows the events of a real run", async () => {
    const scenario = Scenarios.scenario({ operations: Scenarios.operations(4, 500) })
    const report = Simulation.run(scenario, { record: "everything" })
    await open(report)
    assert.deepStrictEqual(page.texts("#verdict-title"), ["✓ no invariant was violated"])
    assert.strictEqual(cursor(), report.trace.length)
    await page.filter("of client 1")
    assert.deepStrictEqual(page.texts("#matches"), ["4 events"])
  })

  it("shows texts of the run as they are", async () => {
    const text = `</script><img src="x"><!-- & \${x}`
    const event: TraceEvent = { _tag: "Log", number: 1, atMicros: 7, node: text, text }
    await open(SyntheticTrace.reportOf([event]))
    assert.deepStrictEqual(page.texts("#description"), [`${text} logs: ${text}`])
    assert.include(page.texts("#nodes th"), text)
    assert.lengthOf(page.texts("img"), 0)
  })

  it("says that there is no trace", async () => {
    await open(SyntheticTrace.reportOf([]))
    assert.deepStrictEqual(page.texts("#position"), ["No trace was recorded."])
    await page.press("ArrowLeft")
  })
})
