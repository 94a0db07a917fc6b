/** A progress bar that is redrawn in place. It is shown only on a terminal. */
import { Duration, Effect, type Scope } from "effect"

/** The parts of an output stream that are used here; `process.stderr` has them. */
export interface Terminal {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  readonly write: (text: string) => unknown
}

export interface Position {
  /** The part that is done, from 0 to 1. */
  readonly fraction: number
  /** The progress as text, such as `37/100`. */
  readonly text: string
}

const REDRAW = Duration.millis(100)
const DEFAULT_COLUMNS = 80
/** Minimum width of the bar. If there is less room, the bar is left out. */
const BAR_COLUMNS_MIN = 10
const BAR_COLUMNS_MAX = 40
/** Moves the cursor to the first column and erases the line. */
const ERASE = "\r\x1b[2K"

/** A bar and the progress as text, in one line of at most `columns` characters. */
export const bar = ({ fraction, text }: Position, columns: number): string => {
  const inside = Math.min(columns - text.length - "[] ".length, BAR_COLUMNS_MAX)
  if (inside < BAR_COLUMNS_MIN) return text.slice(0, columns)
  const done = Math.floor(inside * Math.min(1, fraction))
  return `[${"#".repeat(done)}${"-".repeat(inside - done)}] ${text}`
}

export const ofBytes = (verb: string, doneBytes: number, totalBytes: number): Position => ({
  fraction: doneBytes / totalBytes,
  text: `${verb} ${megabytes(doneBytes)} of ${megabytes(totalBytes)} MB`
})

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1)

/**
 * Shows a text on the terminal, in place of the previous one. Does nothing if the stream is not a
 * terminal.
 */
export const status = (terminal: Terminal) => ({
  show: (text: string): void => {
    if (terminal.isTTY === true) terminal.write(`${ERASE}${text}`)
  },
  erase: Effect.sync(() => {
    if (terminal.isTTY === true) terminal.write(ERASE)
  })
})

/** Shows `position` until the scope closes. */
export const follow = (
  terminal: Terminal,
  position: Effect.Effect<Position>
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function*() {
    if (terminal.isTTY !== true) return
    const { erase, show } = status(terminal)
    // Leave the last column free: some terminals begin a new line when it is used.
    const columns = (): number => (terminal.columns || DEFAULT_COLUMNS) - 1
    const draw = Effect.map(position, (at) => show(bar(at, columns())))
    yield* Effect.addFinalizer(() => erase)
    const drawing = Effect.forever(Effect.andThen(draw, Effect.sleep(REDRAW)))
    yield* Effect.forkScoped(drawing)
  })
