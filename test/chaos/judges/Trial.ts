/**
 * Runs the application of a judge in three processes under faults, and lets the judge read what
 * they have recorded.
 */
import { mkdirSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { drawFrom, shuffled } from "../Draw.ts"
import type { Common, Recorded } from "./Judge.ts"
import { now } from "./Judge.ts"
import type { Trial } from "./Judges.ts"
import { EVENTS_FILE, judges, SIGNALS } from "./Judges.ts"
import type { Files, Stage } from "./Stage.ts"
import { connected, embedded, FLUSH, PEACE_MILLIS, PROCESSES } from "./Stage.ts"

export interface Outcome {
  readonly judge: string
  readonly faults: ReadonlyArray<string>
  /** How often the application has done its work. */
  readonly progress: number
  /** With a defect, `Violation` means that the judge has found the problem that it causes. */
  readonly verdict: "Right" | "Violation" | "TooLittle"
  readonly problems: ReadonlyArray<string>
}

const PROGRESS_LEAST = 50
const PROBLEMS_SHOWN = 5
const POLL_MILLIS = 200
const WAIT_LIMIT_MILLIS = 60_000

const eventsIn = (folder: string): ReadonlyArray<Recorded<Common>> =>
  readdirSync(folder).filter((name) => name.startsWith(EVENTS_FILE))
    // The last line is empty, or not complete yet.
    .flatMap((name) => readFileSync(join(folder, name), "utf8").split("\n").slice(0, -1))
    .map((line) => JSON.parse(line) as Recorded<Common>)
    .sort((one, other) => one.at - other.at)

/** Sends a signal to all processes, and waits until each has recorded `answer`. */
const direct = async (
  { applications }: Stage,
  folder: string,
  signal: NodeJS.Signals,
  answer: Common["_tag"]
): Promise<ReadonlyArray<string>> => {
  for (const program of applications()) void program.signal(signal)
  for (const until = now() + WAIT_LIMIT_MILLIS; now() < until; await setTimeout(POLL_MILLIS)) {
    if (eventsIn(folder).filter(({ _tag }) => _tag === answer).length === PROCESSES) return []
  }
  return [`a process was not ${answer.toLowerCase()} ${WAIT_LIMIT_MILLIS} ms after the last fault`]
}

export const run = async (trial: Trial, faultCount: number, files: Files): Promise<Outcome> => {
  const { folder, hasDefect, seed } = trial
  const judge = judges[trial.judge]!
  const draw = drawFrom(seed)
  mkdirSync(folder)
  process.env["CHAOS_TRIAL"] = JSON.stringify(trial)
  const stage = await (trial.connects ? connected : embedded)(trial, files)
  const { cluster, faults } = stage
  const names = shuffled(
    Object.keys(faults).filter((name) => name !== FLUSH || judge.survivesFlush),
    draw
  )
  const done = Array.from({ length: faultCount }, (_, at) => names[at % names.length]!)
  const peace = async () => {
    await stage.heal()
    await setTimeout(PEACE_MILLIS)
  }
  await peace()
  for (const name of done) {
    await faults[name]!(cluster, draw)
    await peace()
  }
  const progressOf = (events: ReadonlyArray<{ readonly _tag: string }>): number =>
    events.filter(({ _tag }) => _tag === judge.progress).length
  const until = now() + WAIT_LIMIT_MILLIS
  while (progressOf(eventsIn(folder)) < PROGRESS_LEAST && now() < until) await peace()
  const late = [
    ...await direct(stage, folder, SIGNALS.calm, "Quiet"),
    ...await direct(stage, folder, SIGNALS.check, "Checked")
  ]
  await cluster.close()
  const events = eventsIn(folder)
  const problems = [
    ...events.flatMap((event) => event._tag === "Problem" ? [event.text] : []),
    ...judge.problems(events),
    ...late
  ].filter((text) => !hasDefect || judge.control.found.test(text))
  const progress = progressOf(events)
  return {
    judge: trial.judge,
    faults: done,
    progress,
    verdict: problems.length > 0 ? "Violation" : progress < PROGRESS_LEAST ? "TooLittle" : "Right",
    problems: problems.slice(0, PROBLEMS_SHOWN)
  }
}
