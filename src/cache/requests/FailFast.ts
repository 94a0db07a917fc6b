/**
 * The option `failFast` of a client: a gate that refuses requests in a known outage. Whatever must
 * still wait for the cluster uses the requests `withoutFailFast`.
 */
import type { Client } from "../../connect/client/Client.ts"
import type { ReadMode } from "../../node/Node.ts"
import type { Requests } from "./Requests.ts"
import { behind } from "./Requests.ts"

/** A write needs a leader, like a read in this mode. */
export const WRITE: ReadMode = "linearizable"

export const wrap = (withoutFailFast: Requests, outage: Client["outage"]): Requests =>
  behind(
    { ...withoutFailFast, withoutFailFast },
    {
      refusal: outage,
      write: (send) => (command, answer, watched) => {
        const refusal = outage(WRITE)
        if (refusal === undefined) return send(command, answer, watched)
        withoutFailFast.scheduler.turns.first(() => answer(refusal))
        return () => refusal
      }
    }
  )

export const withoutFailFast = (requests: Requests): Requests =>
  requests.withoutFailFast ?? requests
