import { assert, describe, it } from "@effect/vitest"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as State from "../../../src/raft/State.ts"
import { ReadOracle } from "../../../src/sim/oracles/ReadOracle.ts"
import * as Scenarios from "../Scenarios.ts"

const boot = State.boot({
  id: "n1",
  bootstrap: Configurations.bootstrap(["n1"]),
  electionTimeoutTicks: 10,
  heartbeatTicks: 2,
  seed: 1,
  limits: State.defaultLimits
}, State.nothing)

/** A leader of term 1 with a lease that does not end. */
const leading: State.State = {
  ...boot,
  role: "Leader",
  term: 1,
  lease: { until: Infinity, afterRound: 0 }
}

/** The violation of a read that shows the state at `index`, and arrived when 5 was committed. */
const violationOf = (reads: "lease" | "stale" | undefined, index: number, term = 1) => {
  const world = Scenarios.world()
  const oracle = new ReadOracle(world)
  Object.assign(world.known, { index: 5, term })
  const known = oracle.invoked()
  Object.assign(world.known, { index: 9, term: 9 })
  oracle.returned(known, reads, leading, index)
  return world.violation?.oracle
}

describe("a read", () => {
  it("must show all entries that were committed when it arrived", () => {
    assert.strictEqual(violationOf(undefined, 4), "recent-read")
    assert.strictEqual(violationOf("lease", 4), "recent-read")
    assert.isUndefined(violationOf(undefined, 5))
    assert.isUndefined(violationOf("stale", 4))
  })

  it("must not be served by a lease if there is already another leader", () => {
    assert.strictEqual(violationOf("lease", 5, 2), "recent-read")
    assert.isUndefined(violationOf("lease", 5, 1))
    assert.isUndefined(violationOf(undefined, 5, 2))
  })
})
