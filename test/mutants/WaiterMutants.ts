/** Bugs in the waiters of blocking commands. They show in the application "types". */
import type { Mutant } from "./Mutant.ts"

const own = (id: string, title: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "types",
  file: "access/waiters/Waiters.ts",
  find,
  replace
})

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "W01",
    "A waiter whose pop finds nothing is answered nil",
    "if (isNil(outcome.answer)) return undefined",
    "if (isNil(outcome.answer)) return outcome"
  ),
  own(
    "W02",
    "A waiter that gives up does not await the pop in flight",
    "    else waiter.ending = ending\n",
    "    else this.#finish(waiter, ending)\n"
  ),
  own(
    "W03",
    "A waiter gets a second pop while its first is in flight",
    "if (waiter.busySinceMillis === undefined) this.#serve(waiter)",
    "this.#serve(waiter)"
  ),
  own(
    "W04",
    "A timeout does not await the pop in flight",
    "    if (waiter.busySinceMillis !== undefined) return\n    const {",
    "    if (waiter.busySinceMillis !== undefined) return this.#finish(waiter, NOTHING)\n    const {"
  ),
  own(
    "W05",
    "A timeout trusts a node that may lag",
    "    waiter.cancelTimer = after(LAST_READ_MILLIS,",
    "    if (!this.#hasAny(waiter)) return this.#finish(waiter, NOTHING)\n" +
      "    waiter.cancelTimer = after(LAST_READ_MILLIS,"
  ),
  own(
    "W06",
    "A waiter that has ended stays in its queues",
    "    this.#queues.leave(waiter, placeOf(waiter))\n",
    ""
  ),
  own(
    "W07",
    "An entry that adds an item wakes no waiter",
    "applied: () => this.#schedule()",
    "applied: () => {}"
  ),
  own(
    "W08",
    "XREAD is woken at its timeout without new entries",
    "      else if (this.#hasAny(waiter)) this.#serve(waiter)\n",
    "      else if (waiter.pop === undefined || this.#hasAny(waiter)) this.#serve(waiter)\n"
  ),
  own(
    "W09",
    "XREAD resolves $ on a node that may lag",
    `mode: "linearizable", run`,
    `mode: "stale", run`
  ),
  own(
    "W10",
    "The newest waiter is served first",
    "for (const waiter of waiters) {",
    "for (const waiter of [...waiters].reverse()) {"
  )
]
