/**
 * Bugs in the changes of keys that applications follow.
 */
import type { Mutant } from "./Mutant.ts"

const own = (
  id: string,
  title: string,
  file: string,
  find: string,
  replace: string
): Mutant => ({ id, title, source: "analysis", file: `kv/store/${file}`, find, replace })

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "H01",
    "The removal of a key is not reported to those who follow its changes",
    "Reports.ts",
    "      this.#history()?.removed(key, type, reason, this.#database.shared.index)\n",
    ""
  ),
  own(
    "H02",
    "A reader does not notice that the changes after its position were forgotten",
    "ChangeHistory.ts",
    "    return place.block < this.#firstBlock\n",
    "    return place === LOST\n"
  ),
  own(
    "H03",
    "A node claims to know the changes that its snapshot covers",
    "ChangeHistory.ts",
    "    this.#knownAfter = index\n",
    ""
  ),
  own(
    "H04",
    "A position of the cluster before `raftcache recover` is continued after it",
    "ChangeReader.ts",
    "history === applied.history && ",
    "history !== \"\" && "
  ),
  own(
    "H05",
    "Changes that are made while all keys are listed are skipped",
    "ChangeReader.ts",
    "    }) || undefined\n",
    "    }) || undefined\n    if (this.#listFrom === undefined) this.#place = this.#history.end\n"
  ),
  own(
    "H06",
    "A reader is synced before it has returned all changes",
    "ChangeReader.ts",
    "    if (this.#listFrom !== undefined || !this.#history.isAtEnd(this.#place)) return false\n",
    "    if (this.#listFrom !== undefined) return false\n"
  ),
  own(
    "H07",
    "FLUSHALL is not reported to those who follow the changes of keys",
    "Reports.ts",
    "isFlushed = true\n      this.#cleared()\n",
    "isFlushed = true\n"
  ),
  own(
    "H08",
    "A position is continued although changes after it were forgotten",
    "ChangeHistory.ts",
    "      this.#knownAfter = oldest.lastIndex\n",
    ""
  )
]
