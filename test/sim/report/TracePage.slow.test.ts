import { assert, describe, it } from "@effect/vitest"
import { createHash } from "node:crypto"
import type { TraceEvent } from "../../../src/sim/engine/Trace.ts"
import * as Colours from "../../../src/sim/report/page/Colours.ts"
import * as EventRows from "../../../src/sim/report/page/EventRows.ts"
import type { PageData } from "../../../src/sim/report/page/PageData.ts"
import type { Report } from "../../../src/sim/report/Report.ts"
import * as TracePage from "../../../src/sim/report/TracePage.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import * as Scenarios from "../Scenarios.ts"
import * as SyntheticTrace from "./SyntheticTrace.ts"

const texts = { title: "seed 42", command: "raftcache sim --seed 42" }
const render = (report: Report): string => TracePage.render(report, texts)

const between = (page: string, start: string, end: string): string => {
  const from = page.lastIndexOf(start) + start.length
  return page.slice(from, page.indexOf(end, from))
}

const dataOf = (page: string): PageData => JSON.parse(between(page, `id="data">`, "</script>"))

describe("a trace page", () => {
  it.each([0, 1, 60, 60_000])("contains all %d events", (count) => {
    const report = count === 0 ? SyntheticTrace.reportOf([]) : SyntheticTrace.report(count)
    assert.lengthOf(report.trace, count)
    assert.deepStrictEqual(EventRows.decode(dataOf(render(report))), report.trace)
  })

  it("contains the events of a real run", () => {
    const scenario = Scenarios.scenario({ operations: Scenarios.operations(4, 500) })
    const report = Simulation.run(scenario, { record: "everything" })
    const events = EventRows.decode(dataOf(render(report)))
    assert.deepStrictEqual(events, report.trace)
    assert.isTrue(events.some((event) => event._tag === "Answered" && event.outcome === "done"))
  })

  it("needs less than 100 bytes per event", () => {
    assert.isBelow(render(SyntheticTrace.report(60_000)).length, 60_000 * 100)
  })

  it("is the same for the same report", () => {
    assert.strictEqual(render(SyntheticTrace.report(60)), render(SyntheticTrace.report(60)))
  })

  it("loads nothing from the network", () => {
    const page = render(SyntheticTrace.report(60))
    assert.notMatch(page, /https?:|\/\/\w+\.\w|\b(src|href)=|@import|url\(|fetch\(|import\(/)
    assert.include(page, "default-src 'none'")
  })

  it("permits no script but its own", () => {
    const page = render(SyntheticTrace.report(60))
    const hash = createHash("sha256").update(between(page, "<script>", "</script>"))
    assert.include(page, `script-src 'sha256-${hash.digest("base64")}'"`)
  })

  it("defines all colours of its script, for light and dark mode", () => {
    const page = render(SyntheticTrace.report(60))
    Colours.read((name) => {
      assert.lengthOf(page.match(new RegExp(`--${name}:`, "g")) ?? [], 2, name)
      return ""
    })
  })

  it("escapes texts in its script, its title and its markup", () => {
    const text = `</script><script>alert("1")</script><!-- ' " & \u2028 \${x} $& \\`
    const event: TraceEvent = { _tag: "Log", number: 1, atMicros: 7, node: text, text }
    const report = SyntheticTrace.reportOf([event])
    const page = TracePage.render(report, { title: text, command: text })
    const plain = render(SyntheticTrace.reportOf([]))
    for (const each of [/<script/g, /<\/script/g, /<!--/g]) {
      assert.strictEqual(page.match(each)?.length, plain.match(each)?.length)
    }
    assert.include(page, "<title>&#60;/script&#62;")
    assert.deepInclude(dataOf(page), { title: text, command: text })
    assert.deepStrictEqual(EventRows.decode(dataOf(page)), [event])
  })

  it("shows the bytes of requests", () => {
    const { scenario } = dataOf(render(SyntheticTrace.reportOf([])))
    assert.include(JSON.stringify(scenario), String.raw`"bytes":"SET\\x00"`)
  })
})
