import { afterEach, assert, describe, expect, it } from "@effect/vitest"
import { copyFileSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { cleanUp, temporaryFolder } from "../process/Cluster.js"
import { hunt } from "./Hunt.js"
import type { Options } from "./Hunt.js"
import { replayFileOf } from "./Mutant.js"
import type { Mutant } from "./Mutant.js"
import { mutants } from "./Mutants.js"
import { withSimulator } from "./Simulator.js"

const root = join(import.meta.dirname, "../..")

/** Far longer than needed, so that the tests do not fail on a slow machine. */
const TIMEOUT_MILLIS = 600_000

/** Found by most seeds. Each is in another layer. */
const quick = ["V01", "D12", "K01"]

const SEEDS = 5

/** A short run, which shows none of these bugs. */
const OTHER_RUN = join(root, "test/sim/report/replays/version-7.json")

const named = (id: string): Mutant => mutants.find((mutant) => mutant.id === id)!

/** `originalOf` stands for the program without an edit. */
const hunted = (mutant: Mutant, options: Partial<Options> = {}, originalOf?: Mutant) =>
  withSimulator(
    { root },
    originalOf,
    (original) =>
      hunt(mutant, { root, replays: temporaryFolder(), original, seeds: SEEDS, ...options })
  )

afterEach(cleanUp)

describe("a hunt", { timeout: TIMEOUT_MILLIS }, () => {
  it.each(quick)("finds %s by one of the first seeds, and writes no file for it", async (id) => {
    const replays = temporaryFolder()
    expect(await hunted(named(id), { replays })).toMatchObject({ _tag: "Found" })
    assert.isEmpty(readdirSync(replays))
  })

  it("writes a stale replay file again, but only if it may search", async () => {
    const [mutant, replays] = [named("K01"), temporaryFolder()]
    const file = replayFileOf(mutant, replays)
    copyFileSync(OTHER_RUN, file)
    const replay = () => hunted(mutant, { replays, seeds: undefined })

    assert.deepStrictEqual(await replay(), { _tag: "NotFound" })
    assert.strictEqual(readFileSync(file, "utf8"), readFileSync(OTHER_RUN, "utf8"))

    expect(await hunted(mutant, { replays })).toMatchObject({ _tag: "Found", isSaved: true })
    expect(await replay()).toMatchObject({ _tag: "Found", run: { _tag: "Replay" }, isSaved: false })
  })

  it("saves the whole run if it cannot be shrunk", async () => {
    const find = "markSize(world)"
    // The first run violates an invariant, and all later ones throw.
    const replace = `globalThis.runs = (globalThis.runs ?? 0) + 1
      if (globalThis.runs > 1) throw new Error("a smaller run")
      world.violate("planted", "a bug")`
    const mutant = { ...named("V01"), file: "sim/Simulation.ts", find, replace }
    const replays = temporaryFolder()
    expect(await hunted(mutant, { replays, saves: true })).toMatchObject({ isSaved: true })
    assert.include(readFileSync(replayFileOf(mutant, replays), "utf8"), `"oracle": "planted"`)
  })

  it("does not find an edit that changes nothing", async () => {
    const mutant = named("V01")
    const harmless = { ...mutant, replace: mutant.find }
    assert.deepStrictEqual(await hunted(harmless, { seeds: 2 }), { _tag: "NotFound" })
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
