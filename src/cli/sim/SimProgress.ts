/**
 * Shows the progress of `raftcache sim` on stderr: on a terminal as a bar that is redrawn in place,
 * elsewhere as a line every few seconds, so that a log file stays short.
 */
import { Duration, Effect, type Scope } from "effect"
import type { Terminal } from "../ProgressBar.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as SimText from "./SimText.ts"

export interface Position extends ProgressBar.Position {
  readonly seeds: number
  readonly failed: number
  readonly simulatedMicros: number
  readonly elapsedMillis: number
}

const LINE = Duration.seconds(10)
/** Delay before the first line. A command that ends earlier prints no progress. */
const FIRST_LINE = Duration.seconds(1)

const perSecond = ({ elapsedMillis, seeds }: Position): string => {
  const rate = elapsedMillis === 0 ? 0 : 1_000 * seeds / elapsedMillis
  return `${rate < 10 ? rate.toFixed(1) : Math.round(rate)} seeds/s`
}

export const line = (position: Position): string =>
  [
    position.text,
    `${position.failed} failed`,
    perSecond(position),
    SimText.speed(position.simulatedMicros, position.elapsedMillis)
  ].join("  ")

export interface Progress {
  /** Erases the bar, so that something else can be printed. */
  readonly erase: Effect.Effect<void>
}

/** Shows `position` until the scope closes. */
export const follow = (
  terminal: Terminal,
  position: Effect.Effect<Position>
): Effect.Effect<Progress, never, Scope.Scope> =>
  Effect.gen(function*() {
    const withLine = Effect.map(position, (at) => ({ ...at, text: line(at) }))
    const print = Effect.map(withLine, ({ text }) => void terminal.write(`${text}\n`))
    const printing = Effect.forever(Effect.andThen(print, Effect.sleep(LINE)))
    if (terminal.isTTY === true) yield* ProgressBar.follow(terminal, withLine)
    else yield* Effect.forkScoped(Effect.delay(printing, FIRST_LINE))
    return { erase: ProgressBar.status(terminal).erase }
  })
