import { expect, it } from "vitest"
import { openMemory } from "../../src/promise/index.ts"

it("cachedCalls reports a value that it cannot decode to onError", async () => {
  await using cache = await openMemory()
  const errors: Array<unknown> = []
  const calls = cache.cachedCalls({ prefix: "", ttl: "1h", onError: (it) => void errors.push(it) })
  await cache.set("a", "foreign")
  expect(await calls.get("a", () => 1)).toBe(1)
  expect(errors).toHaveLength(1)
})
