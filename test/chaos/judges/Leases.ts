/**
 * Locks, a semaphore and a singleton. A lease has no more holders than permits, unless the process
 * of a holder was paused. Tokens are unique and rise. No guarded transaction is applied after one
 * with a higher token. At the end, every lease is free.
 */
import { setTimeout } from "node:timers/promises"
import type { Grant, RaftCache, Work } from "raftcache/promise"
import type { Judge, Member, Recorded } from "./Judge.ts"
import { now } from "./Judge.ts"

type Event =
  /** `since` is when the holder asked for the lease. */
  | {
    readonly _tag: "Began"
    readonly name: string
    readonly token: number
    readonly since: number
  }
  | { readonly _tag: "Ended"; readonly token: number }
  /** A guarded transaction has replaced the token `seen` by its own. */
  | { readonly _tag: "Fenced"; readonly token: number; readonly seen: number }

const PERMITS: Readonly<Record<string, number>> = {
  short: 1,
  long1: 1,
  long2: 1,
  long3: 1,
  semaphore: 2,
  singleton: 1,
  tried: 1
}

const TTL_MILLIS = 2_000

/** How long a process may take after a pause to notice that it has lost a lease. */
const GRACE_MILLIS = 250

/** A slow application writes this often after the loss of its lease, which must be refused. */
const LATE_WRITES = 3

const workOf = (
  cache: RaftCache,
  { draw, isCalm, record }: Member<Event>,
  name: string,
  longestMillis: number
): Work<void> => {
  const since = now()
  const fence = async (lease: Grant) => {
    const seen = await cache.transaction((tx) => {
      const seen = Number(tx.get(`fence:${name}`) ?? 0)
      tx.set(`fence:${name}`, String(lease.token))
      return seen
    }, { lease })
    record({ _tag: "Fenced", token: lease.token, seen })
  }
  return async (lease) => {
    const { lost, token } = lease
    const end = () => record({ _tag: "Ended", token })
    record({ _tag: "Began", name, token, since })
    if (lost.aborted) end()
    lost.addEventListener("abort", end)
    const until = now() + draw(longestMillis)
    for (let late = 0; lost.aborted ? late++ < LATE_WRITES : now() < until && !isCalm();) {
      // Not awaited, so that a write can still be under way when the lease ends.
      if (PERMITS[name] === 1) fence(lease).catch(() => {})
      await setTimeout(10 + longestMillis / 60)
    }
    end()
  }
}

interface Hold {
  readonly name: string
  readonly token: number
  readonly pid: number
  readonly since: number
  readonly at: number
  endedAt?: number
}

function* overlaps(holds: ReadonlyArray<Hold>, events: ReadonlyArray<Recorded<Event>>) {
  // A process that was killed held its leases at least until its last event.
  const lastAt = new Map(events.map(({ at, pid }) => [pid, at]))
  const pauses = events.filter((event) => event._tag === "Paused")
  const runs = ({ pid }: Hold, at: number): boolean =>
    !pauses.some((each) => each.pid === pid && each.since <= at && at <= each.at + GRACE_MILLIS)
  let open: ReadonlyArray<Hold> = []
  for (const hold of holds) {
    open = [...open.filter(({ endedAt, pid }) => (endedAt ?? lastAt.get(pid)!) > hold.at), hold]
    const rivals = open.filter((each) => each.name === hold.name && runs(each, hold.at))
    if (rivals.length > PERMITS[hold.name]!) {
      yield `${hold.name} had too many holders, with the tokens ${rivals.map(({ token }) => token)}`
    }
  }
}

export const leases: Judge<Event> = {
  survivesFlush: true,
  progress: "Began",

  application(cache, member) {
    const { draw, eventually, repeat } = member
    const { lease } = cache
    const work = (name: string, longestMillis: number) => workOf(cache, member, name, longestMillis)
    const ttl = TTL_MILLIS
    const holders = [
      ["short", 40],
      ["short", 40],
      ["semaphore", 300],
      ["semaphore", 3_000],
      ["long1", 6_000],
      ["long2", 6_000],
      ["long3", 6_000]
    ] as const
    for (const [name, millis] of holders) {
      const options = { ttl, permits: PERMITS[name] }
      repeat(() => lease.hold(name, work(name, millis), options), "LeaseLost")
    }
    repeat(() => lease.singleton("singleton", work("singleton", 4_000), { ttl }))
    repeat(async () => {
      const job = work("tried", 200)
      const held = await lease.acquireIfFree("tried", { ttl })
      if (held !== undefined) await job(held)
      await held?.release()
      await setTimeout(50)
    })
    // A caller that gives up while it waits.
    repeat(async () => {
      const held = await lease.acquire("short", { ttl, signal: AbortSignal.timeout(draw(30)) })
      await held.release()
      await setTimeout(50)
    }, "TimeoutError")
    return () =>
      eventually(async () => {
        for (const name of Object.keys(PERMITS)) {
          if ((await lease.holders(name)).length > 0) return `${name} is still held at the end`
        }
        return undefined
      })
  },

  *problems(events) {
    const holds = new Map<number, Hold>()
    for (const event of events) {
      if (event._tag === "Began") {
        if (holds.has(event.token)) yield `the token ${event.token} was granted twice`
        holds.set(event.token, { ...event })
      }
      if (event._tag === "Ended") holds.get(event.token)!.endedAt ??= event.at
      if (event._tag === "Fenced" && event.seen > event.token) {
        yield `a transaction with the token ${event.token} followed one with ${event.seen}`
      }
    }
    const all = [...holds.values()]
    yield* overlaps(all, events)
    for (const { since, token } of all) {
      const higher = all.find((other) => other.at < since && other.token > token)
      if (higher !== undefined) yield `the token ${token} was asked for after ${higher.token}`
    }
  },

  control: {
    // Locks that exclude only the callers of one process.
    defect: (cache) => ({
      ...cache,
      lease: {
        ...cache.lease,
        hold: (name, work, options) => cache.lease.hold(`${name}:${process.pid}`, work, options)
      }
    }),
    found: /too many holders/
  }
}
