/**
 * Opens the write-ahead log, writes to it, and stops it by a disk failure at any operation, with or
 * without a power failure, several times in a row. Whatever unsynced data survives, recovery must
 * find the state after one of the calls of `persist`, and not lose any call that has returned.
 */
import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import * as fc from "fast-check"
import type { Persist } from "../../src/raft/Action.ts"
import type { Recovered } from "../../src/service/Storage.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import { runs } from "../Long.ts"
import { turn } from "../Turn.ts"
import { attempt } from "./log/LogOnMemory.ts"
import { entry, persist } from "./log/StorageContract.ts"

type State = Pick<Recovered, "entries" | "hardState">

/** A write to any log. `finish` adds what depends on the state of the log. */
interface Draft {
  readonly truncate: number
  readonly append: ReadonlyArray<number>
  readonly votes: boolean
}

interface Life {
  readonly calls: ReadonlyArray<ReadonlyArray<Draft>>
  /** The disk fails at this operation and at every later one. */
  readonly operations: number
  /**
   * The share of unsynced data that survives a power failure at the end, in eighths. Undefined: no
   * power failure, so the page cache survives.
   */
  readonly powerCut: { readonly steps: number; readonly names: number } | undefined
}

const draft: fc.Arbitrary<Draft> = fc.record({
  truncate: fc.oneof({ arbitrary: fc.constant(0), weight: 3 }, { arbitrary: fc.nat(5), weight: 1 }),
  append: fc.array(fc.oneof(fc.nat(30), fc.nat(700)), { maxLength: 4 }),
  votes: fc.boolean()
})

const part = fc.oneof(fc.constantFrom(0, 8), fc.nat(8))

const life: fc.Arbitrary<Life> = fc.record({
  calls: fc.array(fc.array(draft, { maxLength: 3 }), { maxLength: 6 }),
  operations: fc.nat(40),
  powerCut: fc.option(fc.record({ steps: part, names: part }), { nil: undefined, freq: 3 })
})

/** The writes of a call to a log in the state `before`, and its state after them. */
const finish = (drafts: ReadonlyArray<Draft>, before: State) => {
  let state = before
  const writes = drafts.map(({ append: sizes, truncate, votes }): Persist => {
    const kept = state.entries.slice(0, Math.max(0, state.entries.length - truncate))
    const term = state.hardState.term + (votes ? 1 : 0)
    const append = sizes.map((bytes, at) => entry(kept.length + 1 + at, term, bytes))
    const hardState = { term, vote: term % 2 === 0 ? undefined : `n${term}` }
    const write = persist({
      truncateFrom: kept.length < state.entries.length ? kept.length + 1 : undefined,
      append,
      hardState: votes ? hardState : undefined
    })
    state = { entries: [...kept, ...append], hardState: votes ? hardState : state.hardState }
    return write
  })
  return { writes, after: state }
}

/** Runs the log once. Returns the states that recovery may find afterwards. */
const live = (
  disk: MemoryDisk.MemoryDisk,
  { calls, operations }: Life,
  possible: ReadonlyArray<State>,
  onOpen: (start: number) => void
): ReadonlyArray<State> => {
  let left = operations
  disk.fault = () => left-- > 0 ? undefined : "Failed"
  const given = { segmentLimitBytes: 600 }
  const outcome = attempt(disk, ({ persist, recovered: { entries, hardState, start } }) => {
    assert.deepInclude(possible, { entries, hardState })
    onOpen(start)
    let state: State = { entries, hardState }
    for (const drafts of calls) {
      const { after, writes } = finish(drafts, state)
      if (Result.isFailure(persist(writes))) return [state, after]
      state = after
    }
    return [state]
  }, given)
  disk.fault = () => undefined
  if (Result.isSuccess(outcome)) return outcome.success
  assert.strictEqual(outcome.failure.reason, "Failed", outcome.failure.message)
  return possible
}

describe("the write-ahead log", () => {
  it("recovers the state after the last completed call or a later one, after any crash", async () => {
    await fc.assert(
      fc.property(fc.array(life, { minLength: 1, maxLength: 6 }), async (lives) => {
        await turn()
        const disk = MemoryDisk.make()
        const starts: Array<number> = []
        const onOpen = (start: number) => starts.push(start)
        let possible: ReadonlyArray<State> = [{
          entries: [],
          hardState: { term: 0, vote: undefined }
        }]
        for (const life of lives) {
          possible = live(disk, life, possible, onOpen)
          const { powerCut } = life
          if (powerCut === undefined) continue
          MemoryDisk.crash(disk, {
            steps: (_, count) => Math.floor(count * powerCut.steps / 8),
            names: (count) => Math.floor(count * powerCut.names / 8)
          })
        }
        const last: Life = { calls: [], operations: 1000, powerCut: undefined }
        live(disk, last, possible, onOpen)
        assert.deepStrictEqual(starts, [...new Set(starts)].sort((one, other) => one - other))
      }),
      { numRuns: runs(300) }
    )
  })
})
