/** The sums of `raftcache keys`. */
import { expect, it } from "vitest"
import type { Key } from "../../../src/contract/Key.ts"
import type { Policy } from "../../../src/kv/store/MemoryPolicy.ts"
import * as PrefixSums from "../../../src/kv/store/PrefixSums.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const pagesOf = ({ store }: ScriptReplica, prefix = "") => {
  const pages = [PrefixSums.page(store, 0, prefix as Key)]
  while (pages.at(-1)!.next !== 0 && pages.length < 100) {
    pages.push(PrefixSums.page(store, pages.at(-1)!.next, prefix as Key))
  }
  return pages
}

const rowsOf = (replica: ScriptReplica, prefix = "") =>
  pagesOf(replica, prefix).flatMap(({ database, sums }) =>
    Array.from(sums, ([name, [count, bytes, evictable]]) => (
      { name, database, count, bytes, evictable }
    ))
  )

const withKeys = (names: ReadonlyArray<string>): ScriptReplica => {
  const replica = new ScriptReplica()
  for (const name of names) replica.exec(["SET", name, "1"])
  return replica
}

it("groups the keys up to the colon after the prefix", () => {
  const replica = withKeys(["a:b:1", "a:b:2", "a:c", "ab:1", "plain", `${"x".repeat(128)}:1`])
  const counts = (prefix: string) =>
    Object.fromEntries(rowsOf(replica, prefix).map(({ count, name }) => [name, count]))
  expect(counts("")).toEqual({ "a:": 3, "ab:": 1, "": 2 })
  expect(counts("a")).toEqual({ "a:": 3, "ab:": 1 })
  expect(counts("a:")).toEqual({ "a:b:": 2, "a:": 1 })
})

it("counts each key of each database once, in small pages that add up to used_memory", () => {
  const replica = withKeys(Array.from({ length: 1_200 }, (_, at) => `a:${at}`))
  replica.exec(["MOVE", "a:1", "3"], ["MOVE", "a:2", "9"])
  const rows = rowsOf(replica)
  expect(rows.map(({ count, database }) => [database, count]))
    .toEqual([[0, 500], [0, 500], [0, 198], [3, 1], [9, 1]])
  expect(rows.reduce((sum, { bytes }) => sum + bytes, 0)).toBe(replica.store.usedBytes)
})

it("ends a page early if the names are long", () => {
  const replica = withKeys(Array.from({ length: 8 }, (_, at) => `${at}`.padEnd(65_536)))
  expect(rowsOf(replica).map(({ count }) => count)).toEqual([4, 4])
})

it.each<[Policy, ReadonlyArray<string>]>([
  ["noeviction", ["page:"]],
  ["volatile-lru", ["page:", "page:", "sess:"]],
  ["allkeys-lru", ["page:", "page:", "row:", "sess:"]]
])("counts as evictable what %s evicts", (policy, expected) => {
  const replica = withKeys(["row:1"])
  replica.store.memory = { ...replica.store.memory, policy, evictable: ["page:*"] }
  for (const name of ["page:1", "page:2", "sess:1"]) replica.exec(["SET", name, "1", "EX", "9"])
  replica.exec(["SWAPDB", "0", "1"], ["SET", "page:3", "1", "EX", "9"])
  const evictable = rowsOf(replica).filter((row) => row.evictable === row.bytes)
  expect(evictable.map(({ name }) => name).sort()).toEqual(expected)
})
