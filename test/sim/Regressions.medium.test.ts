/**
 * The program passes the replay file of each mutant. That these tests can fail is shown by
 * `npm run mutants -- --no-search`, which runs each file with its bug.
 */
import { assert, describe, it } from "@effect/vitest"
import { Either } from "effect"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import * as Replay from "../../src/sim/report/Replay.js"
import * as Simulation from "../../src/sim/Simulation.js"
import { replayFileOf, REPLAYS } from "../mutants/Mutant.js"
import { mutants } from "../mutants/Mutants.js"

const folder = join(import.meta.dirname, "../..", REPLAYS)

const regressions = mutants
  .map((mutant) => [mutant.id, mutant.title, replayFileOf(mutant, folder)] as const)
  .filter(([, , file]) => existsSync(file))

describe("the program does not have the bug", () => {
  it.each(regressions)("%s: %s", (_, __, file) => {
    const { decisions, scenario } = Either.getOrThrow(Replay.decode(readFileSync(file, "utf8")))
    assert.strictEqual(Simulation.run(scenario, { decisions }).violation?.message, undefined)
  })
})
