/** Connects the loading caches of a simulated program (LoadProgram.ts) to its member or client. */
import type { Clock } from "effect"
import { Effect, Result } from "effect"
import type { Access, Answer, Fetched, WriteOutcome } from "../../access/Access.ts"
import type { Cluster, RequestError } from "../../cache/cached/loader/Ports.ts"
import type { Process } from "../../cache/cached/loader/Process.ts"
import { ofAnswer } from "../../cache/CacheError.ts"
import type { Sending } from "../../cache/keys/PrefixKeys.ts"
import type { LeaseKeeper } from "../../cache/locks/LeaseKeeper.ts"
import type { Scheduler } from "../../cache/scheduler/Scheduler.ts"
import type { NearCache } from "../../connect/client/NearCache.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import { tagOf } from "../../contract/replies/ErrorTexts.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Rng } from "../engine/Rng.ts"

export const UNAVAILABLE: RequestError = { _tag: "Unavailable" }

/** A member or a client. */
export interface Host {
  readonly access: Access
  readonly hasLeader: () => boolean
  readonly leases: LeaseKeeper
  readonly near?: { readonly cache: NearCache; readonly maxAgeMillis: number } | undefined
  readonly store?: Store
}

const requestsOf = (host: Host, rng: Rng): Pick<Cluster, "read" | "readNow"> => {
  const { access, near } = host
  return {
    readNow: (query, reads) => reads === undefined ? near?.cache.now(query) : undefined,
    read: (query, reads, then) => {
      const answer: Answer<Fetched> = (outcome) =>
        then(
          outcome._tag === "Answered"
            ? Result.succeed(outcome.result)
            : Result.fail(UNAVAILABLE)
        )
      if (near !== undefined && reads === undefined) return near.cache.read(query, answer)
      access.read(query, { mode: reads ?? rng.oneOf(["linearizable", "lease", "local"]) }, answer)
    }
  }
}

export const clusterOf = (
  host: Host,
  rng: Rng,
  shared: Process,
  { alarms, turns }: Scheduler,
  clock: Clock.Clock
): Cluster => ({
  ...shared,
  ...requestsOf(host, rng),
  turns,
  namespace: "",
  write: host.access.write,
  timeOf: ({ timeMillis }) => timeMillis,
  errorOf: () => UNAVAILABLE,
  leases: host.leases,
  alarms,
  callTimer: (millis, work) => alarms.after(millis, work),
  dateMillis: () => clock.currentTimeMillisUnsafe(),
  nowNanos: () => clock.monotonicTimeNanosUnsafe(),
  writeRefusal: () => undefined,
  claimMillis: 800
})

/** A sender must see that the cluster's feature level is too low. */
const errorOf = (outcome: WriteOutcome): RequestError => {
  const text = outcome._tag === "Done" ? EncodedReply.errorIn(outcome.answer) : undefined
  return text !== undefined && tagOf(text) === "NotUnderstood" ? ofAnswer(text) : UNAVAILABLE
}

export const sendingOf = ({ access }: Host): Sending<RequestError, RequestError> => ({
  read: (query, mode = "linearizable", isCurrent) =>
    Effect.callback((resume) =>
      void access.read(
        query,
        { mode, isCurrent },
        (outcome) =>
          resume(
            outcome._tag === "Answered" ? Effect.succeed(outcome.result) : Effect.fail(UNAVAILABLE)
          )
      )
    ),
  write: (command) =>
    Effect.callback((resume) =>
      void access.write(command, (outcome) =>
        resume(
          outcome._tag === "Done" && EncodedReply.errorIn(outcome.answer) === undefined
            ? Effect.succeed({ index: outcome.index, answer: EncodedReply.read(outcome.answer) })
            : Effect.fail(errorOf(outcome))
        ))
    )
})
