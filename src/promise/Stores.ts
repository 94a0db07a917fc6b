/** Offers the stores of adapters what they need (api/Stores.ts). */
import { Cause, Either } from "effect"
import { DOWN } from "../access/loading/Outages.js"
import { bypass, stayRegistered } from "../api/Stores.js"
import type { Bypass, Provider } from "../api/Stores.js"
import * as Arguments from "../cache/Arguments.js"
import { reportOf } from "../cache/cached/Binding.js"
import * as CacheError from "../cache/CacheError.js"
import * as Requests from "../cache/Requests.js"
import { IDLE_MILLIS } from "../contract/ClientCommand.js"
import type { Key } from "../contract/Key.js"
import { orThrow, toError } from "./Calls.js"
import type { Parts } from "./FastPaths.js"
import { RaftCacheError } from "./RaftCacheError.js"

/** A request is watched after this time, because that costs requests. An outage counts in these. */
const TICK_MILLIS = 50

/** The same until the first answer, because the client may still be connecting. */
const START_MILLIS = 800

/** An outage is no election if it has lasted this share of `requestTimeout` since it showed. */
const ELECTION_SHARE = 0.75

/** A request with an invalid key fails by itself. */
const keysOf = (names: ReadonlyArray<string>): Array<Key> =>
  names.flatMap((name) => Either.getOrElse(Arguments.key(name), () => []))

const isUnavailable = (error: unknown): boolean =>
  error instanceof RaftCacheError && error.code === "Unavailable" && error.reason !== "Stopping"

const down = (): Error => toError(CacheError.ofFailure(DOWN))

const bypassOf = ({ requests, run }: Parts, prefix: string): Bypass => {
  const { alarms, loading: { outages, turns, unsent }, timeoutMillis } = requests
  const report = reportOf(requests, { label: prefix, onError: undefined }, run)
  let downMillis = 0
  const count = (): void => {
    downMillis = outages.isDown ? downMillis + TICK_MILLIS : 0
    if (downMillis > 0) alarms.after(TICK_MILLIS, count)
  }
  const isDown = (): boolean => {
    if (downMillis === 0) count()
    return outages.isDown
  }
  let patienceMillis = START_MILLIS
  const watch = async <A>(request: Promise<A>, giveUp?: () => void): Promise<A> => {
    const shows = (): void => void (isDown() && giveUp?.())
    let cancel = alarms.after(patienceMillis, () => {
      if (isDown()) shows()
      else cancel = outages.watch(shows, true)
    })
    try {
      const result = await request
      patienceMillis = TICK_MILLIS
      outages.heard()
      return result
    } finally {
      cancel()
    }
  }
  // In a later turn, or a loop of calls would never let the client hear from the cluster again.
  const refuse = (): Promise<never> => new Promise((_, reject) => turns.first(() => reject(down())))
  return {
    read: <A>(name: string, request: () => Promise<A>) =>
      new Promise<A>((resolve, reject) => {
        const result = isDown() ? refuse() : watch(request(), () => reject(down()))
        result.then(resolve, reject)
      }).catch((error: unknown) => {
        if (!isUnavailable(error)) throw error
        return void report("Unavailable", orThrow(Arguments.key(name)), Cause.fail(error))
      }),
    watch,
    refusal: () => isDown() && downMillis >= ELECTION_SHARE * timeoutMillis ? refuse() : undefined,
    unsent: {
      add: (names) => unsent.add({ _tag: "Keys", keys: keysOf(names) }, report),
      delete: (name) => keysOf([name]).forEach((key) => unsent.withdraw(key)),
      has: (name) => unsent.bytes > 0 && keysOf([name]).some((key) => unsent.concerns(key, key))
    }
  }
}

/** Keeps the client's row in the cluster by empty writes, until the client is closed. */
const renewRow = (requests: Requests.Requests): void => {
  const { access, alarms, hasLeader } = requests
  if (hasLeader()) access.write(Requests.transaction([]), () => {})
  alarms.after(hasLeader() ? IDLE_MILLIS / 2 : TICK_MILLIS, () => renewRow(requests))
}

export const make = (parts: Parts): Provider => {
  let needsRow = parts.requests.local === undefined
  return {
    [bypass]: (prefix) => bypassOf(parts, prefix),
    [stayRegistered]: () => {
      if (needsRow) renewRow(parts.requests)
      needsRow = false
    }
  }
}
