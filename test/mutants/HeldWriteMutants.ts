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
const CLOSING = "redis/server/Closing.ts"
const WRITES = "node/requests/Writes.ts"

const all: ReadonlyArray<Mutant> = [
  own(
    "HW01",
    "A held write is confirmed like a stale read",
    "reads.add(confirm, this.#deadlines.next(this.#state))",
    "reads.add(confirm, this.#deadlines.next(this.#state), \"stale\")",
    "node/Loop.ts"
  ),
  own(
    "HW02",
    "A held write gets its dry run although its confirmation is refused",
    "if (outcome._tag === \"Readable\") held.confirmation",
    "if (true) held.confirmation"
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
    "if (write.line.held > 1) this.logAll()",
    "if (false) this.logAll()"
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
    CLOSING
  ),
  own(
    "HW17",
    "A write that enters the log late gets its whole timeout again",
    "this.add(command, answer, deadlineAt, before, sender)",
    "this.add(command, answer, newDeadlineAt, before, sender)",
    WRITES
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
  ),
  own(
    "HW20",
    "An entry counts as following an unknown outcome that came after it was sent",
    "Math.max(this.#followed, unknown)",
    "this.#unknown"
  ),
  own(
    "HW21",
    "A write that was held times out only after the writes in front of it",
    " && !reviewsAll",
    "",
    WRITES
  ),
  own(
    "HW22",
    "Held writes do not slow down a bulk load",
    "if (hold.sender !== undefined) hold.sender.isCrowded = this.#isCrowded()",
    "",
    WRITES
  ),
  own(
    "HW23",
    "All connections may hold more writes before any is answered",
    "this.#first = writes",
    "this.#ready.push(writes)",
    "redis/server/ConnectionTurns.ts"
  ),
  own(
    "HW24",
    "A dry run passes the record of a consumer",
    "if (line.records > 0 && !isPoll) return false",
    ""
  ),
  own(
    "HW25",
    "The record of a consumer passes a held write of its connection",
    "if (line.held > (before === undefined ? line.polls : 0)) this.logAll()",
    ""
  ),
  own(
    "HW26",
    "A write that is answered by its dry run keeps its room at the node",
    "node.endHold(this.#take())",
    "this.#take()"
  ),
  own(
    "HW27",
    "A node that stops cuts a pipeline",
    "end.isToCome(this.hasInput)) end.isAwaited = true",
    "false) end.isAwaited = true",
    "redis/server/Connection.ts"
  ),
  own(
    "HW28",
    "A node that stops waits for a client that always has a request in flight",
    "if (this.end.isAwaited && !this.end.isToCome(this.hasInput)) this.dismiss()",
    "",
    "redis/server/Connection.ts"
  ),
  own(
    "HW29",
    "The waits of a node that stops add up to more than 5 s",
    "Math.min(millis, leftOf(CLOSING_MILLIS))",
    "millis",
    CLOSING
  ),
  own(
    "HW30",
    "The time for a worker counts from the signal",
    "waiters.hasPopped(WORKERS_MILLIS)",
    "leftOf(WORKERS_MILLIS) > 0",
    CLOSING
  ),
  own(
    "HW31",
    "The records of all blocked consumers enter the log at once",
    "if (this.#inFlight >= RECORDS_IN_FLIGHT) return",
    "",
    "redis/server/RecordQueue.ts"
  ),
  own(
    "HW32",
    "The record of a consumer waits for longer than its poll",
    "recordNow?.()",
    "",
    "redis/server/Connection.ts"
  ),
  own(
    "HW33",
    "A node that stops takes the end of a piece for the end of its pipeline",
    "this.#pieceBytes >= PIECE_BYTES",
    "false",
    "redis/server/PipelineEnd.ts"
  ),
  own(
    "HW34",
    "A node that stops lets a client begin one pipeline after the other",
    "!this.end.withholds(this.hasInput) && ",
    "",
    "redis/server/Connection.ts"
  ),
  own(
    "HW35",
    "A node that stops waits for a client that is silent",
    "++end.quietPolls > QUIET_POLLS",
    "false",
    "redis/server/Connection.ts"
  )
]

const unit = (name: string) => ({ file: "redis/server/HeldWrites.test.ts", name })
const served = (name: string) => ({ file: "redis/server/DryRuns.test.ts", name })
const held = (name: string) => ({ file: "node/requests/Holds.test.ts", name })
const closing = (name: string) => ({ file: "redis/server/Closing.test.ts", name })

const POLLER = "a consumer that finds nothing with XREADGROUP GROUP group live STREAMS events > "
const FEW_RECORDS = "enter the log a few at a time, but at the latest when their wait ends"
const PIECES = "waits for a pause after a large piece, and holds the replies back until then"
const KEEPS_DEADLINE =
  "keeps its deadline if it enters the log, also behind a write with a later one"

/** The simulator finds these mutants late, or never. */
const TESTS: Readonly<Record<string, NonNullable<Mutant["test"]>>> = {
  HW02: unit("is left to the node after a refusal, with the hold that has its deadline"),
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
  HW17: held(KEEPS_DEADLINE),
  HW18: unit("is that of a turn, for the first runs and for the deciding ones"),
  HW19: served(`${POLLER}gets its reply although that entry is refused`),
  HW20: unit("is followed only by an entry that was sent after its outcome became unknown"),
  HW21: held(KEEPS_DEADLINE),
  HW22: held("tells its sender when the queue is half full, so that a bulk load slows down"),
  HW23: unit("comes before that of the connections, which would hold ever more writes"),
  HW24: unit("do not pass the record of a consumer, except for polls"),
  HW25: unit("are not passed by the record of a consumer, except for polls"),
  HW26: unit("gives its room back to the node when it is answered"),
  HW27: closing("finishes a pipeline that it has begun, and starts no further one"),
  HW28: closing("does not wait for a client that always has a request in flight"),
  HW29: closing("ends in time although a pipeline never does"),
  HW30: closing("gives a worker its time from the reply to its pop"),
  HW31: served(FEW_RECORDS),
  HW32: served(FEW_RECORDS),
  HW33: closing(PIECES),
  HW34: closing(PIECES),
  HW35: closing("does not wait long for the rest of a request")
}

export const mutants: ReadonlyArray<Mutant> = all.map((mutant) => {
  const test = TESTS[mutant.id]
  return test === undefined ? mutant : { ...mutant, test }
})
