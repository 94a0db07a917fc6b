import { afterEach, assert, describe, expect, it, vi } from "@effect/vitest"
import { judge, main, shuffled, summarize } from "./Main.ts"
import { mutants } from "./Mutants.ts"

afterEach(() => void vi.restoreAllMocks())

describe("npm run mutants", () => {
  it.each(
    [
      ["passes if all are found", ["Found", "Found"], 0],
      ["passes if the time is up before the last one", ["Found"], 0],
      ["fails if a search does", ["Found", "NotFound"], 1],
      ["fails if nothing is found", [], 1],
      ["fails if the program without an edit does", ["Found", "OriginalFails"], 1],
      ["fails if a named test misses its bug", ["Found", "TestMisses"], 1],
      ["fails if the simulator throws", ["Found", "Threw"], 1]
    ] as const
  )("%s", (_, verdicts, code) => {
    vi.spyOn(console, "log").mockImplementation(() => {})
    const byId = new Map(verdicts.map((verdict, at) => [`A0${at}`, verdict]))
    assert.strictEqual(summarize(byId, 2), code)
  })

  it("counts a test only if it passes without the edit, and fails with it", () => {
    const results = (["Passed", "Failed", "NotRun"] as const).map((_tag) => ({ _tag, reason: "" }))
    const counted = results.flatMap((original) =>
      results.filter((mutated) => judge(original, mutated)[0] === "Found")
        .map((mutated) => [original._tag, mutated._tag])
    )
    assert.deepStrictEqual(counted, [["Passed", "Failed"]])
  })

  it("has one order for a whole day, and another for the next", () => {
    const [morning, evening, next] = ["01T01:00Z", "01T23:00Z", "02T01:00Z"].map((time) =>
      shuffled(mutants, new Date(`2030-01-${time}`)).map(({ id }) => id)
    )
    assert.deepStrictEqual(morning, evening)
    assert.notDeepEqual(morning!.slice(0, 10), next!.slice(0, 10))
    assert.deepStrictEqual(morning!.toSorted(), mutants.map(({ id }) => id))
  })

  it.each([
    [["--only", "V01,V1"], "there is no mutant \"V1\""],
    [["--minutes", "0"], "--minutes takes a whole number above 0"],
    [["--seeds", "many"], "--seeds takes a whole number above 0"]
  ])("refuses %j", (words, message) => expect(main(".", words)).rejects.toThrow(message))
})
