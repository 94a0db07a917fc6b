/**
 * Tests of the marks and of the stores under `simulate`. Each takes what it tests, so that a
 * copy with a planted bug can be passed.
 */
import { assert } from "vitest"
import type { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { placeOf } from "../../src/adapters/next/Marks.ts"
import type { Store } from "../../src/adapters/next/Store.ts"
import type { SessionStore } from "../../src/adapters/session/index.ts"
import { connect } from "../../src/promise/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"

const PROCESSES = ["web1", "web2", "web3"]
const TAGS = ["a", "b", "c"]
const RUN_MILLIS = 5_000

const below = (limit: number): number => Math.floor(Math.random() * limit)
const pause = (most: number) => new Promise((done) => setTimeout(done, below(most)))

/** Runs `step` again and again in each process, also after its restarts. */
const repeating = async <A>(
  cluster: Cluster,
  open: () => Promise<A>,
  step: (opened: A) => Promise<unknown>
): Promise<void> => {
  let isOver = false
  for (const name of PROCESSES) {
    cluster.launch(name, async () => {
      const opened = await open()
      await Promise.all([1, 2].map(async () => {
        for (await pause(100); !isOver; await pause(300)) await step(opened)
      }))
    })
  }
  await cluster.sleep(RUN_MILLIS)
  await cluster.heal()
  await cluster.sleep(1_000)
  isOver = true
}

/**
 * No lookup finds a value whose computation began before an invalidation that had returned, or that
 * had failed in its own process. Shards and the clock are evicted meanwhile. Returns the hits.
 */
export const marks = async (Made: typeof Store, cluster: Cluster): Promise<number> => {
  let [version, hits] = [0, 0]
  const returned = new Map<string, number>()
  const raise = (map: Map<string, number>, tag: string, to: number) =>
    map.set(tag, Math.max(to, map.get(tag) ?? 0))
  const open = async () => {
    const cache = await connect({ at: cluster.url, wait: false, requestTimeout: 2_000 })
    const store = new Made(cache, { prefix: "next:", maxWaitMillis: 300, onError: () => {} })
    return { cache, store, failed: new Map<string, number>() }
  }
  await repeating(cluster, open, async ({ cache, failed, store }) => {
    const [tag, readers] = [TAGS[below(3)]!, TAGS[below(3)]!]
    const invalidate = async () => {
      const own = ++version
      await store.tags.invalidate([tag], 0).then(
        () => raise(returned, tag, own),
        () => raise(failed, tag, own)
      )
    }
    const kind = below(40)
    if (kind < 5) return invalidate()
    if (kind < 7) return store.tags.invalidate([tag], below(2_000)).catch(() => {})
    if (kind < 8) {
      return cache.delete(below(4) ? store.tags.keyOf(placeOf(tag).shard) : "next:clock").catch(
        () => {}
      )
    }
    const least = Math.max(
      ...[returned, failed].flatMap((map) => [tag, readers].map((each) => map.get(each) ?? 0))
    )
    const { entry, ticket } = await store.lookUp(tag, { tags: [readers] })
    if (entry !== undefined) {
      hits++
      assert.isAtLeast(entry.about["version"] as number, least, `the value ${tag} is outdated`)
      if (ticket === undefined) return
    }
    const computed = {
      beganMillis: store.startTimes.now(),
      about: { version },
      tags: [tag],
      fields: null
    }
    await (below(4) === 0 ? invalidate() : pause(400))
    if (below(10) > 0) {
      await store.save(tag, { ...computed, freshMillis: 3_000, usableMillis: 9_000 }, ticket)
    }
  })
  return hits
}

/**
 * Each acknowledged change of a field stays, a session that was destroyed stays away, and calls
 * that are not awaited keep their order. Returns the number of changes.
 */
export const sessions = async (Made: typeof SessionStore, cluster: Cluster): Promise<number> => {
  const open = async () => new Made(await connect({ at: cluster.url, wait: false, near: {} }))
  const known: Array<{ id: string; fields: Array<string>; state: "Open" | "Ending" | "Ended" }> = []
  let [names, changes] = [0, 0]
  await repeating(cluster, open, async (store) => {
    const name = `${++names}`
    const own = known[known.length - 1 - below(2)]
    if (own === undefined || (known.at(-1)!.state !== "Open" && below(2) === 0)) {
      return store.set(name, {}).then(
        () => known.push({ id: name, fields: [], state: "Open" }),
        () => {}
      )
    }
    if (own.state === "Open" && below(10) === 0) {
      own.state = "Ending"
      return store.destroy(own.id).then(() => own.state = "Ended", () => {})
    }
    const [fields, hasEnded] = [[...own.fields], own.state === "Ended"]
    // As in Fastify, the request gets a copy of what was loaded.
    const session = await new Promise<object | null | undefined>((resolve) =>
      store.get(own.id, (error, data) => resolve(error ? undefined : data && { ...data }))
    )
    if (hasEnded) assert.notExists(session, "a session is back after its logout")
    if (session !== undefined && own.state === "Open") {
      assert.includeMembers(Object.keys(session!), fields, "a change is lost")
    }
    if (!session) return
    await pause(300)
    const read = () => store.get(own.id).catch(() => null)
    const save = () =>
      store.set(own.id, { ...session, [name]: true }).then(() => own.fields.push(name), () => 0)
    const [before, isSaved, after] = await Promise.all([below(2) && read(), save(), read()])
    assert.notProperty(before || {}, name, "a save has overtaken a read")
    if (isSaved && after) assert.property(after, name, "a change is lost, or was overtaken")
    if (isSaved) changes++
  })
  return changes
}

/**
 * A read finds what its store was last asked to write, or nothing, also if that write has failed or
 * is not awaited. Returns the hits.
 */
export const keyv = async (Made: typeof KeyvStore, cluster: Cluster): Promise<number> => {
  let [names, hits] = [0, 0]
  const open = async () => {
    const cache = await connect({ at: cluster.url, wait: false, requestTimeout: 500, near: {} })
    return { store: new Made(cache, { prefix: `${++names}:` }), last: new Map<string, string>() }
  }
  await repeating(cluster, open, ({ last, store }) =>
    Promise.all([1, 2, 3].map(async () => {
      await pause(10)
      const [key, kind] = [TAGS[below(2)]!, below(6)]
      if (kind === 0) return (last.delete(key), store.delete(key).catch(() => {}))
      if (kind < 3) return store.set(key, last.set(key, `${++names}`).get(key)).catch(() => {})
      const [expected, found] = [last.get(key), await store.get(key)]
      assert.include([expected, undefined], found, "a read is out of order")
      if (found !== undefined) hits++
    })))
  return hits
}
