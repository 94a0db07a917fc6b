/**
 * Dry runs between the entries of the twins' logs, at all feature levels, and beside leases, open
 * views and eviction. The twin that makes them must go on agreeing with the others.
 */
import { assert, it } from "@effect/vitest"
import { randomInt } from "node:crypto"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { IS_LONG, runs } from "../../Long.ts"
import { turn } from "../../Turn.ts"
import type { Event } from "../twins/RandomLog.ts"
import { randomLog } from "../twins/RandomLog.ts"
import type { Request } from "../twins/Requests.ts"
import { Twins } from "../twins/Twins.ts"
import { ANY_TYPE, BY_TYPE, inScript, LOADING, randomScript } from "./DryRequests.ts"
import { HOUR_MILLIS, Probe } from "./Probe.ts"

const SEEDS = runs(88)

const FIXED = [...Object.values(BY_TYPE).flat(), ...ANY_TYPE]

const requestsOf = (event: Event): ReadonlyArray<Request> => {
  if (event._tag === "Read") return [event.request]
  return "requests" in event ? event.requests.slice(0, 4) : []
}

/** Returns the number of dry runs that have ended. */
const check = (seed: number): number => {
  const log = randomLog(seed)
  const twins = new Twins(log, () => {})
  const below = PseudoRandom.from(seed)
  const pick = <A>(all: ReadonlyArray<A>): A => all[below(all.length)]!
  let ended = 0
  for (const [at, event] of log.events.entries()) {
    twins.handle(event)
    if (at === 0 || event._tag === "Level") {
      twins.handle({ _tag: "Calls", database: 0, requests: LOADING })
    }
    if (below(8) > 0) continue
    const [reader, plain] = twins.stores
    const probe = new Probe(reader, plain, plain.timeMillis + pick([0, 0, 3, HOUR_MILLIS]))
    // A write that was just applied often has nothing left to do.
    const near = log.events.slice(Math.max(0, at - 4), at + 4).flatMap(requestsOf)
    const requests = [...near, ...Array.from({ length: 12 }, () => pick(FIXED))]
    for (const request of requests) {
      const form = pick([request, inScript(request), randomScript(requests, below)])
      if (probe.run(form, below(6) === 0 ? 1 : 0) !== undefined) ended++
    }
    probe.end()
  }
  twins.endReads()
  twins.compareData()
  return ended
}

it(
  "dry runs between the entries of random logs change nothing, and reply as entries do",
  async () => {
    const first = IS_LONG ? randomInt(2 ** 31) : 1
    let ended = 0
    for (let seed = first; seed < first + SEEDS; seed++) {
      await turn()
      try {
        ended += check(seed)
      } catch (cause) {
        throw new Error(`with the seed ${seed}`, { cause })
      }
    }
    assert.isAbove(ended, 100 * SEEDS)
  },
  600_000
)
