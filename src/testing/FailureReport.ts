/**
 * The text that explains a failed test: how to repeat it, and what happened in the cluster before
 * the failure.
 */
import { isAbsolute, relative } from "node:path"
import { fileURLToPath } from "node:url"
import type { TraceEvent } from "../sim/engine/Trace.js"
import { COLUMNS_LIMIT } from "../sim/report/Story.js"
import * as StoryEvents from "../sim/report/StoryEvents.js"
import * as OutsideWorld from "./OutsideWorld.js"

/** The environment variable that sets the seed of all tests that do not set their own. */
export const SEED_VARIABLE = "RAFTCACHE_SEED"

/** Maximum number of events in the report of a failed test. */
const EVENTS_LIMIT = 30

/** The file of the test that is running, relative to the working folder. */
export const currentFile = (): string | undefined => {
  const [, place] =
    /\(?((?:file:\/\/|\/|[A-Z]:\\).*?):\d+:\d+\)?$/.exec(OutsideWorld.currentLine()) ??
      []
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
}

/** The seed, and the command that repeats the test. */
export const replayLines = ({ file, isFixed, seed }: Replay): string => {
  const setting = isFixed ? "" : `${SEED_VARIABLE}=${seed} `
  const isVitest = process.env["VITEST"] !== undefined && file !== undefined
  const command = isVitest ? `${setting}npx vitest run ${file}` : undefined
  return command === undefined
    ? `Seed ${seed}.${isFixed ? "" : ` To repeat it, set ${SEED_VARIABLE}=${seed}.`}`
    : `Seed ${seed}. To repeat it:\n  ${command}`
}

/** The last events of a run, one in each line. */
export const storyLines = (trace: ReadonlyArray<TraceEvent>): string => {
  const events = StoryEvents.of(trace).filter(({ weight }) => weight > 0)
  return events.slice(-EVENTS_LIMIT).map(({ atMicros, text }) => {
    const line = `${(atMicros / 1_000_000).toFixed(3).padStart(10)} s  ${
      text.replaceAll(/\s+/g, " ")
    }`
    return line.length <= COLUMNS_LIMIT ? line : `${line.slice(0, COLUMNS_LIMIT - 4)} ...`
  }).join("\n")
}
