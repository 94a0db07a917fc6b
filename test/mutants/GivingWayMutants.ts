/** Bugs in the eviction and the shedding of the values of `cached` under `noeviction`. */
import type { Mutant } from "./Mutant.ts"

const own = (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "clients",
  file: `kv/store/${file}`,
  find,
  replace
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
  {
    ...own("GW03", "A line in a foreign format counts as a value", "", ")})(?:@", ")}|\\w+)(?:@"),
    file: "contract/LoadedValue.ts"
  },
  own(
    "GW04",
    "The leader logs writes without waiting for eviction",
    "Shedding.ts",
    "Eviction.headroomOf(this.#store)",
    "Infinity"
  ),
  own(
    "GW05",
    "--evictable also evicts hashes",
    "Reloadable.ts",
    "patterns === undefined || record.type.name !== \"string\"",
    "patterns === undefined"
  ),
  own(
    "GW06",
    "With --evictable, all strings with a TTL are evicted",
    "Reloadable.ts",
    "patterns.some((pattern) => Pattern.isMatch(pattern, name))",
    "patterns.length > 0"
  )
]
