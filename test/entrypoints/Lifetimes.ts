/**
 * Whatever is begun ends: when the node is closed, when it stops by itself, and when the caller
 * gives up. The same specification runs on both APIs. Each gives its functions the form of
 * promises, in which an abort stands for an interruption.
 */
import { Effect } from "effect"
import { getEventListeners } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setImmediate as nextTurn } from "node:timers/promises"
import { assert, describe, expect, it, onTestFinished } from "vitest"
import { TTL_LEAST_MILLIS } from "../../src/cache/locks/Lease.ts"
import { open as openPromises } from "../../src/promise/index.ts"
import { freePort } from "../live/tcp/RawPeer.ts"

export interface NodeOptions {
  readonly id: string
  readonly peers: string
  readonly data: string
  readonly redis?: { readonly port: number }
}

/** Work that is told to end by `signal`. */
export type Work = (signal: AbortSignal) => Promise<string>

export interface Api {
  readonly close: () => Promise<void>
  readonly stopped: () => Promise<unknown>
  readonly set: (key: string, value: string) => Promise<unknown>
  /** Calls `see` with the kind or the key of each change, until the stream ends. */
  readonly changes: (see: (what: string) => void, signal?: AbortSignal) => Promise<unknown>
  /** Calls `begun` when it has subscribed, and reads messages until the stream ends. */
  readonly messages: (begun: () => void, signal?: AbortSignal) => Promise<unknown>
  readonly hold: (name: string, work: Work, signal?: AbortSignal, ttl?: number) => Promise<unknown>
  readonly singleton: (name: string, work: Work, signal?: AbortSignal) => Promise<unknown>
  /** Acquires a lease, and releases it. */
  readonly acquire: (name: string, signal?: AbortSignal) => Promise<unknown>
  readonly holders: (name: string) => Promise<ReadonlyArray<unknown>>
  readonly getOrSet: (key: string, make: Work, signal?: AbortSignal) => Promise<unknown>
}

/** The TTL of leases: so long that no lease that is left behind ends within a test. */
export const TTL_MILLIS = 600_000

/** A promise, and the function that resolves it. */
const latch = () => {
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => open = resolve)
  return { open, opened }
}

/** Work that runs until it is told to end, and then calls `last`. */
const endless = (last: () => Promise<unknown> = async () => {}) => {
  const [begun, told] = [latch(), latch()]
  const work: Work = async (signal) => {
    signal.addEventListener("abort", told.open)
    begun.open()
    await told.opened
    await last()
    return "ended"
  }
  return { begun: begun.opened, told: told.opened, work }
}

/** How a call has ended: "resolved", or the name and the reason of its error. */
const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => "resolved",
    ({ _tag, code = _tag, reason }: Record<string, string>) => [code, reason].join(" ").trim()
  )

/** Begins everything that has no deadline. Returns a function that waits for all outcomes. */
export const beginAll = async (api: Api) => {
  const [synced, subscribed] = [latch(), latch()]
  const [job, work, make] = [endless(), endless(), endless()]
  const first = {
    changes: outcomeOf(api.changes(synced.open)),
    messages: outcomeOf(api.messages(subscribed.open)),
    singleton: outcomeOf(api.singleton("job", job.work)),
    hold: outcomeOf(api.hold("work", work.work)),
    getOrSet: outcomeOf(api.getOrSet("key", make.work))
  }
  await Promise.all([synced.opened, subscribed.opened, job.begun, work.begun, make.begun])
  const all = {
    ...first,
    standby: outcomeOf(api.singleton("job", job.work)),
    acquire: outcomeOf(api.acquire("job")),
    waiter: outcomeOf(api.getOrSet("key", make.work))
  }
  await api.set("other", "")
  return async () => {
    await Promise.all([job.told, work.told, make.told])
    const ended = Object.entries(all).map(async ([name, outcome]) => [name, await outcome])
    return Object.fromEntries(await Promise.all(ended))
  }
}

const STOPPING = "Unavailable Stopping"

/** The outcomes of `beginAll` when the node has stopped by itself. */
export const AFTER_FAILURE = {
  changes: STOPPING,
  messages: STOPPING,
  singleton: STOPPING,
  standby: STOPPING,
  hold: "LeaseLost",
  acquire: STOPPING,
  getOrSet: STOPPING,
  waiter: STOPPING
}

