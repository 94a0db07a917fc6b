/**
 * Reports on one run, usually the first that failed: reduces it to a smaller run with the same
 * failure, describes the smaller run in text, and renders its events as an HTML page.
 */
import { Effect } from "effect"
import { isStandardOutput } from "../../live/InputFile.ts"
import type { Report, Violation } from "../../sim/report/Report.ts"
import type { Progress } from "../../sim/report/Shrink.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as SimSeed from "./SimSeed.ts"
import type { Run, Session } from "./SimSession.ts"
import { messageOf, printNote, printResult, repeat, SimError } from "./SimSession.ts"
import { count, plural } from "./SimText.ts"

const write = (
  { environment }: Session,
  file: string,
  text: string
): Effect.Effect<void, SimError> =>
  Effect.try({
    try: () => environment.writeFile(file, text),
    catch: (cause) => new SimError({ message: `cannot write ${file}: ${messageOf(cause)}` })
  })

const reasonNotToShrink = (violation: Violation | undefined): string | undefined => {
  switch (violation?.oracle) {
    case undefined:
      return "nothing failed"
    case SimSeed.DEFECT:
      return "the simulator itself failed"
    case SimSeed.DIVERGENCE:
      return "two runs of the seed differ"
    default:
      return undefined
  }
}

const size = ({ choices, faults, nodes, operations, runs }: Progress): string =>
  `after ${plural(runs, "run")}: ${plural(nodes, "node")}, ${plural(faults, "fault")}, ` +
  `${plural(operations, "request")}, ${plural(choices, "choice")}`

const shrink = (session: Session, run: Run): Effect.Effect<Run, SimError> =>
  Effect.gen(function*() {
    const { environment: { engine, terminal, thread }, settings } = session
    const report = repeat(engine, run, "nothing")
    const { seed } = report.scenario
    yield* printNote(session, `shrinking seed ${seed}, which took ${count(report.events)} events`)
    const { erase, show } = ProgressBar.status(terminal)
    const runner = yield* thread(settings)
    const shrunk = yield* runner.shrink(report, (progress) => show(size(progress)))
      .pipe(Effect.ensuring(erase))
    const file = `raftcache-sim-${seed}.json`
    yield* write(session, file, engine.encode(shrunk.report))
    const { decisions, events, scenario, violation } = shrunk.report
    const smaller: Run = { scenario, decisions, command: `raftcache sim --replay ${file}` }
    const story = engine.describe(repeat(engine, smaller, "everything"))
    const { runs } = shrunk
    const left = `reduced the failure to ${count(events)} events, in ${plural(runs, "run")}`
    yield* printResult(
      session,
      `${story.trimEnd()}\n\n${left}: ${smaller.command}\n`,
      { shrunk: { seed, file, oracle: violation?.oracle, events, runs, story } }
    )
    return smaller
  }).pipe(Effect.scoped)

const title = ({ scenario, violation }: Report): string =>
  violation === undefined ? `seed ${scenario.seed}` : `seed ${scenario.seed}: ${violation.oracle}`

const draw = (session: Session, run: Run, file: string): Effect.Effect<void, SimError> =>
  Effect.gen(function*() {
    const { engine } = session.environment
    const report = repeat(engine, run, "everything")
    const page = engine.render(report, { title: title(report), command: run.command })
    if (isStandardOutput(file)) return session.environment.output(page)
    yield* write(session, file, page)
    yield* printResult(session, `wrote ${file}`, { trace: file })
  })

/**
 * Shrinks the run if `--shrink` is given, and renders it as HTML if `--trace` is given. `run` is
 * undefined if there were many runs and none of them failed.
 */
export const report = (
  session: Session,
  run: (() => Run) | undefined,
  violation: Violation | undefined
): Effect.Effect<void, SimError> =>
  Effect.gen(function*() {
    const { shrink: isToShrink, trace } = session.options
    const reason = reasonNotToShrink(violation)
    if (isToShrink && reason !== undefined) {
      yield* printNote(session, `nothing to shrink: ${reason}`)
    }
    if (run === undefined || violation?.oracle === SimSeed.DEFECT) {
      if (trace !== undefined) yield* printNote(session, `no page was written: ${reason}`)
      return
    }
    const subject = isToShrink && reason === undefined ? yield* shrink(session, run()) : run()
    if (trace !== undefined) yield* draw(session, subject, trace)
  })
