/**
 * A command that may take long returns a generator, which does the work in steps. A step of a read
 * takes a fraction of a millisecond. Between two steps, a connection yields to other work
 * (redis/server/Connection.ts). The connection executes the long reads of a transaction only
 * after the log entry was applied, so that they do not delay the log (DeferredReply.ts).
 *
 * The reply of a command shows the state at the time of the call, even if other commands write
 * between its steps. So the command reads from a frozen view (`Database.freeze`, `Hash.copy`,
 * `Hash.parts`). To read a string, it calls `Database.retain`: later writes then modify a copy.
 */

/**
 * A generator that returns a result. Each call of `next` does one step, and the last one returns
 * the result.
 */
export type StepsTo<A> = Generator<undefined, A, undefined>

export type Steps = StepsTo<void>

/**
 * A step ends when its work has cost this much, in bytes as kv/commands/CommandCost.ts counts
 * them.
 */
export const STEP_BYTES = 64 * 1024

/** Visiting a key of the store or a field of a hash costs as much as reading this many bytes. */
export const VISIT_BYTES = 256

/** Decoding and hashing one byte of a name costs as much as reading this many bytes. */
export const NAME_WORK = 2

/**
 * Maximum number of arguments of a request that is executed at once. A request with more arguments
 * is executed in steps.
 */
export const WORDS_AT_ONCE = 1_000

/**
 * Number of arguments that a write processes in one step, which takes some milliseconds. Steps as
 * short as those of reads would gain nothing, because later commands have to wait for all steps of
 * the write.
 */
const WRITTEN_AT_ONCE = 4 * WORDS_AT_ONCE

/** Runs all steps at once and returns the result. */
export function finish<A>(steps: StepsTo<A>): A
export function finish(steps: Steps | void): void
export function finish(steps: StepsTo<unknown> | void): unknown {
  let step = steps?.next()
  while (step?.done === false) step = steps!.next()
  return step?.value
}

/**
 * Processes the arguments from `first` on in parts: calls `visit` with the start and the end of
 * each part, and `done` after the last part. A single part is processed at once, several parts in
 * steps. The number of arguments in a part is even, except in the last part, so that pairs are not
 * divided.
 */
export const inParts = (
  { length }: { readonly length: number },
  first: number,
  visit: (from: number, to: number) => void,
  done: () => void
): Steps | void => {
  if (length - first > WORDS_AT_ONCE) return eachPart(length, first, visit, done)
  visit(first, length)
  done()
}

function* eachPart(
  length: number,
  first: number,
  visit: (from: number, to: number) => void,
  done: () => void
): Steps {
  for (let from = first; from < length; from += WRITTEN_AT_ONCE) {
    visit(from, Math.min(from + WRITTEN_AT_ONCE, length))
    yield
  }
  done()
}

/** Makes up for work of `bytes` that ran without a pause: yields once for each `STEP_BYTES`. */
export function* spent(bytes: number): Steps {
  for (let left = bytes; left >= STEP_BYTES; left -= STEP_BYTES) yield
}

export function* andThen(steps: Steps, act: () => void): Steps {
  yield* steps
  act()
}

/** Runs `steps` and then yields to other work once more, because the last step was long. */
export function* andRest(steps: Steps | void): Steps {
  if (steps !== undefined) yield* steps
  yield
}

/**
 * Calls `visit` for each item of each part, in steps. `visit` returns how many bytes it has read.
 */
export function* over<A>(
  parts: Iterable<ReadonlyArray<A> | Generator<A>>,
  visit: (item: A) => number
): Steps {
  let bytes = 0
  for (const part of parts) {
    for (const item of part) {
      bytes += VISIT_BYTES + visit(item)
      if (bytes < STEP_BYTES) continue
      yield
      bytes = 0
    }
  }
}
