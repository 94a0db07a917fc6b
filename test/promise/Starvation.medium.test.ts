/** The oracle for refreshes in the background: their bound holds, and no stale key starves. */
import { expect, it } from "vitest"
import { REVALIDATION_LOADS } from "../../src/cache/cached/loader/Revalidations.ts"
import { connect } from "../../src/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

const below = (count: number) => Math.floor(Math.random() * count)

it("each stale key that is read again and again is refreshed", () =>
  simulate({ nodes: 1, seeds: 3, faults: ["messages", "disk"] }, async (cluster) => {
    const ids = [...Array(2 * REVALIDATION_LOADS + below(REVALIDATION_LOADS)).keys()]
    // The first ones may take all places, and never succeed.
    const failing = below(2) * REVALIDATION_LOADS
    let [version, running, most] = [1, 0, 0]
    const load = async (id: number) => {
      if (version === 1) return version
      most = Math.max(most, ++running)
      await cluster.sleep(1 + below(50)).finally(() => running--)
      return id < failing ? Promise.reject(new Error("the source fails")) : version
    }
    const cache = await connect({ at: cluster.url, requestTimeout: "1m" })
    const { get, getMany } = cache.cached({
      prefix: "p:",
      ttl: 300,
      staleFor: "1d",
      retryAfter: 1,
      maxWait: "1m",
      ifUnavailable: "fail",
      load,
      onError: () => {}
    })
    const visit = below(2) === 0 ? () => getMany(ids) : () => Promise.all(ids.map((id) => get(id)))
    while (await cache.keys.size("p:") < ids.length) await visit()
    version++
    await cluster.sleep(3_000).then(visit)
    await cluster.heal()
    await cluster.sleep(3_000).then(visit)
    expect((await cluster.sleep(3_000).then(visit)).slice(failing)).not.toContain(1)
    expect(most).toBeLessThanOrEqual(REVALIDATION_LOADS)
  }))
