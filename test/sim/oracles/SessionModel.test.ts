import { assert, describe, it } from "@effect/vitest"
import * as Entry from "../../../src/raft/Entry.ts"
import { SessionModel } from "../../../src/sim/oracles/SessionModel.ts"
import * as Proposal from "../../../src/wire/Proposal.ts"

const ONE = "00000000000000a1"
const OTHER = "00000000000000b2"

/** Client, epoch and sequence number of a proposal, which may be a skip. */
type Position = readonly [client: string, epoch: number, sequence: number, skip?: "skip"]

/** The indexes of commands that must take effect (`at`), and of those that are dropped (`vain`). */
const due = (...log: ReadonlyArray<Position>) => {
  const model = new SessionModel()
  const dropped: Array<number> = []
  for (const [at, [client, epoch, sequence, skip]] of log.entries()) {
    const command = skip === undefined ? Uint8Array.of(at) : undefined
    const bytes = Proposal.encode({ client, epoch, sequence, command })
    if (!model.commit(Entry.command(1, at + 1, bytes))) dropped.push(at + 1)
  }
  for (const { command, index } of model.commands) {
    assert.deepStrictEqual(command, Uint8Array.of(index - 1))
  }
  return { at: model.commands.map(({ index }) => index), dropped }
}

describe("the session model", () => {
  it("applies the commands of each client in order, independent of other clients", () => {
    assert.deepStrictEqual(due([ONE, 1, 1], [OTHER, 1, 1], [ONE, 1, 2], [OTHER, 1, 2]).at, [
      1,
      2,
      3,
      4
    ])
  })

  it("applies each sequence number once", () => {
    assert.deepStrictEqual(due([ONE, 1, 1], [ONE, 1, 1], [ONE, 1, 2], [ONE, 1, 1]), {
      at: [1, 3],
      dropped: [2, 4]
    })
  })

  it("drops a command that arrives before its predecessor", () => {
    assert.deepStrictEqual(due([ONE, 1, 2], [ONE, 1, 1], [ONE, 1, 3], [ONE, 1, 2], [ONE, 1, 3]), {
      at: [2, 4, 5],
      dropped: [1, 3]
    })
  })

  it("counts a skip without applying anything", () => {
    assert.deepStrictEqual(due([ONE, 1, 1, "skip"], [ONE, 1, 1], [ONE, 1, 2]), {
      at: [3],
      dropped: [2]
    })
  })

  it("starts again at 1 for each epoch, and drops commands of older epochs", () => {
    assert.deepStrictEqual(
      due([ONE, 1, 1], [ONE, 3, 1], [ONE, 1, 2], [ONE, 2, 1], [ONE, 3, 2], [OTHER, 1, 1]).at,
      [1, 2, 5, 6]
    )
  })

  it("drops commands of older epochs even after a command that was out of order", () => {
    assert.deepStrictEqual(due([ONE, 2, 7], [ONE, 1, 1], [ONE, 2, 1]).at, [3])
  })

  it("ignores commands that are not proposals", () => {
    const model = new SessionModel()
    assert.isFalse(model.commit(Entry.command(1, 1, Uint8Array.of(77))))
    assert.deepStrictEqual(model.commands, [])
  })
})
