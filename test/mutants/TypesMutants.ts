/** Bugs in the table of scripts, and in the snapshots of lists, sets, sorted sets and streams. */
import type { Mutant } from "./Mutant.ts"

const own = (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "types",
  file: `kv/${file}`,
  find,
  replace
})

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "U01",
    "A snapshot lacks the scripts",
    "store/StoreSnapshot.ts",
    "    yield* scripts\n",
    ""
  ),
  own(
    "U02",
    "A node that loads a snapshot keeps its own scripts",
    "store/Store.ts",
    "    this.scripts = loading.scripts\n",
    ""
  ),
  own(
    "U03",
    "A write modifies the nodes of a tree that an open snapshot shares",
    "values/Tree.ts",
    "    this.#owner = {}\n    return this.draft()",
    "    const copy = this.draft()\n    copy.#owner = this.#owner\n    return copy"
  ),
  own(
    "U04",
    "After a snapshot, a script of SCRIPT LOAD can be forgotten like one of EVAL",
    "store/ScriptTable.ts",
    "if (reader.number() === 1) this.load(sha, text)",
    "if (reader.number() === 2) this.load(sha, text)"
  ),
  own(
    "U05",
    "A snapshot loses the order in which scripts were used",
    "store/ScriptTable.ts",
    "for (const row of rows) yield",
    "for (const row of rows.toSorted()) yield"
  ),
  own(
    "U06",
    "A script that this node has compiled before costs less work",
    "scripts/Evaluation.ts",
    "!isKnown) meter.charge",
    "Script.cacheOf(context.store).get(id) === undefined) meter.charge"
  ),
  own(
    "U07",
    "A snapshot loses the head of a value, such as the last id of a stream",
    "values/TreeType.ts",
    "value.head = Uint8Array.from(bytes.subarray(cursor.at, cursor.at += headBytes))",
    "cursor.at += headBytes"
  ),
  own(
    "U08",
    "A further part of a snapshot replaces the value that it continues",
    "values/TreeType.ts",
    "load(earlier(), bytes, false)",
    "load(create(), bytes, false)"
  ),
  own(
    "U09",
    "Writes such as SPOP draw from the random numbers of their node",
    "Request.ts",
    "draw: drawOfWrite(index, at)",
    "draw: store.shared.draw(2 ** 32)"
  )
]
