import { assert, describe, expect, it } from "@effect/vitest"
import { join } from "node:path"
import type { Options } from "./Hunt.ts"
import { hunt } from "./Hunt.ts"
import type { Mutant } from "./Mutant.ts"
import { mutants } from "./Mutants.ts"
import { withSimulator } from "./Simulator.ts"

const root = join(import.meta.dirname, "../..")

/** Far longer than needed, so that the tests do not fail on a slow machine. */
const TIMEOUT_MILLIS = 600_000

/** Found by most seeds. Each is in another layer. */
const quick = ["V01", "D12", "K01"]

const SEEDS = 5

const named = (id: string): Mutant => mutants.find((mutant) => mutant.id === id)!

/** `originalOf` stands for the program without an edit. */
const hunted = (mutant: Mutant, options: Partial<Options> = {}, originalOf?: Mutant) =>
  withSimulator(
    { root },
    originalOf,
    (original) => hunt(mutant, { root, original, seeds: SEEDS, ...options })
  )

describe("a hunt", { timeout: TIMEOUT_MILLIS }, () => {
  it.each(quick)("finds %s by one of the first seeds", async (id) => {
    expect(await hunted(named(id))).toMatchObject({ _tag: "Found" })
  })

  it("does not find an edit that changes nothing", async () => {
    const mutant = named("V01")
    const harmless = { ...mutant, replace: mutant.find }
    assert.deepStrictEqual(await hunted(harmless, { seeds: 2 }), { _tag: "NotFound" })
  })

  it("fails for an edit of a file that the simulator does not load", async () => {
    const unloaded = {
      ...named("V01"),
      file: "main.ts",
      find: "The `raftcache` program",
      replace: ""
    }
    await expect(hunted(unloaded)).rejects.toThrow("the simulator does not load src/main.ts")
  })

  it("counts no run that the program without the edit fails, too", async () => {
    const mutant = named("V01")
    expect(await hunted(mutant, {}, mutant)).toMatchObject({ _tag: "OriginalFails" })
  })

  it("ends an endless run when its time is up", async () => {
    const find = "markSize(world)"
    const endless = { ...named("V01"), file: "sim/Simulation.ts", find, replace: "for (;;) {}" }
    await expect(hunted(endless, { signal: AbortSignal.timeout(1) })).rejects.toThrow(/aborted/)
  })
})
