/** Bugs in the eviction and the shedding of the values of `cached` under `noeviction`. */
import type { Mutant } from "./Mutant.js"

const own = (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "clients",
  file: `kv/store/${file}`,
  find,
  replace
})

const named = (mutant: Mutant, file: string, name: string): Mutant => ({
  ...mutant,
  test: { file: `kv/store/${file}.test.ts`, name }
})

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "GW01",
    "noeviction evicts all keys with a TTL",
    "MemoryPolicy.ts",
    "order: undefined, among: \"reloadable\"",
    "order: undefined, among: \"volatile\""
  ),
  own(
    "GW02",
    "A copy of a value outside its prefix is evicted",
    "Reloadable.ts",
    " && record.beginsWith(JSON.parse(prefix) as string)",
    ""
  ),
  own(
    "GW03",
    "A line in a foreign format counts as a value",
    "Reloadable.ts",
    "|rows|none|shelf)",
    "|\\w+)"
  ),
  named(
    own("GW04", "A fill that is shed stores an empty value", "Shedding.ts", "token: 0, ", ""),
    "Shedding",
    "a new value is refused like one that was invalidated, and the rest of its batch is done"
  ),
  named(
    own(
      "GW05",
      "A fill that needs no memory is shed",
      "Shedding.ts",
      " - (old ? store.sizeOf(old) : 0)",
      ""
    ),
    "Shedding",
    "a new value is refused like one that was invalidated, and the rest of its batch is done"
  ),
  named(
    own(
      "GW06",
      "Fills in flight are not counted",
      "Shedding.ts",
      "store.usedBytes + this.#pendingBytes",
      "store.usedBytes"
    ),
    "Shedding",
    "fills in flight in a store full of values leave room for other writes"
  ),
  named(
    own(
      "GW07",
      "The first fills take all the room below the limit",
      "Eviction.ts",
      "Math.min(OVERFULL * allowed, halfway)",
      "OVERFULL * allowed"
    ),
    "Shedding",
    "fills in flight that are the first of a store leave room for other writes"
  ),
  named(
    own(
      "GW08",
      "One value of cached lifts the limit for all other keys",
      "Eviction.ts",
      "Math.min(ceilingOf(store), allowed + step * steps)",
      "ceilingOf(store)"
    ),
    "Reloadable",
    "a burst of other keys waits for no eviction, but cannot store any amount"
  ),
  named(
    own(
      "GW09",
      "A value that was overwritten in place is evicted",
      "Database.ts",
      "      this.ownKeys.ttls.edited(before)\n",
      ""
    ),
    "Reloadable",
    "a long value that is overwritten in place stays"
  ),
  named(
    own("GW10", "Other keys take the room of evicted values", "Eviction.ts", " - freedBytes)", ")"),
    "Reloadable",
    "a burst cannot take the room of evicted values twice"
  ),
  named(
    own(
      "GW11",
      "Fills ignore the room that the other keys leave",
      "Shedding.ts",
      " && bytes + addedBytes <= roomBytes",
      ""
    ),
    "Shedding",
    "fills in flight leave room for other writes if an eviction lowers the limit before them"
  )
]
