/** Bugs in undoing a script and in deciding a long one: each breaks one rule of ADR 37. */
import type { Mutant } from "./Mutant.js"

const own = (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "types",
  file,
  find,
  replace
})

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "J01",
    "A stopped script keeps its writes",
    "kv/store/Store.ts",
    "areKept ? undo.commit() : undo.rollBack()",
    "undo.commit()"
  ),
  {
    id: "J02",
    title: "A script changes a collection in place, so it is not saved",
    source: "analysis",
    application: "types",
    file: "kv/store/Store.ts",
    find: "beginUndo(): Undo {\n    this.generation++\n",
    replace: "beginUndo(): Undo {\n",
    test: { file: "kv/scripts/Trial.medium.test.ts", name: "that is stopped restores a long list" }
  },
  {
    id: "J03",
    title: "The bytes that a script overwrites are not saved",
    source: "analysis",
    application: "types",
    file: "kv/store/Database.ts",
    find: "    this.shared.undo?.saveBytes(this.ownKeys, key, value, spans)\n",
    replace: "",
    test: {
      file: "kv/scripts/Trial.medium.test.ts",
      name: "that is stopped restores the bytes that it has edited in place"
    }
  },
  own(
    "J04",
    "The FLUSHALL of a stopped script stays",
    "kv/store/Undo.ts",
    "    for (const giveBack of this.#wholes.values()) giveBack()\n",
    ""
  ),
  own(
    "J05",
    "The events of a script are not held back",
    "kv/store/Reports.ts",
    "else undo.hold(report)",
    "else report()"
  ),
  own(
    "J06",
    "A replica that has finished a script does not wait for the verdict",
    "kv/scripts/Supervision.ts",
    "    while (trial?.isWaiting === true) yield\n",
    ""
  ),
  own(
    "J07",
    "A replica that has given up does not run a kept script again",
    "kv/scripts/Supervision.ts",
    "      result = yield* attempt()\n",
    "      return finding\n"
  ),
  own(
    "J08",
    "A script that is not on trial is stopped for the memory of one replica",
    "kv/scripts/Supervision.ts",
    "    if (this.#trialIfLong() === undefined) return true\n",
    ""
  ),
  own(
    "J09",
    "A stop also ends the waiting runs of other scripts",
    "kv/scripts/Trial.ts",
    "sha === this.sha && (",
    "("
  ),
  {
    id: "J10",
    title: "A verdict decides all scripts of its entry",
    source: "analysis",
    application: "types",
    file: "kv/scripts/Trial.ts",
    find: " && ordinal === this.ordinal",
    replace: "",
    test: {
      file: "kv/scripts/Trial.medium.test.ts",
      name: "has an outcome by that of a later script of its entry"
    }
  },
  own(
    "J11",
    "SCRIPT KILL ends no script",
    "kv/scripts/Trial.ts",
    "isKill(command.words) ? \"Kill\" : undefined",
    "undefined"
  ),
  own(
    "J12",
    "A verdict counts before it is committed",
    "node/ApplySteps.ts",
    "Durability.applicable(state)",
    "log.last"
  ),
  own(
    "J13",
    "A verdict also decides the scripts that follow it",
    "node/Verdicts.ts",
    "    this.#found = this.#found.filter(({ index }) => index > trial.index)\n",
    ""
  ),
  own(
    "J14",
    "The last verdict that a replica has seen wins",
    "node/Verdicts.ts",
    "found === undefined && this.#searched < committed",
    "this.#searched < committed"
  ),
  own(
    "J15",
    "A leader proposes no verdict on a script of an earlier term",
    "node/ApplySteps.ts",
    "  verdict({ log }: State): Uint8Array | undefined {\n",
    "  verdict({ log, term }: State): Uint8Array | undefined {\n    if (log.at(this.#tried.index)?.term !== term) return undefined\n"
  ),
  {
    id: "J16",
    title: "A replica waits for a verdict that a snapshot has replaced",
    source: "analysis",
    application: "types",
    file: "node/ApplySteps.ts",
    find: "!trial.isDecided && log.base.index >= trial.index",
    replace: "log.base.index < 0",
    test: {
      file: "node/ApplySteps.test.ts",
      name: "is abandoned for a snapshot, and reads wait until that is loaded"
    }
  },
  {
    ...own(
      "J17",
      "Requests wait without end at a follower that hears the leader but never gets the verdict",
      "node/requests/Deadlines.ts",
      "state.now < this.#provenAt + this.#timeoutTicks",
      "this.#provenAt >= 0"
    ),
    application: "clients"
  },
  {
    id: "J18",
    title: "A snapshot reads the table of scripts when its parts are written, not when it begins",
    source: "analysis",
    file: "kv/store/StoreSnapshot.ts",
    find: "self.scripts.parts()",
    replace: "(function*() { yield* self.scripts.parts() })()",
    test: {
      file: "kv/store/Database.test.ts",
      name: "is not in a snapshot that began before it was loaded"
    }
  },
  {
    id: "J19",
    title: "Reads see a script that was abandoned for a snapshot",
    source: "analysis",
    file: "node/ApplySteps.ts",
    find: "this.#parts.reads.hold()",
    replace: "this.#parts.reads.release()",
    test: {
      file: "node/ApplySteps.test.ts",
      name: "is abandoned for a snapshot, and reads wait until that is loaded"
    }
  },
  {
    id: "J20",
    title: "A snapshot is sent before the verdict of a script in it is synced",
    source: "analysis",
    file: "node/Loop.ts",
    find: "this.#mayLoseVerdict(input.message.snapshot)",
    replace: "false",
    test: {
      file: "node/Verdicts.slow.test.ts",
      name: "is not sent in a snapshot until the log with its verdict is synced"
    }
  },
  {
    id: "J22",
    title: "A script's search counts less before all members support that",
    source: "analysis",
    file: "kv/scripts/Surcharges.ts",
    find: "level < Levels.EXAMINED_WORK",
    replace: "false",
    test: {
      file: "kv/scripts/Surcharges.test.ts",
      name: "is short from level 11 on, with 50 times: bitpos bits 0"
    }
  }
]
