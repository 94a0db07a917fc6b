/** Bugs that mix up databases, or forget those other than 0. */
import type { Mutant } from "./Mutant.ts"

const of =
  (application: "redis" | "types") =>
  (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
    id,
    title,
    source: "analysis",
    application,
    file,
    find,
    replace
  })

const [inStore, inServer] = [of("types"), of("redis")]

export const mutants: ReadonlyArray<Mutant> = [
  inStore(
    "I01",
    "A snapshot has only database 0",
    "kv/store/StoreSnapshot.ts",
    "self.databases.map((each) => each.freeze())",
    "[self.freeze()]"
  ),
  inStore(
    "I03",
    "A snapshot has the revisions from before SWAPDB",
    "kv/store/Keys.ts",
    "    frozen.leastRevision = this.leastRevision\n",
    ""
  ),
  inStore(
    "I04",
    "The writes of a stopped script stay in the databases other than 0",
    "kv/store/Store.ts",
    "new Undo(covered",
    "new Undo([this.ownKeys]"
  ),
  inServer(
    "I06",
    "A write is encoded before the SELECT ahead of it has run",
    "redis/commands/ConnectionCommands.ts",
    "from 0 to 15.\", {\n  isBarrier: true\n})",
    "from 0 to 15.\")"
  ),
  inServer(
    "I07",
    "WATCH looks at database 0",
    "redis/server/Transaction.ts",
    "watches.watch(key, database)",
    "watches.watch(key, 0)"
  )
]
