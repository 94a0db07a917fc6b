/**
 * Hunts a mutant: lets the simulator run its replay file, and then searches, until a run violates
 * an invariant. A seed means another run after almost any change of the program, so none is saved.
 * A replay file keeps its scenario, and is written again when its run no longer shows the bug.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { replayFileOf } from "./Mutant.js"
import type { Mutant } from "./Mutant.js"
import { withSimulator } from "./Simulator.js"
import type { Finding, Run, Simulator } from "./Simulator.js"

/** A search runs the seeds from 1 to this one. */
export const SEEDS = 500

/** Before the seeds, a search tries the scenario of the replay file with so many other choices. */
const SCHEDULES = 100

export interface Options {
  /** Path of the project. */
  readonly root: string
  /** Path of the folder with the replay files. */
  readonly replays: string
  /** The simulator without an edit. */
  readonly original: Simulator
  /** The last seed of the search. Undefined: there is no search, and no file is written. */
  readonly seeds: number | undefined
  /** Whether a mutant without a replay file gets one. */
  readonly saves?: boolean
  readonly signal?: AbortSignal | undefined
}

export type Outcome =
  | {
    readonly _tag: "Found"
    readonly run: Run
    readonly finding: Finding
    readonly isSaved: boolean
  }
  | { readonly _tag: "NotFound" }
  /** The run also violates an invariant without the edit, so it proves nothing of the mutant. */
  | { readonly _tag: "OriginalFails"; readonly run: Run; readonly finding: Finding }

export const hunt = (mutant: Mutant, options: Options): Promise<Outcome> =>
  withSimulator(options, mutant, async (mutated) => {
    const { original, replays, saves = false, seeds } = options
    const file = replayFileOf(mutant, replays)
    const text = existsSync(file) ? readFileSync(file, "utf8") : undefined
    for (const run of runsOf(mutant, text, seeds)) {
      const finding = await mutated.run(run)
      // A stale file is still a regression test.
      if (finding === undefined && run._tag !== "Replay") continue
      const control = await original.run(run)
      if (control !== undefined) return { _tag: "OriginalFails", run, finding: control }
      if (finding === undefined) continue
      const isSaved = run._tag !== "Replay" && (text !== undefined || saves)
      if (isSaved) {
        const small = await shrunk(mutated, run)
        const control = small && await original.run(small)
        if (small && control) return { _tag: "OriginalFails", run: small, finding: control }
        mkdirSync(replays, { recursive: true })
        writeFileSync(file, (small ?? finding).text)
      }
      return { _tag: "Found", run, finding, isSaved }
    }
    return { _tag: "NotFound" }
  })

/**
 * Undefined if a smaller run throws or never ends, or if the time is up. The whole run still shows
 * the bug then, and must not be lost: it may have taken long to find.
 */
const shrunk = async (
  mutated: Simulator,
  run: Run
): Promise<Extract<Run, { _tag: "Replay" }> | undefined> => {
  try {
    const finding = await mutated.shrink(run)
    return finding && { _tag: "Replay", text: finding.text }
  } catch (cause) {
    console.warn(`A run is kept whole, because shrinking it has failed: ${String(cause)}`)
    return undefined
  }
}

/** The runs to try, the likeliest first. */
function* runsOf(
  { application = "cache" }: Mutant,
  text: string | undefined,
  seeds: number | undefined
): Generator<Run> {
  if (text !== undefined) yield { _tag: "Replay", text }
  if (seeds === undefined) return
  if (text !== undefined) {
    for (let seed = 1; seed <= SCHEDULES; seed++) yield { _tag: "Rescheduled", text, seed }
  }
  for (let seed = 1; seed <= seeds; seed++) yield { _tag: "Seed", seed, application }
}
