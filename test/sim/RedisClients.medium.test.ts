import { assert, it } from "@effect/vitest"
import { Result } from "effect"
import { application } from "../../src/sim/redis/RedisApplication.ts"
import * as Replay from "../../src/sim/report/Replay.ts"
import * as Simulation from "../../src/sim/Simulation.ts"

it("a run with Redis clients violates no invariant, and is repeated by its replay file", () => {
  const report = Simulation.simulate({ seed: 3, application })
  assert.isUndefined(report.violation)
  const { decisions, scenario } = Result.getOrThrow(Replay.decode(Replay.encode(report)))
  assert.isAbove(scenario.redisClients!, 0)
  assert.strictEqual(Simulation.run(scenario, { decisions }).traceHash, report.traceHash)
})
