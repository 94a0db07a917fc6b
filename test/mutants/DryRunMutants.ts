/** Dry runs that change a replica, reply otherwise than an entry, or take long (kv/DryRun.ts). */
import type { Mutant, NamedTest } from "./Mutant.ts"

const example = (name: string): NamedTest => ({ file: "kv/dry/GivingUp.test.ts", name })

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "DR31",
    title: "A dry run passes a lower maxmemory that is not in the log yet",
    source: "the first version of dry runs",
    file: "kv/DryRun.ts",
    find: " || Eviction.isOverLimit(store)",
    replace: "",
    test: example("is given up if the store exceeds a new maxmemory that is not in the log yet")
  },
  {
    id: "DR32",
    title: "A script that may write makes a random choice in a dry run",
    source: "0.11.0",
    file: "kv/store/Guard.ts",
    find: "!isReadOnly || ",
    replace: "",
    test: example("a random choice ends the dry run of a script that may write")
  },
  {
    id: "DR33",
    title: "A read-only script draws again after each choice that needs an entry",
    source: "0.11.0",
    file: "kv/store/Guard.ts",
    find: "this.#redrawn.has(script) || ",
    replace: "",
    test: example("a random choice is made in the log once a run has been given up after one")
  },
  {
    id: "DR34",
    title: "A dry run copies the table of a large hash",
    source: "0.11.0",
    file: "kv/types/hash/Hashes.ts",
    find: "hash.guarded(giveUp)",
    replace: "hash.copy()",
    test: example("a dry run copies no collection, and leaves none for the next write to copy")
  },
  {
    id: "DR35",
    title: "A failed SET NX does not count as a use of its key",
    source: "0.11.0",
    file: "kv/types/string/commands/StringSetCommands.ts",
    find: "if (!holds && record !== undefined) store.countAccess(record)",
    replace: "",
    test: { file: "kv/store/Accesses.test.ts", name: "set s w nx uses the keys 's'" }
  }
]
