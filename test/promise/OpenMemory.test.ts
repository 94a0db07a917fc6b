/** The options of `openMemory`, as a program without types may write them. */
import { assert, it } from "@effect/vitest"
import { openMemory } from "../../src/promise/index.ts"

it.each<readonly [unknown, string]>([
  [{ ttl: 5 }, "openMemory has no option ttl"],
  [{ now: 5 }, "now: 5 is not a function"],
  ["cache", "options: must be an object, with now"]
])("openMemory refuses %j", async (given, message) => {
  assert.include(await openMemory(given as object).then(() => "opened", String), message)
})

it("openMemory passes its warnings to log", async () => {
  const lines: Array<string> = []
  await using cache = await openMemory({ log: (_, text) => void lines.push(text) })
  await cache.keys.deletePrefix("user:*")
  assert.include(lines.join(), "*")
})
