import { assert, describe, it } from "@effect/vitest"
import * as Configurations from "../../../../src/raft/Configuration.ts"
import * as Entry from "../../../../src/raft/Entry.ts"
import * as State from "../../../../src/raft/State.ts"
import * as Electorate from "../../../../src/sim/oracles/reads/Electorate.ts"

const TIMEOUT_TICKS = 10

const boot = (id: string, recovered: Partial<State.Recovered> = {}): State.State =>
  State.boot(
    {
      id,
      bootstrap: { ...Configurations.none, voters: ["n1", "n2", "n3"] },
      electionTimeoutTicks: TIMEOUT_TICKS,
      heartbeatTicks: 2,
      seed: 1,
      limits: State.defaultLimits
    },
    { ...State.nothing, ...recovered }
  )

describe("a voter", () => {
  it("is free from the tick at which its promise ends, also between its turns", () => {
    assert.isFalse(Electorate.isFree(boot("n1"), TIMEOUT_TICKS - 1))
    assert.isTrue(Electorate.isFree(boot("n1"), TIMEOUT_TICKS))
  })

  it("is not free while it leads", () => {
    assert.isFalse(Electorate.isFree({ ...boot("n1"), role: "Leader" }, 10 * TIMEOUT_TICKS))
  })
})

describe("an election", () => {
  it("needs a majority of the voters", () => {
    assert.isUndefined(Electorate.possibleElection([boot("n1"), boot("n4")]))
    assert.deepStrictEqual(
      Electorate.possibleElection([boot("n1"), boot("n3")]),
      { winner: "n1", voters: ["n1", "n3"] }
    )
  })

  it("is won by the node with the longer log", () => {
    const ahead = boot("n3", { hardState: { term: 1, vote: "n3" }, entries: [Entry.noop(1, 1)] })
    assert.strictEqual(Electorate.possibleElection([boot("n1"), ahead])?.winner, "n3")
  })

  it("cannot rest on a voter that may lack entries", () => {
    const rejoining = boot("n3", { mayLackEntries: true })
    assert.isUndefined(Electorate.possibleElection([boot("n1"), rejoining]))
  })
})
