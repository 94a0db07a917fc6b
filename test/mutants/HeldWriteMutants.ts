/** Bugs in the writes that are held for a dry run (docs/adr/0057-dry-runs.md). */
import type { Mutant } from "./Mutant.js"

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
    "node.read(confirmed, \"linearizable\",",
    "node.read(confirmed, \"stale\","
  ),
  own(
    "HW02",
    "A held write gets its dry run although its confirmation is refused",
    "if (confirmation._tag === \"Refused\") {",
    "if (false) {"
  ),
  own(
    "HW03",
    "A held write is passed by a later write of its connection",
    "if (line.held > 0 || (oldest",
    "if ((oldest"
  ),
  own(
    "HW04",
    "A write is held behind a logged write of its connection",
    "if (line.logged > 0 || this.#followed",
    "if (this.#followed"
  ),
  own(
    "HW05",
    "A write runs dry behind an unknown outcome",
    "this.#unknown++",
    "void 0"
  ),
  own(
    "HW06",
    "A write that fails its dry run enters the log, and the next one of its connection stays held",
    "line.held > 1 ? this.logAll() : this.#log(this.#take())",
    "this.#log(this.#take())"
  ),
  own(
    "HW07",
    "The earlier reads of a connection are not run before a dry answer",
    "if (before !== undefined) store.overdue.hide(clockMillis, () => before(true))",
    ""
  ),
  own(
    "HW08",
    "A dry run sees a key that has expired",
    "this.#run(command, clockMillis, hasLeadersTime)",
    "this.#run(command, 0, hasLeadersTime)"
  ),
  own(
    "HW09",
    "A read before a dry answer sees a key that has expired",
    "(!OverdueKeys.exist(store, clockMillis) && hasLeadersTime())",
    "hasLeadersTime()"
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
    "if (this.#line.held > 0) writes.logAll()",
    "",
    CONNECTION
  ),
  own(
    "HW13",
    "A dry write passes a young logged write of a closed connection",
    "if (this.#line.logged > 0) writes.doubt(loop.monotonicMillis())",
    "",
    CONNECTION
  ),
  own(
    "HW14",
    "A write that starts after its connection has closed may be passed",
    "if (write.sender?.hasEnded === true) this.doubt(sinceMillis)",
    ""
  ),
  own(
    "HW15",
    "A dry run goes on after it has met an overdue key",
    "if (store.shared.overdue.wasMet) needsLog()",
    "",
    "kv/commands/DryCommands.ts"
  )
]
