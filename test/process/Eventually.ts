/**
 * Waiting for a process that gives no sign when it is ready, and has to be asked.
 */
import { setTimeout } from "node:timers/promises"

/** Much longer than all timeouts of the nodes. */
const LIMIT_MILLIS = 30_000
const RETRY_MILLIS = 20

/** Repeats the request until the result is not undefined. `details` are added to a failure. */
export const eventually = async <A>(
  question: () => Promise<A | undefined>,
  details: () => ReadonlyArray<string> = () => [],
  limitMillis = LIMIT_MILLIS
): Promise<A> => {
  const until = performance.now() + limitMillis
  while (performance.now() < until) {
    const answer = await question()
    if (answer !== undefined) return answer
    await setTimeout(RETRY_MILLIS)
  }
  throw new Error([`no result after ${limitMillis} ms`, ...details()].join("\n"))
}
