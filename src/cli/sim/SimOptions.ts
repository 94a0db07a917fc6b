/**
 * The options of `raftcache sim`, and which of them can be combined.
 */
import { Effect, Result } from "effect"
import type { ApplicationName } from "../../sim/faults/Scenario.ts"
import { DEFAULT_SEEDS, SEED_LIMIT, sim } from "../CommandFlags.ts"
import * as Flags from "../Flags.ts"

const MINUTE_MILLIS = 60_000

export type Job =
  | { readonly _tag: "Seed"; readonly seed: number }
  /** Runs the seeds from `first` to `last`, inclusive. After `forMillis` no further run begins. */
  | {
    readonly _tag: "Soak"
    readonly first: number
    readonly last: number
    readonly forMillis: number | undefined
  }
  | { readonly _tag: "Replay"; readonly file: string }

export interface Options {
  readonly job: Job
  readonly application: ApplicationName | undefined
  readonly nodes: number | undefined
  readonly workers: number
  readonly json: boolean
  readonly shrink: boolean
  /** The file for the HTML page with the trace. */
  readonly trace: string | undefined
  readonly twice: boolean
}

type Read = Flags.Values<typeof sim>

/**
 * Describes two given flags that cannot be combined, if there are any. `--replay` and `--seed` each
 * exclude several others.
 */
const conflictOf = (given: Read): string | undefined => {
  const named = (names: ReadonlyArray<keyof Read>) =>
    names.filter((name) => given[name] !== undefined && given[name] !== false)
  const beside = (first: string, others: ReadonlyArray<string>) =>
    others[0] === undefined ? undefined : `--${first} and --${others[0]} cannot be used together`
  if (given.replay !== undefined) {
    return beside("replay", named(["seed", "seeds", "minutes", "application", "nodes", "twice"]))
  }
  if (given.seed !== undefined) return beside("seed", named(["seeds", "minutes"]))
  return undefined
}

const jobOf = (given: Read): Result.Result<Job, string> => {
  const { minutes, replay, seed, seeds } = given
  if (replay !== undefined) return Result.succeed({ _tag: "Replay", file: replay })
  if (seed !== undefined) return Result.succeed({ _tag: "Seed", seed })
  if (minutes === undefined) {
    const { first, last } = seeds ?? DEFAULT_SEEDS
    return last === undefined
      ? Result.fail("--seeds: without --minutes the range needs an end, as in 1..100")
      : Result.succeed({ _tag: "Soak", first, last, forMillis: undefined })
  }
  const { first, last = SEED_LIMIT } = seeds ?? { first: DEFAULT_SEEDS.first }
  return Result.succeed({ _tag: "Soak", first, last, forMillis: minutes * MINUTE_MILLIS })
}

export const read = (
  argv: ReadonlyArray<string>
): Effect.Effect<Options, Flags.UsageError> =>
  Effect.gen(function*() {
    const source = yield* Effect.fromResult(Flags.given(argv, sim))
    const given = yield* Flags.read(sim, source)
    const conflict = conflictOf(given)
    if (conflict !== undefined) return yield* new Flags.UsageError({ message: conflict })
    const job = yield* Effect.fromResult(Result.mapError(
      jobOf(given),
      (message) => new Flags.UsageError({ message })
    ))
    if (job._tag !== "Soak") yield* Flags.refuseUnused(source, ["workers"], "there is only one run")
    const { application, json, nodes, shrink, trace, twice, workers } = given
    return { job, application, nodes, workers, json, shrink, trace, twice }
  })
