import { expect, it } from "@effect/vitest"
import * as FeatureLevel from "../../../src/raft/FeatureLevel.ts"
import { Audit } from "../../../src/sim/cluster/Audit.ts"
import { members } from "../../raft/Fixtures.ts"

it("plants a difference in a learner, and not in the only voter, which nobody can outvote", () => {
  const configuration = members(1, ["n1"], { learners: ["n2"] })
  const features = { level: () => FeatureLevel.NEWEST }
  const hosts = ["n1", "n2"].map((id) => ({
    id,
    status: "Running",
    replica: { isOdd: false, machine: { comparable: {} } },
    node: { features, missingVoters: () => [], state: () => ({ configuration }), write: () => {} }
  }))
  const scenario = { audit: { drill: "difference" }, electionTimeoutMillis: 300, faults: [] }
  const world = { scenario, nowMicros: 0, chooser: { pick: () => 0 } }
  new Audit({ hosts, world, oracles: {} } as never).finish([0, 1], hosts[0] as never).next()
  expect(hosts.map(({ replica }) => replica.isOdd)).toEqual([false, true])
})
