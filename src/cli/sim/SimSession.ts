/**
 * The types and the print functions that the modules of `raftcache sim` share.
 */
import { Data, Effect, type Scope } from "effect"
import { isStandardOutput } from "../../live/InputFile.ts"
import type { DecisionLog } from "../../sim/engine/DecisionLog.ts"
import type { Scenario } from "../../sim/faults/Scenario.ts"
import type { Report } from "../../sim/report/Report.ts"
import type { Terminal } from "../ProgressBar.ts"
import type { Engine } from "./SimEngine.ts"
import type { Options } from "./SimOptions.ts"
import type { Runner } from "./SimPool.ts"
import type { Settings } from "./SimSeed.ts"
import type { Tally } from "./SimTally.ts"

/** A run failed, or its report could not be written. */
export class SimError extends Data.TaggedError("SimError")<{ readonly message: string }> {}

/** The simulator, threads, streams and files that the command uses. */
export interface Environment {
  readonly engine: Engine
  readonly thread: (settings: Settings) => Effect.Effect<Runner, never, Scope.Scope>
  readonly output: (text: string) => void
  /** The standard error stream. */
  readonly terminal: Terminal
  /** `readFile` and `writeFile` may throw. */
  readonly readFile: (file: string) => string
  readonly writeFile: (file: string, text: string) => void
}

export interface Session {
  readonly environment: Environment
  readonly options: Options
  readonly settings: Settings
  readonly tally: Tally
}

/** Everything that is needed to repeat a run. */
export interface Run {
  readonly scenario: Scenario
  /** The random choices to repeat. If `undefined`, they are drawn anew from the scenario's seed. */
  readonly decisions: DecisionLog | undefined
  /** The command that repeats the run. */
  readonly command: string
}

export const repeat = (engine: Engine, run: Run, record: "nothing" | "everything"): Report =>
  engine.run(run.scenario, {
    ...(run.decisions === undefined ? {} : { decisions: run.decisions }),
    record
  })

/** Prints to stderr if stdout is for the page of `--trace`. */
export const print = ({ environment, options }: Session, line: string): Effect.Effect<void> =>
  Effect.sync(() => {
    if (isStandardOutput(options.trace)) environment.terminal.write(`${line}\n`)
    else environment.output(`${line}\n`)
  })

/** Prints text for people, or JSON for programs if `--json` is given. */
export const printResult = (session: Session, text: string, json: object): Effect.Effect<void> =>
  print(session, session.options.json ? JSON.stringify(json) : text)

/** Prints a line for people. With `--json` it goes to stderr, so that stdout contains only JSON. */
export const printNote = (session: Session, line: string): Effect.Effect<void> =>
  session.options.json
    ? Effect.sync(() => void session.environment.terminal.write(`${line}\n`))
    : print(session, line)

export const messageOf = (cause: unknown): string =>
  cause instanceof Error ? cause.message : String(cause)
