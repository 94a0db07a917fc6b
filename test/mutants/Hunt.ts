/**
 * Hunts a mutant: lets the simulator run seeds until a run violates an invariant. A seed means
 * another run after almost any change of the program, so none is saved.
 */
import type { Mutant } from "./Mutant.ts"
import type { Finding, Run, Simulator } from "./Simulator.ts"
import { withSimulator } from "./Simulator.ts"

/** A search runs the seeds from 1 to this one. */
export const SEEDS = 500

export interface Options {
  /** Path of the project. */
  readonly root: string
  /** The simulator without an edit. */
  readonly original: Simulator
  /** The last seed of the search. */
  readonly seeds: number
  readonly signal?: AbortSignal | undefined
}

export type Outcome =
  | { readonly _tag: "Found"; readonly run: Run; readonly finding: Finding }
  | { readonly _tag: "NotFound" }
  /** The run also violates an invariant without the edit, so it proves nothing of the mutant. */
  | { readonly _tag: "OriginalFails"; readonly run: Run; readonly finding: Finding }

export const hunt = (mutant: Mutant, options: Options): Promise<Outcome> =>
  withSimulator(options, mutant, async (mutated) => {
    for (let seed = 1; seed <= options.seeds; seed++) {
      const run = { seed, application: mutant.application ?? "cache" }
      const finding = await mutated(run)
      if (finding === undefined) continue
      const control = await options.original(run)
      return { _tag: control ? "OriginalFails" : "Found", run, finding: control ?? finding }
    }
    return { _tag: "NotFound" }
  })
