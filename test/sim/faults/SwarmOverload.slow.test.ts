import { describe, expect, it } from "@effect/vitest"
import { Result } from "effect"
import type { Application } from "../../../src/sim/Application.ts"
import { byName } from "../../../src/sim/Applications.ts"
import * as Swarm from "../../../src/sim/faults/Swarm.ts"
import * as Replay from "../../../src/sim/report/Replay.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import * as Scenarios from "../Scenarios.ts"

const SEEDS = 100

/** A single node makes the runs short. */
function* overloaded(application: Application) {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const scenario = Swarm.draw(seed, { application, nodes: 1 })
    if (scenario.disk.bytesPerSecond !== undefined && scenario.spares === 0) yield scenario
  }
}

describe("the swarm overloads", () => {
  it.each(
    [
      ["cache", "write refused before its deadline"],
      ["clients", "write of a client shed"],
      ["redis", "bulk load outlasted the timeout"]
    ] as const
  )("the application %s, up to the mark '%s'", (name, mark) => {
    for (const scenario of overloaded(byName[name])) {
      const { marks, violation } = Simulation.run({ ...scenario, faults: [] })
      expect(violation).toBeUndefined()
      if (mark in marks) return
    }
    expect.fail("no run has reached the mark")
  })

  it("no application of a user", () => {
    expect([...overloaded({ ...byName.cache })]).toEqual([])
  })
})

it.each([
  ["the throughput of disks", Scenarios.disk({ bytesPerSecond: 100_000 })],
  ["that nodes dial again", Scenarios.network({ dialsAgain: true })],
  ["the first window of admission", { bounds: { firstWindowBytes: 2_000 } }]
])("a replay file keeps %s", (_, changes) => {
  const text = Replay.encode(Simulation.run(Scenarios.scenario({ nodes: 1, ...changes })))
  expect(Result.getOrThrow(Replay.decode(text)).scenario).toMatchObject(changes)
})