/** `open` opens a node in memory if it gets no options. */
export const specify = (open: (options?: NodeOptions) => Promise<Api>): void => {
  const inMemory = async (): Promise<Api> => {
    const api = await open()
    onTestFinished(api.close)
    return api
  }

  /** A node of the API that is tested, which also serves Redis clients, and two other nodes. */
  const inCluster = async () => {
    const folder = mkdtempSync(join(tmpdir(), "raftcache-test-"))
    const ports = await Effect.runPromise(Effect.replicateEffect(freePort, 3))
    const peers = ports.map((port, at) => `n${at + 1}=127.0.0.1:${port}`).join()
    const node = (id: string) => ({ id, peers, data: join(folder, id) })
    const [api, other, third] = await Promise.all([
      open({ ...node("n1"), redis: { port: 0 } }),
      openPromises({ ...node("n2"), log: () => {} }),
      openPromises({ ...node("n3"), log: () => {} })
    ])
    onTestFinished(async () => {
      await Promise.all([api.close(), other.close(), third.close()])
      rmSync(folder, { recursive: true })
    })
    return { api, other }
  }

  describe("when a node is closed", () => {
    it("streams and singletons finish, other calls fail, and no lease remains", async () => {
      const { api, other } = await inCluster()
      const outcomes = await beginAll(api)
      await api.close()
      assert.deepStrictEqual(await outcomes(), {
        changes: "resolved",
        messages: "resolved",
        singleton: "resolved",
        standby: "resolved",
        hold: "LeaseLost",
        acquire: STOPPING,
        getOrSet: STOPPING,
        waiter: STOPPING
      })
      assert.deepStrictEqual(await other.lease.holders("job"), [])
      assert.deepStrictEqual(await other.lease.holders("work"), [])
    })

    it("the wait for its stop ends, and whatever begins later is refused", async () => {
      const api = await inMemory()
      const stopped = api.stopped()
      await api.close()
      await stopped
      const { work } = endless()
      const calls = [
        api.changes(() => {}),
        api.messages(() => {}),
        api.singleton("job", work),
        api.acquire("job"),
        api.getOrSet("key", work)
      ]
      assert.deepStrictEqual(await Promise.all(calls.map(outcomeOf)), calls.map(() => STOPPING))
    })
  })

  it("when a node is removed, everything that it has begun fails", async () => {
    const { api, other } = await inCluster()
    const outcomes = await beginAll(api)
    await other.changeMembers({ remove: ["n1"] })
    assert.strictEqual(await outcomeOf(api.stopped()), "Removed")
    assert.deepStrictEqual(await outcomes(), AFTER_FAILURE)
  })

  describe("a caller that gives up", () => {
    /** Waits for a number of steps: each is a microtask, and every eighth a turn of the loop. */
    const steps = async (count: number): Promise<void> => {
      for (let step = 1; step <= count; step++) await (step % 8 === 0 ? nextTurn() : undefined)
    }

    it.each(["acquire", "hold", "singleton"] as const)(
      "at any moment of %s leaves no lease and no listener",
      async (kind) => {
        const api = await inMemory()
        await api.acquire("lease")
        for (let moment = 0; moment < 64; moment++) {
          const giving = new AbortController()
          const { signal } = giving
          const call = outcomeOf(
            kind === "acquire"
              ? api.acquire("lease", signal)
              : api[kind]("lease", async () => "done", signal)
          )
          await steps(moment)
          giving.abort()
          await call
          // This write follows the release in the log.
          await api.set("other", "")
          assert.deepStrictEqual(await api.holders("lease"), [], `at moment ${moment}`)
          assert.isEmpty(getEventListeners(signal, "abort"))
        }
      }
    )

    it("keeps its lease until its work has ended", async () => {
      const api = await inMemory()
      const giving = new AbortController()
      let holders: ReadonlyArray<unknown> = []
      const { begun, work } = endless(async () => {
        await api.set("other", "")
        holders = await api.holders("lease")
      })
      const call = outcomeOf(api.hold("lease", work, giving.signal))
      await begun
      giving.abort()
      assert.notStrictEqual(await call, "resolved")
      assert.lengthOf(holders, 1)
      assert.deepStrictEqual(await api.holders("lease"), [])
    })

    it("ends its computation, and leaves the key to the next caller", async () => {
      const api = await inMemory()
      const giving = new AbortController()
      const { begun, told, work } = endless()
      const call = outcomeOf(api.getOrSet("key", work, giving.signal))
      await begun
      const next = api.getOrSet("key", async () => "next")
      giving.abort()
      await Promise.all([call, told])
      assert.strictEqual(await next, "next")
    })

    it.each(["changes", "messages"] as const)("ends its loop over %s", async (kind) => {
      const api = await inMemory()
      const [giving, begun] = [new AbortController(), latch()]
      const loop = outcomeOf(api[kind](begun.open, giving.signal))
      await begun.opened
      giving.abort()
      assert.notStrictEqual(await loop, "resolved")
      assert.isEmpty(getEventListeners(giving.signal, "abort"))
    })
  })

  it("hold fails if its work has blocked the process for longer than the lease", async () => {
    const api = await inMemory()
    const block: Work = async () => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TTL_LEAST_MILLIS)
      return "done"
    }
    const held = api.hold("lease", block, undefined, TTL_LEAST_MILLIS)
    assert.strictEqual(await outcomeOf(held), "LeaseLost")
  })

  it("a stream of changes has a write that follows its start at once", async () => {
    const { api, other } = await inCluster()
    await api.set("earlier", "")
    const seen: Array<string> = []
    const loop = api.changes((what) => seen.push(what))
    await other.set("later", "")
    await expect.poll(() => seen, { timeout: 30_000 }).toContain("later")
    assert.notInclude(seen, "earlier")
    await api.close()
    await loop
  })
}
