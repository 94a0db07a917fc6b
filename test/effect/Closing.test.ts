/** What the layer of a client waits for when it closes. */
import { Effect } from "effect"
import { expect, it } from "vitest"
import { RaftCache } from "../../src/index.ts"
import { serve } from "../entrypoints/Connected.ts"

const times = { ttl: "1 hour", staleFor: "1 day" } as const

type Read = (load: Effect.Effect<string>) => Effect.Effect<string, unknown, RaftCache.RaftCache>

it.each<[string, Read]>([
  ["cached", (load) => RaftCache.cached({ prefix: "p:", ...times, load: () => load }).get(1)],
  ["getOrSet", (load) => RaftCache.getOrSet("a", load, times)]
])("a client finishes the refresh of %s", async (_, read) => {
  let nowMillis = 1_000
  const layer = RaftCache.layerClient({ at: await serve(() => nowMillis), requestTimeout: "1m" })
  const run = (value: string) =>
    Effect.runPromise(Effect.provide(read(Effect.succeed(value)), layer))
  await run("old")
  nowMillis += 7_200_000
  expect([await run("new"), await run("newer")]).toEqual(["old", "new"])
})
