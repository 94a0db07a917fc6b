import { assert, describe, it } from "@effect/vitest"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import * as Demo from "../../../src/cli/sim/Demo.ts"
import * as DemoStory from "../../../src/cli/sim/DemoStory.ts"

const simulator = join(import.meta.dirname, "../../../src/sim/")

/** What each story contains, in this order. `term` is that of the first leader. */
const whole = (term: number) => [
  new RegExp(`n\\d is elected: it leads term ${term}\n`),
  new RegExp(`followers of n\\d in term ${term}: n\\d`),
  /set color "blue"; n\d answers client 1: OK/,
  /mget color visits: \["blue", "1"\], answered by n1, n2, n3/,
  /all nodes have the same log; by [\d,]+ ms, all had applied its \d+ entries/,
  /n\d is cut off\n/,
  // The others may elect a leader before or after the old one notices that it is alone.
  new RegExp(
    `(?=[^]*n\\d no longer leads term ${term}: no majority answers\n[^]*client 6 is told)`
  ),
  /n\d is elected: it leads term (\d+)\n/,
  /client 6 is told by n\d: the outcome is not known/,
  /cut off, answered no write and no read; still waiting: incrby visits 2\n/,
  /the other nodes had a leader after \d+ ms, and acknowledged a write after \d+ ms\n/,
  /n\d is connected again\n/,
  /n\d drops entr.* of its log, never committed\n/,
  /n\d answers client 9: 3 /,
  /mget color visits: \["green", "3"\], answered by n1, n2, n3\n/,
  /all nodes have the same log; by [\d,]+ ms, all had applied its \d+ entries/,
  /6 of 6 requests are done; .* with no elections\n/,
  /These invariants held after each of [\d,]+ events: one-leader-per-term/,
  /n1 .* state ([0-9a-f]{16})\nn2 .* state \1\nn3 .* state \1\n/
]

const texts = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11].map((seed) =>
  [seed, Demo.describe(Demo.simulate(seed, 3))] as const
)

describe("raftcache demo", () => {
  it.each(texts)("prints a complete story for seed %i, in short lines", (_, text) => {
    let rest = text
    for (const part of whole(1)) {
      const found = part.exec(rest)
      assert.isNotNull(found, `${part} is not in what follows:\n${rest}`)
      rest = rest.slice(found!.index + found![0].length)
    }
    for (const line of text.split("\n")) assert.isAtMost(line.length, DemoStory.COLUMNS_LIMIT, line)
    assert.isAtMost(text.split("\n").length, 60)
  })

  it("prints the same story for the same seed, and another one for another seed", () => {
    assert.strictEqual(Demo.describe(Demo.simulate(1, 3)), texts[0]![1])
    assert.notStrictEqual(texts[0]![1], texts[1]![1])
  })

  it("supports five nodes, and prints the command that repeats the run", () => {
    const text = Demo.describe(Demo.simulate(2, 5))
    assert.match(text, /by n1, n2, n3, n4, n5\n/)
    assert.include(text, "raftcache demo --seed 2 --nodes 5 ")
  })

  it("reports if there was no election or if logs differ", () => {
    const { digests, report } = Demo.simulate(1, 3)
    const cut = report.trace.findIndex(({ _tag }) => _tag === "Fault")
    const healed = report.trace.findIndex((each) => each._tag === "Fault" && each.phase === "ends")
    const lonely = report.trace.filter((event, at) =>
      at <= cut || at >= healed || event._tag === "Invoked"
    ).slice(0, cut + 8)
    const text = DemoStory.describe({ ...report, trace: lonely }, digests, "")
    assert.include(text, "=> the other nodes elected no leader")
    assert.notInclude(text, "is elected: it leads term 2")
    const applied = report.trace.findIndex((each) =>
      each._tag === "State" && each.state.applied > 1
    )
    const early = DemoStory.describe(
      { ...report, trace: report.trace.slice(0, applied + 1) },
      digests,
      ""
    )
    assert.include(early, "=> not all logs are equal; entries applied: n1 ")
    assert.include(early, "=> nothing was cut off")
  })

  it("reports a violated invariant instead of the list of invariants", () => {
    const { digests, report } = Demo.simulate(1, 3)
    const violation = { oracle: "durable", message: "n1 lost it", atMicros: 7, event: 12 }
    const text = DemoStory.describe({ ...report, violation }, digests, "")
    assert.include(text, "Invariant violated at event 12: durable: n1 lost it")
    assert.notInclude(text, "held after")
  })

  it("names only invariants that the simulator checks", () => {
    const source = readdirSync(simulator, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".ts") && !file.includes("Story"))
      .map((file) => readFileSync(simulator + file, "utf8")).join("")
    for (const name of [...DemoStory.ALWAYS, ...DemoStory.AT_THE_END]) {
      assert.include(source, `"${name}"`)
    }
  })
})
