/** Bugs in the waiters of blocking commands. They show in the application "types". */
import type { Mutant } from "./Mutant.js"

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
    "A waiter that has ended stays in its lines",
    "    this.#lines.leave(waiter, placeOf(waiter))\n",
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
  ),
  {
    id: "W40",
    title: "A snapshot that replaces the store wakes no waiter",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "      this.#lines.allChanged()\n",
    replace: "",
    test: {
      file: "access/waiters/Waiters.test.ts",
      name: "are woken by a snapshot that brings an item"
    }
  },
  {
    id: "W41",
    title: "A waiter whose pop has an unknown outcome waits on",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "!== \"Done\") return outcome",
    replace: "!== \"Done\") return outcome._tag === \"UnknownOutcome\" ? undefined : outcome",
    test: {
      file: "access/waiters/Waiters.test.ts",
      name: "end if the outcome of their pop is unknown"
    }
  },
  {
    id: "W42",
    title: "The item that was meant for a waiter that has ended is offered to no other",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "this.#examineAgain(waiter)\n    if (this.size === 0)",
    replace: "if (this.size === 0)",
    test: {
      file: "access/waiters/Waiters.test.ts",
      name: "are offered an item whose pop for an older one was refused"
    }
  },
  {
    id: "W43",
    title: "A client that leaves while its pop finds nothing keeps waiting",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "    else waiter.ending = ending\n",
    replace: "",
    test: {
      file: "access/waiters/Waiters.test.ts",
      name: "get no further pop once they have given up during one"
    }
  },
  {
    id: "W44",
    title: "A node without a leader keeps its waiters",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "outcome.reason !== \"Overloaded\"",
    replace: "false",
    test: {
      file: "access/waiters/Waiters.test.ts",
      name: "share one check for a leader, and end if it is refused"
    }
  },
  {
    id: "W50",
    title: "A node that stops keeps handing out items",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "    if (!this.#mayPop) return\n",
    replace: "",
    test: {
      file: "redis/server/Blocking.medium.test.ts",
      name: "lets a worker record its item if the pop has just ended, and pops no further item"
    }
  },
  {
    id: "W51",
    title: "A node that stops does not wait for a worker that has just got an item",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "      this.#lastPopEndMillis = nowMillis()\n",
    replace: "",
    test: {
      file: "redis/server/Blocking.medium.test.ts",
      name: "lets a worker record its item if the pop has just ended, and pops no further item"
    }
  },
  {
    id: "W52",
    title: "A node that stops does not wait for a pop in flight",
    source: "analysis",
    file: "access/waiters/Waiters.ts",
    find: "pop && busySinceMillis !== undefined",
    replace: "false",
    test: {
      file: "redis/server/Blocking.medium.test.ts",
      name: "lets a worker record its item if the pop is in flight, and pops no further item"
    }
  }
]
