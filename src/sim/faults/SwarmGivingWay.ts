/**
 * Gives the nodes so little memory under `noeviction` that the values of `cached` must give way
 * (clients/LoadProgram.ts). The writes of the scenario store sessions, which must stay.
 */
import * as MemoryPolicy from "../../kv/store/MemoryPolicy.ts"
import { COMPUTED, write } from "../cache/CacheDraws.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Operation, Scenario } from "./Scenario.ts"

/** Share of the runs that use `cached`. */
const PRESENT_PER_MILLE = 500

/** Share of those in which the machine sets the limit, so that writes must wait for eviction. */
const MACHINE_PER_MILLE = 600

/** The other keys always fit the lowest limit. All values and tags need about 900 bytes more. */
const LIMIT_BYTES = { least: 1_100, most: 1_700 }

/** Each of these lacks one thing that a value of `cached` has. */
const SESSIONS: ReadonlyArray<ReadonlyArray<string>> = [
  ["session:1", `[1,"json",0,null,"${COMPUTED}:",1]\n{}`, "px", "3000"],
  ["session:2", `[1,"json",0,null,"session:",1]\n{}`],
  ["session:3", `[1,"own",0,null,"session:",1]\n{}`, "px", "60000"],
  ["session:4", "{}", "px", "60000"]
]

/** A key that counts as a value of `cached`, and takes the store far beyond its limit. */
export const LARGE_KEY = "large:1"
const LARGE = [LARGE_KEY, `[1,"json",0,null,"large:",1]\n`.padEnd(LIMIT_BYTES.most), "px", "60000"]

/** Share of the runs in which nodes have `--evictable`, and of the writes that remain logins. */
const LISTED_PER_MILLE = 500

/** All lists name `page:1`, which no leader has room to keep. */
const LISTS = [["page:*"], ["*:1:view", "page:*"]]

/** The strings with a TTL that a list names. */
export const LISTED_KEYS = ["page:1", "shop:1:view"]

/** `page:2` has no TTL, and `page:3` is no string, so both must stay. */
const PAGES: ReadonlyArray<ReadonlyArray<string>> = [
  ["set", "page:1", "x".repeat(LIMIT_BYTES.most), "px", "60000"],
  ["set", "shop:1:view", "{}", "px", "60000"],
  ["set", "page:2", "{}"],
  ["hset", "page:3", "a", "1"],
  ["pexpire", "page:3", "60000"]
]

/** The room for the small ones of `PAGES`. */
const KEPT_BYTES = 400

const withLists = (rng: Rng, scenario: Scenario): Scenario => ({
  ...scenario,
  memory: scenario.memory.map((each) => ({
    ...each,
    ...each.limitBytes > 0
      ? { limitBytes: each.limitBytes + KEPT_BYTES }
      : { keysBytes: each.keysBytes! + KEPT_BYTES },
    evictable: LISTS[rng.below(LISTS.length)]!
  })),
  operations: scenario.operations.map((operation) => {
    if (operation.request.kind !== "write" || rng.chance(LISTED_PER_MILLE)) return operation
    const [name, ...words] = PAGES[rng.below(PAGES.length)]!
    return { ...operation, request: write(name!, ...words) }
  })
})

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  if (!scenario.loadUsers || !rng.chance(PRESENT_PER_MILLE)) return scenario
  const isOfMachine = rng.chance(MACHINE_PER_MILLE)
  const limit = () => ({
    ...MemoryPolicy.defaults,
    [isOfMachine ? "keysBytes" : "limitBytes"]: rng.between(LIMIT_BYTES.least, LIMIT_BYTES.most)
  })
  const writes = isOfMachine ? [...SESSIONS, LARGE] : SESSIONS
  const login = (operation: Operation): Operation =>
    operation.request.kind === "write"
      ? { ...operation, request: write("set", ...writes[rng.below(writes.length)]!) }
      : operation
  const tuned = {
    ...scenario,
    memory: Array.from({ length: scenario.nodes }, limit),
    operations: scenario.operations.map(login)
  }
  return rng.chance(LISTED_PER_MILLE) ? withLists(rng, tuned) : tuned
}
