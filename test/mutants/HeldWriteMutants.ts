/** Bugs in the writes that are held for a dry run (docs/adr/0057-dry-runs.md). */
import type { Mutant } from "./Mutant.ts"

const own = (
  id: string,
  title: string,
  find: string,
  replace: string,
  file = "redis/server/HeldWrites.ts"
): Mutant => ({ id, title, source: "analysis", application: "redis", file, find, replace })

const CONNECTION = "redis/server/ConnectionWrites.ts"

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "HW01",
    "A held write is confirmed like a stale read",
    "reads.add(confirm, this.#deadlines.next(this.#state))",
    "reads.add(confirm, this.#deadlines.next(this.#state), \"stale\")",
    "node/Loop.ts"
  ),
  own(
    "HW03",
    "A held write is passed by a later write of its connection",
    "if (counts.held > 0 || (oldest",
    "if ((oldest"
  ),
  own(
    "HW04",
    "A write is held behind a logged write of its connection",
    "if (counts.logged > 0 || this.#followed",
    "if (this.#followed"
  ),
  own(
    "HW10",
    "A logged write passes an old held write of another connection",
    " || (oldest && this.#mayBeGivenUp(oldest, sinceMillis))",
    ""
  ),
  own(
    "HW11",
    "A dry write passes a logged write that may be given up",
    "else if (mustFollow) return false",
    ""
  ),
  own(
    "HW12",
    "The held writes of a closed connection stay held",
    "if (this.#counts.held > 0) writes.logAll()",
    "",
    CONNECTION
  )
]
