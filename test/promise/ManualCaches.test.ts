/** The values that the adapter for Next.js stores without a claim take turns. */
import { expect, it, onTestFinished } from "vitest"
import { internalsOf } from "../../src/api/Stores.ts"
import { connect, openMemory } from "../../src/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"

const pageOf = (bytes: number) => ({
  payload: new Uint8Array(bytes),
  freshMillis: 3_600_000,
  staleMillis: 0
})

const start = async (opening = () => openMemory()) => {
  const cache = await opening()
  onTestFinished(() => cache.close())
  const errors: Array<string> = []
  const onError = (error: unknown) => errors.push(`${error}`)
  const manualCache = internalsOf(cache).manualCache({
    prefix: "page:",
    maxWaitMillis: 60_000,
    onError
  })
  const burst = (length: number, bytes: number) =>
    Promise.all(Array.from({ length }, (_, at) => manualCache.put(`${at}`, pageOf(bytes))))
  const bytesOf = async (name: string) => (await manualCache.look(name, []))!.value?.payload.length
  return { burst, bytesOf, cache, errors, manualCache }
}

it("a burst is stored whole, and lets other writes pass", async () => {
  const { burst, cache, errors } = await start(async () => connect({ at: await serve(), log() {} }))
  const stored = burst(20, 200_000)
  const revision = await cache.set("session", "1")
  await stored
  expect([await cache.keys.size("page:"), errors]).toEqual([20, []])
  expect((await cache.getEntry("page:19"))!.revision).toBeGreaterThan(revision)
})

it("a discard is not undone by a value that waits, and keeps a later one", async () => {
  const { burst, bytesOf, errors, manualCache } = await start()
  await Promise.all([
    burst(2, 600_000),
    ...["gone", "back"].flatMap((
      name
    ) => [manualCache.put(name, pageOf(1)), manualCache.discard(name)]),
    manualCache.put("back", pageOf(2))
  ])
  expect([await bytesOf("gone"), await bytesOf("back"), errors]).toEqual([undefined, 2, []])
})

it("a value that waits does not replace a later one that has a claim", async () => {
  const { burst, bytesOf, manualCache } = await start()
  const { ticket } = await manualCache.contend("home", 0, true)
  await Promise.all([
    burst(4, 600_000),
    manualCache.put("home", pageOf(1)),
    ticket!.store(pageOf(2))
  ])
  expect(await bytesOf("home")).toBe(2)
})

it("beyond 32 MiB that wait, a value is reported, and ends the older one", async () => {
  const { burst, bytesOf, errors, manualCache } = await start()
  await manualCache.put("home", pageOf(1))
  await Promise.all([burst(6, 7_000_000), manualCache.put("home", pageOf(2))])
  expect(await bytesOf("home")).toBeUndefined()
  expect(errors).toEqual([expect.stringContaining("other values wait for the cluster")])
  await manualCache.put("home", pageOf(3))
  expect(await bytesOf("home")).toBe(3)
})
