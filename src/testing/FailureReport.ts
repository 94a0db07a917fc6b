/**
 * The text that explains a failed test: how to repeat it, and what happened in the cluster before
 * the failure.
 */
import { isAbsolute, relative } from "node:path"
import { fileURLToPath } from "node:url"
import { stripVTControlCharacters } from "node:util"
import * as ShellCommand from "../live/ShellCommand.ts"
import type { TraceEvent } from "../sim/engine/Trace.ts"
import { COLUMNS_LIMIT } from "../sim/report/Story.ts"
import * as StoryEvents from "../sim/report/StoryEvents.ts"
import { captureCallers, programLine } from "./RealWaits.ts"
import { reducedSeed, SEED_VARIABLE } from "./TestOptions.ts"

/** Maximum number of events in the report of a failed test. */
export const EVENTS_LIMIT = 30

/** How the runners recognize a test by its name. The caller may be a helper in another file. */
const TEST_FILE = /\.(test|spec)\.[cm]?[jt]sx?:/

/** The file of the test that is running, relative to the working folder. */
export const currentFile = (): string | undefined => {
  const callers = captureCallers()()
  const line = callers.find((each) => TEST_FILE.test(each)) ?? programLine(callers)
  const [, place] = /\(?((?:file:\/\/|\/|[A-Za-z]:[\\/]).*?):\d+:\d+\)?$/.exec(line) ?? []
  if (place === undefined) return undefined
  const path = relative(process.cwd(), place.startsWith("file:") ? fileURLToPath(place) : place)
  return path.startsWith("..") || isAbsolute(path) ? undefined : path
}

/** The message if a failed test runs differently when it is repeated with the same seed. */
export const DIFFERENT =
  "The same seed led to a different run. The test depends on something outside " +
  "of the simulation, such as a global variable or the real time."

export interface Replay {
  readonly seed: number
  /** Whether the test sets its seed itself. */
  readonly isFixed: boolean
  readonly file: string | undefined
  /** The faults of a run that has only some of them. */
  readonly only?: ReadonlyArray<string> | undefined
}

/** The commands of test runners, by an environment variable that each sets. */
const RUNNERS = [
  ["JEST_WORKER_ID", ["npx", "jest"]],
  ["NODE_TEST_CONTEXT", ["node", "--test"]],
  ["VITEST", ["npx", "vitest", "run"]]
] as const

/** The seed, and the command that repeats the test. */
export const replayLines = ({ file, isFixed, only, seed }: Replay): string => {
  const value = only !== undefined ? reducedSeed(seed, only) : isFixed ? undefined : seed
  const runner = RUNNERS.find(([variable]) => process.env[variable] !== undefined)
  if (runner === undefined || file === undefined) {
    return `Seed ${seed}.${
      value === undefined ? "" : ` To repeat it, set ${SEED_VARIABLE}=${value}.`
    }`
  }
  const command = ShellCommand.of(
    [...runner[1], file],
    value === undefined ? undefined : [SEED_VARIABLE, value]
  )
  return `Seed ${seed}. To repeat it:\n  ${command}`
}

/** Makes one line of a program's text, without anything that a terminal would interpret. */
export const printable = (text: string): string =>
  stripVTControlCharacters(text).replaceAll(/\s+/g, " ").replaceAll(/[\p{Cc}\p{Cf}]/gu, "·")

export const eventLine = (
  { atMicros, text }: { atMicros: number; text: string },
  { columns = COLUMNS_LIMIT, indent = "" }: { columns?: number; indent?: string } = {}
): string => {
  const seconds = (atMicros / 1_000_000).toFixed(3)
  const line = `${seconds.padStart(10)} s  ${indent}${printable(text)}`
  return line.length <= columns ? line : `${line.slice(0, columns - 4)} ...`
}

/** The last events of a run, one in each line. */
export const storyLines = (trace: ReadonlyArray<TraceEvent>): string =>
  StoryEvents.of(trace).filter(({ weight }) => weight > 0).slice(-EVENTS_LIMIT)
    .map((event) => eventLine(event)).join("\n")
