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

const all: ReadonlyArray<Mutant> = [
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
  ),
  own(
    "HW16",
    "A node that stops refuses the writes that it has held",
    "    writes.logAll()\n",
    "",
    "redis/server/Serving.ts"
  ),
  own(
    "HW17",
    "A write that enters the log late gets its whole timeout again",
    "isLate(write, outcome) && ",
    "false && "
  ),
  own(
    "HW18",
    "First dry runs ignore the time limit of a turn",
    "if (turns.isOver(fromMillis)) return true",
    ""
  ),
  own(
    "HW19",
    "A poll is answered before the record of its consumer, which can then undo a deletion",
    "isOpen && isDry",
    "false && isDry",
    CONNECTION
  )
]

const unit = (name: string) => ({ file: "redis/server/HeldWrites.test.ts", name })
const served = (name: string) => ({ file: "redis/server/DryRuns.test.ts", name })

/** The simulator finds these mutants late, or never. */
const TESTS: Readonly<Record<string, NonNullable<Mutant["test"]>>> = {
  HW02: unit("is refused when its confirmation times out, and never takes effect"),
  HW05: unit("is followed by an entry if its outcome is unknown"),
  HW06: unit("do so, too, if the first one turns out to write"),
  HW07: unit("let the earlier reads run just before a dry answer, by the node's time"),
  HW08: served("still goes by the time, although nothing was written meanwhile"),
  HW09: unit("leave the earlier reads to an entry if a key is overdue"),
  HW13: served("when its connection ends, and no later write passes it"),
  HW14: unit("enters the log before a later write, if its connection has ended"),
  HW15: {
    file: "kv/dry/GivingUp.test.ts",
    name: "is given up if it meets an overdue key, but not beside one"
  },
  HW16: served("before the node stops"),
  HW17: unit("keeps its deadline if it enters the log late"),
  HW18: unit("is that of a turn, for the first runs and for the deciding ones"),
  HW19: served(
    "a consumer that finds nothing with XREADGROUP GROUP group live STREAMS events > " +
      "gets its reply although that entry is refused"
  )
}

export const mutants: ReadonlyArray<Mutant> = all.map((mutant) => {
  const test = TESTS[mutant.id]
  return test === undefined ? mutant : { ...mutant, test }
})
