import { assert, describe, it } from "@effect/vitest"
import type { Persist } from "../../../src/raft/Action.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as Entry from "../../../src/raft/Entry.ts"
import * as EntryId from "../../../src/raft/EntryId.ts"
import type { Recovered } from "../../../src/service/Storage.ts"
import { DurableState, sameBytes } from "../../../src/sim/oracles/DurableState.ts"

const write = (changes: Partial<Persist>): Persist => ({
  _tag: "Persist",
  seq: 1,
  hardState: undefined,
  truncateFrom: undefined,
  append: [],
  ...changes
})

const entry = (index: number, term = 1, byte = index): Entry.Entry =>
  Entry.command(term, index, Uint8Array.of(byte))

const found = (
  entries: ReadonlyArray<Entry.Entry>,
  term = 0,
  vote: string | undefined = undefined
): Recovered => ({
  identity: { clusterId: "0123456789abcdef", nodeId: "n1", incarnation: "00000000000000f1" },
  start: 1,
  lineage: { start: 1, processes: ["first"] },
  hardState: { term, vote },
  isBlank: false,
  mayLackEntries: false,
  bootstrap: Configurations.none,
  snapshot: undefined,
  base: EntryId.zero,
  entries,
  memory: []
})

const promised = (...writes: ReadonlyArray<Persist>): DurableState => {
  const self = new DurableState()
  self.begin(writes)
  self.done()
  return self
}

const two = (): DurableState => promised(write({ append: [entry(1), entry(2)] }))

const fine = { wrong: undefined, hadMore: false }

describe("the durable state of a node", () => {
  it("is empty at first", () => {
    const self = new DurableState()
    assert.strictEqual(self.termAt(0), 0)
    assert.isUndefined(self.termAt(1))
    assert.deepStrictEqual(self.hardState, { term: 0, vote: undefined })
    assert.deepStrictEqual(self.recovered(found([])), fine)
  })

  it("contains a write only after the storage has reported it durable", () => {
    const self = new DurableState()
    self.begin([write({ append: [entry(1)], hardState: { term: 1, vote: "n2" } })])
    assert.isUndefined(self.termAt(1))
    assert.strictEqual(self.hardState.term, 0)
    self.done()
    assert.strictEqual(self.termAt(1), 1)
    assert.deepStrictEqual(self.hardState, { term: 1, vote: "n2" })
  })

  it("follows truncations and appends in order", () => {
    const self = promised(
      write({ append: [entry(1), entry(2), entry(3)] }),
      write({ truncateFrom: 2, append: [entry(2, 5)] })
    )
    assert.deepStrictEqual([1, 2, 3].map((index) => self.termAt(index)), [1, 5, undefined])
  })

  it("keeps the term and the vote if a later write does not contain them", () => {
    const self = promised(write({ hardState: { term: 3, vote: "n1" } }), write({}))
    assert.deepStrictEqual(self.hardState, { term: 3, vote: "n1" })
  })
})

describe("a recovery", () => {
  it("is correct if it finds exactly the durable state", () => {
    assert.deepStrictEqual(two().recovered(found([entry(1), entry(2)])), fine)
  })

  it.each<readonly [string, Recovered, RegExp]>([
    ["fewer entries", found([entry(1)]), /2 entries were durable, but 1 were recovered/],
    ["more entries", found([entry(1), entry(2), entry(3)]), /2 entries .* 3 were recovered/],
    ["an entry of another term", found([entry(1), entry(2, 2)]), /recovered entry 2 differs/],
    ["an entry of other bytes", found([entry(1, 1, 9), entry(2)]), /recovered entry 1 differs/],
    ["another kind of entry", found([Entry.noop(1, 1), entry(2)]), /recovered entry 1 differs/],
    ["another term", found([entry(1), entry(2)], 1), /term 0 .* were durable, but term 1/],
    ["a vote", found([entry(1), entry(2)], 0, "n3"), /vote for nobody .* vote n3 were recovered/]
  ])("is incorrect if it finds %s", (_, recovered, words) => {
    const { hadMore, wrong } = two().recovered(recovered)
    assert.match(wrong!, words)
    assert.isFalse(hadMore)
  })

  const half = (): DurableState => {
    const self = two()
    self.begin([write({ append: [entry(3)] }), write({ append: [entry(4)] })])
    return self
  }

  it("may find a complete pending write, which is durable from then on", () => {
    const self = half()
    const all = found([1, 2, 3, 4].map((index) => entry(index)))
    assert.deepStrictEqual(self.recovered(all), { wrong: undefined, hadMore: true })
    assert.strictEqual(self.termAt(4), 1)
    assert.deepStrictEqual(self.recovered(all), fine)
  })

  it("may find no pending write, which is then lost", () => {
    const self = half()
    assert.deepStrictEqual(self.recovered(found([entry(1), entry(2)])), fine)
    assert.isUndefined(self.termAt(3))
    assert.isDefined(self.recovered(found([1, 2, 3, 4].map((index) => entry(index)))).wrong)
  })

  it("must not find a part of a pending write", () => {
    assert.match(
      half().recovered(found([1, 2, 3].map((index) => entry(index)))).wrong!,
      /3 were recovered/
    )
  })
})

describe("a disk that is replaced", () => {
  it("is empty, but its earlier entries are still known", () => {
    const self = two()
    assert.isTrue(self.hasHeld(2, 1))
    self.wipe()
    assert.isTrue(self.wasWiped)
    assert.isUndefined(self.termAt(2))
    assert.isTrue(self.hasHeld(2, 1))
    assert.isFalse(self.hasHeld(2, 2))
    assert.isFalse(self.hasHeld(3, 1))
    assert.deepStrictEqual(self.recovered(found([])), fine)
  })

  it("is checked like a new one, and only its first contents are remembered", () => {
    const self = two()
    self.wipe()
    self.begin([write({ append: [entry(1, 7)] })])
    self.done()
    self.wipe()
    assert.isTrue(self.hasHeld(1, 1))
    assert.isFalse(self.hasHeld(1, 7))
    assert.isDefined(self.recovered(found([entry(1)])).wrong)
  })
})

describe("bytes", () => {
  it("are equal if their contents and lengths are", () => {
    assert.isTrue(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 2)))
    assert.isFalse(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 3)))
    assert.isFalse(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1)))
    assert.isFalse(sameBytes(Uint8Array.of(), Uint8Array.of(0)))
  })
})
