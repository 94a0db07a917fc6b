import { describe, expect, it } from "@effect/vitest"
import * as Command from "../../../src/contract/Command.ts"
import * as Settings from "../../../src/redis/state/Settings.ts"

const make = () => {
  const values = { size: 5, mood: "glad" as "glad" | "sad" }
  const settings = [
    Settings.fixed("shape", () => "round"),
    Settings.integer("size", { min: 1, max: 9 }, () => values.size, (value) => {
      values.size = value
    }),
    Settings.choice("mood", ["glad", "sad"], () => values.mood, (value) => {
      values.mood = value
    })
  ]
  return {
    values,
    get: (...patterns: ReadonlyArray<string>) => {
      const steps = Settings.matching(settings, Command.words(...patterns))
      for (;;) {
        const { done, value } = steps.next()
        if (done === true) return value
      }
    },
    set: (...pairs: ReadonlyArray<string>) => Settings.change(settings, Command.words(...pairs))
  }
}

const failed = (name: string, why: string) =>
  `ERR CONFIG SET failed (possibly related to argument '${name}') - ${why}`

const unknown = (name: string) =>
  `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`

describe("a setting", () => {
  it("is returned once if any of the patterns matches it", () => {
    const { get } = make()
    expect(get("s*", "size")).toEqual([["shape", "round"], ["size", "5"]])
    expect(get("[MS]*[DE]")).toEqual([["shape", "round"], ["size", "5"], ["mood", "glad"]])
    expect(get("siz", "sizes", "?ize?")).toEqual([])
  })

  it("is returned under the name as requested", () => {
    const { get } = make()
    expect(get("SIZE", "size")).toEqual([["SIZE", "5"]])
  })

  it("is changed by a valid value", () => {
    const { get, set, values } = make()
    expect(set("SIZE", "7", "mood", "Sad")).toBeUndefined()
    expect(values).toEqual({ size: 7, mood: "sad" })
    expect(get("*")).toEqual([["shape", "round"], ["size", "7"], ["mood", "sad"]])
  })

  it("can be set to its current value even if it is immutable", () => {
    const { set, values } = make()
    expect(set("shape", "round", "size", "6")).toBeUndefined()
    expect(values.size).toBe(6)
    expect(set("Shape", "square")).toBe(failed("Shape", "can't set immutable config"))
  })

  it.each([
    [["size", "x"], failed("size", "argument couldn't be parsed into an integer")],
    [["SIZE", "0"], failed("size", "argument must be between 1 and 9 inclusive")],
    [["size", "10"], failed("size", "argument must be between 1 and 9 inclusive")],
    [["mood", "sad", "size", ""], failed("size", "argument couldn't be parsed into an integer")],
    [["mood", "odd"], failed("mood", "argument(s) must be one of the following: glad, sad")],
    [["size", "6", "SIZE", "7"], failed("SIZE", "duplicate parameter")],
    [["mood", "sad", "size"], "ERR syntax error"],
    [["mood", "odd", "no\r\nne", "1"], unknown("no  ne")]
  ])("is not changed by %j, nor are the other settings in the same command", (pairs, error) => {
    const { set, values } = make()
    expect(set(...pairs)).toBe(error)
    expect(values).toEqual({ size: 5, mood: "glad" })
  })
})
