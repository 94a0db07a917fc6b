import { promiseHooks } from "node:v8"
import { expect, it, onTestFinished, vi } from "vitest"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { Alarms } from "../../src/cache/scheduler/Alarms.ts"
import { openMemory } from "../../src/promise/index.ts"

const READS = 1_000

it("reads of Keyv share one alarm, and need few promises", async () => {
  const cache = await openMemory()
  const store = new KeyvStore({ ...cache, get: async () => "value" })
  const alarms = vi.spyOn(Alarms.prototype, "after")
  let promises = 0
  const stop = promiseHooks.onInit(() => promises++)
  onTestFinished(() => (stop(), alarms.mockRestore(), cache.close()))
  for (let left = READS; left > 0; left--) await store.get("a")
  expect(alarms).toHaveBeenCalledTimes(1)
  expect(promises / READS).toBeLessThan(12)
})
