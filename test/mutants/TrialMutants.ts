/** Bugs in undoing a script and in deciding a long one: each breaks one rule of ADR 37. */
import type { Mutant } from "./Mutant.ts"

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
    ...own(
      "J17",
      "Requests wait without end at a follower that hears the leader but never gets the verdict",
      "node/requests/Deadlines.ts",
      "state.now < this.#provenAt + this.#timeoutTicks",
      "this.#provenAt >= 0"
    ),
    application: "clients"
  }
]
