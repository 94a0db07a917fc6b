import { assert, describe, it } from "@effect/vitest"
import type { Entry } from "../../src/raft/Entry.ts"
import { equals } from "../../src/raft/Entry.ts"
import * as Log from "../../src/raft/Log.ts"
import { command, commands, id } from "./Fixtures.ts"
import { insist } from "./Insist.ts"
import { Rng } from "./Rng.ts"

const equal = assert.deepStrictEqual

const toArray = (log: Log.Log): ReadonlyArray<Entry> => Log.slice(log, 1, log.last, Infinity)

/** The terms of its entries are 1 1 3 3 3 6. */
const log = Log.fromEntries(commands(1, 1, 1, 3, 3, 3, 6))

describe("a log", () => {
  it("returns the entries that were appended, and undefined for any other index", () => {
    equal(toArray(log), commands(1, 1, 1, 3, 3, 3, 6))
    for (const index of [0, 7, -1, 0.5, Number.NaN, Infinity]) assert.isUndefined(log.at(index))
  })

  it("returns the term at each index: 0 before the first entry, undefined after the last", () => {
    equal([0, 1, 3, 6, 7].map((index) => Log.termAt(log, index)), [0, 1, 3, 6, undefined])
    equal([Log.lastId(log), Log.lastId(Log.empty)], [id(6, 6), id(0, 0)])
  })

  it("has an entry if index and term match, and always the position before the first one", () => {
    equal([id(3, 4), id(3, 2), id(6, 7), id(0, 0)].map((at) => Log.has(log, at)), [
      true,
      false,
      false,
      true
    ])
  })

  it("returns itself if nothing is appended or truncated", () => {
    assert.strictEqual(log.append([]), log)
    assert.strictEqual(log.truncate(7), log)
  })

  it("can be truncated completely and appended to again", () => {
    const anew = log.truncate(1).append(commands(1, 9))
    equal([toArray(anew), toArray(log).length], [commands(1, 9), 6])
    equal(log.truncate(0).last, 0)
  })

  it("forgets compacted entries, but still knows the term of the last one", () => {
    const rest = log.compact(3)
    equal([rest.base, rest.last, toArray(rest).length], [id(3, 3), 6, 0])
    equal(Log.slice(rest, 4, 6, Infinity), commands(4, 3, 3, 6))
    equal([0, 2, 3, 4, 7].map((index) => Log.termAt(rest, index)), [
      undefined,
      undefined,
      3,
      3,
      undefined
    ])
    equal(toArray(log), commands(1, 1, 1, 3, 3, 3, 6))
    assert.strictEqual(rest.compact(2), rest)
    equal(rest.truncate(1).last, 3)
  })

  it("can begin after an entry that it has never had", () => {
    const anew = Log.after(id(4, 2_000))
    equal([Log.lastId(anew), anew.at(2_000), Log.termAt(anew, 2_000)], [id(4, 2_000), undefined, 4])
    const longer = anew.append(commands(2_001, 4, 5))
    equal(Log.slice(longer, 2_001, 2_002, Infinity), commands(2_001, 4, 5))
    equal(longer.compact(2_002).last, 2_002)
  })

  it("cannot match a log that ends before its first entry", () => {
    const rest = log.compact(3)
    equal(Log.lastPossibleMatch(rest, id(3, 5)), id(3, 5))
    equal(Log.lastPossibleMatch(rest, id(3, 3)), id(3, 3))
    equal(Log.lastPossibleMatch(rest, id(1, 5)), id(0, 0))
    equal(Log.lastPossibleMatch(rest, id(1, 2)), id(0, 0))
  })

  it("is not changed by operations on newer versions of it", () => {
    const longer = log.append(commands(7, 6))
    const other = log.append(commands(7, 8))
    const shorter = longer.truncate(3)
    const rewritten = shorter.append(commands(3, 9))
    equal([log, longer, other, shorter, rewritten].map((each) => Log.lastId(each)), [
      id(6, 6),
      id(6, 7),
      id(8, 7),
      id(1, 2),
      id(9, 3)
    ])
    equal(toArray(longer), commands(1, 1, 1, 3, 3, 3, 6, 6))
  })

  it("has the same entries as a separate array for each version, in random operations", () => {
    for (let seed = 0; seed < 12; seed++) {
      const rng = new Rng(seed)
      const versions: Array<{ readonly log: Log.Log; readonly model: ReadonlyArray<Entry> }> = [
        { log: Log.empty, model: [] }
      ]
      for (let i = 0; i < 60; i++) {
        const { log, model } = rng.chance(0.5)
          ? versions[versions.length - 1]!
          : rng.pick(versions)
        // Choose batches and positions on both sides of a page boundary.
        const size = rng.chance(0.5) ? rng.between(1, 3) : rng.between(1, 1100)
        const from = rng.chance(0.5)
          ? model.length - rng.below(3)
          : 1 + rng.below(model.length + 1)
        const added = Array.from(
          { length: size },
          (_, at) => command(i, model.length + 1 + at, seed)
        )
        versions.push(
          rng.chance(0.7)
            ? { log: log.append(added), model: [...model, ...added] }
            : { log: log.truncate(from), model: model.slice(0, Math.max(0, from - 1)) }
        )
      }
      for (const { log, model } of versions) {
        insist(log.last === model.length, "the length", seed)
        insist(model.every((entry, at) => equals(entry, log.at(at + 1)!)), "the entries", seed)
        insist(log.at(log.last + 1) === undefined, "nothing beyond", seed)
      }
    }
  })
})

describe("a slice of a log", () => {
  it("has as many entries as fit into its size limit, but at least one", () => {
    const indexes = (from: number, upTo: number, limitBytes: number) =>
      Log.slice(log, from, upTo, limitBytes).map(({ index }) => index)
    equal(indexes(2, 5, Infinity), [2, 3, 4, 5])
    equal(indexes(2, 5, 66), [2, 3]) // a command of one byte has 33 bytes
    equal(indexes(2, 5, 65), [2])
    equal(indexes(2, 5, 0), [2])
    equal(indexes(5, 99, Infinity), [5, 6])
    equal(indexes(7, 99, Infinity), [])
    equal(indexes(4, 3, Infinity), [])
  })

  it("has the same size as the range of its entries", () => {
    equal(
      [Log.rangeBytes(log, 2, 4), Log.rangeBytes(log, 5, 99), Log.rangeBytes(log, 4, 3)],
      [99, 66, 0]
    )
  })
})

describe("the last position at which another log can match this one", () => {
  it.each([
    ["the other log's end if this log has that entry", id(3, 4), id(3, 4)],
    ["the end of this log if the other one is longer", id(6, 9), id(6, 6)],
    ["the last entry whose term is not newer than the other log's last", id(2, 5), id(1, 2)],
    ["the same entry if the other log is longer", id(5, 9), id(3, 5)],
    ["the other log's end if this log has an older term there", id(9, 2), id(1, 2)],
    ["the beginning if all terms in this log are newer", id(0, 0), id(0, 0)]
  ])("is %s", (_, last, expected) => {
    equal(Log.lastPossibleMatch(log, last), expected)
  })

  it("is the beginning if this log is empty", () => {
    equal(Log.lastPossibleMatch(Log.empty, id(5, 9)), id(0, 0))
  })
})
