import { assert, describe, it } from "@effect/vitest"
import {
  EXAMINED_ENTRIES,
  REMEMBERED_KEYS,
  UnappliedKeys
} from "../../../src/node/requests/UnappliedKeys.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as Entries from "../../../src/raft/Entry.ts"
import * as EntryIds from "../../../src/raft/EntryId.ts"
import * as Logs from "../../../src/raft/Log.ts"
import type { Footprint } from "../../../src/service/StateMachine.ts"
import * as Proposal from "../../../src/wire/Proposal.ts"

/** Each command is its own footprint, as JSON. `null` may touch everything. */
const entriesOf = (term: number, first: number, footprints: ReadonlyArray<Footprint | null>) =>
  footprints.map((footprint, at) => {
    const command = Buffer.from(JSON.stringify(footprint))
    const proposal = { client: "0123456789abcdef", epoch: 1, sequence: first + at, command }
    return Entries.command(term, first + at, Proposal.encode(proposal))
  })

const logOf = (...footprints: ReadonlyArray<Footprint | null>) =>
  Logs.fromEntries(entriesOf(1, 1, footprints), EntryIds.zero)

const make = () => {
  const counted = { examined: 0 }
  const unapplied = new UnappliedKeys((command) => {
    counted.examined += 1
    return JSON.parse(Buffer.from(command).toString()) ?? undefined
  })
  const isFree = (log: Logs.Log, applied: number, key?: string, horizon = log.last) =>
    unapplied.timeIfUntouched(log, applied, horizon, key === undefined ? key : [key]) !== undefined
  return { counted, isFree, unapplied }
}

describe("while entries wait to be applied", () => {
  const log = logOf({ keys: ["a"] }, { keys: ["b"] }, { keys: [], timeMillis: 70 })

  it("a key is free when the last entry that touches it is applied", () => {
    const { counted, isFree } = make()
    const freeKeys = (applied: number) => ["a", "b", "c"].filter((key) => isFree(log, applied, key))
    assert.deepStrictEqual([0, 1, 2].map(freeKeys), [["c"], ["a", "c"], ["a", "b", "c"]])
    assert.strictEqual(counted.examined, 3)
  })

  it("the first command at a new feature level touches every key, whose size it may change", () => {
    const raised = Entries.configuration(1, 1, { ...Configurations.bootstrap(["n1"]), index: 1 })
    const log = Logs.fromEntries(
      [raised, ...entriesOf(1, 2, [{ keys: [] }, { keys: [] }])],
      EntryIds.zero
    )
    assert.deepStrictEqual([0, 1, 2].map((applied) => make().isFree(log, applied, "c")), [
      false,
      false,
      true
    ])
  })

  it("entries beyond the horizon do not count", () => {
    assert.isTrue(make().isFree(log, 0, "b", 1))
  })

  it("a read goes by the latest time among them", () => {
    assert.strictEqual(make().unapplied.timeIfUntouched(log, 0, 3, ["c"]), 70)
  })

  it("a read that names no keys waits for all of them", () => {
    assert.deepStrictEqual([make().isFree(log, 2), make().isFree(log, 3)], [false, true])
  })

  it("entries that another leader has replaced are examined again", () => {
    const { isFree } = make()
    assert.isTrue(isFree(log, 0, "c"))
    const replaced = log.truncate(2).append(entriesOf(2, 2, [{ keys: ["c"] }, { keys: [] }]))
    assert.deepStrictEqual([isFree(replaced, 0, "b"), isFree(replaced, 0, "c")], [true, false])
  })

  it.each<[string, Footprint | null]>([
    ["whose keys are not known", null],
    ["with too many keys", { keys: Array.from({ length: REMEMBERED_KEYS + 1 }, String) }]
  ])("no key is free before an entry %s", (_, footprint) => {
    const { isFree } = make()
    const wide = logOf(footprint, { keys: ["a"] })
    assert.deepStrictEqual([isFree(wide, 0, "c"), isFree(wide, 1, "c")], [false, true])
  })

  it("no key is free before a snapshot is loaded", () => {
    const installed = Logs.fromEntries([], EntryIds.make(1, 5))
    assert.isFalse(make().isFree(installed, 2, "c"))
  })

  it("a long backlog is not examined", () => {
    const { counted, isFree } = make()
    const backlog = logOf(...Array.from({ length: EXAMINED_ENTRIES + 1 }, () => ({ keys: [] })))
    assert.deepStrictEqual([isFree(backlog, 0, "c"), counted.examined], [false, 0])
  })
})
