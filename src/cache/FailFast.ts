/**
 * The option `failFast` of a client. It wraps the client's requests, so that they are refused in a
 * known outage. Whatever must still wait for the cluster uses the *patient* requests underneath.
 */
import { Effect, Either } from "effect"
import type { Unserved } from "../access/Access.js"
import type { Client } from "../connect/client/Client.js"
import type { ReadMode } from "../node/Node.js"
import * as CacheError from "./CacheError.js"
import type { Unavailable } from "./CacheError.js"
import * as RequestOptions from "./RequestOptions.js"
import type { Requests } from "./Requests.js"
import * as Traces from "./Traces.js"

/** A write needs a leader, like a read in this mode. */
export const WRITE: ReadMode = "linearizable"

type Refuse = (result: Either.Either<never, Unavailable>) => void

export const wrap = (patient: Requests, outage: Client["outage"]): Requests => {
  const { loading, near } = patient
  /** Answers in a later turn, or a loop that retries would keep the client from reconnecting. */
  const fail = (refusal: Unserved, answer: Refuse): RequestOptions.Pending<Unavailable> => {
    const error = CacheError.unavailable(refusal)
    loading.turns.first(() => answer(Either.left(error)))
    return { cancel: () => {}, late: () => error }
  }
  const refuse = (mode: ReadMode | undefined, answer: Refuse) => {
    const refusal = outage(mode ?? patient.reads)
    return refusal && fail(refusal, answer)
  }
  const admit = (mode: ReadMode | undefined, nameOf?: () => string) =>
    Effect.flatMap(RequestOptions.currentOptions, ({ reads = patient.reads }) => {
      const refusal = outage(mode ?? reads)
      if (refusal === undefined) return Effect.void
      const refused = RequestOptions.wait<never, Unavailable>("Read", (end) => fail(refusal, end))
      return nameOf === undefined ? refused : Traces.traced(nameOf, refused)
    })
  const writing = (send: Requests["write"]): Requests["write"] => (command, watched) =>
    Effect.zipRight(admit(WRITE, () => Traces.nameOfWrite(command)), send(command, watched))
  /** A near cache fetches its keys with linearizable reads. */
  const ofLookups = near && "linearizable"
  return {
    ...patient,
    failFast: { patient, admit, writeRefusal: () => outage(WRITE) },
    write: writing(patient.write),
    commit: writing(patient.commit),
    writeThen: (command, answer) => refuse(WRITE, answer) ?? patient.writeThen(command, answer),
    read: (query, reads, isCurrent) =>
      Effect.zipRight(
        admit(reads, () => Traces.nameOfQuery(query)),
        patient.read(query, reads, isCurrent)
      ),
    lookUp: (query, reads, isOrdered) =>
      Effect.zipRight(
        admit(reads ?? ofLookups, () => Traces.nameOfQuery(query)),
        patient.lookUp(query, reads, isOrdered)
      ),
    readThen: (query, reads, answer, isOrdered) =>
      refuse(reads ?? ofLookups, answer) ?? patient.readThen(query, reads, answer, isOrdered)
  }
}

export const patient = (requests: Requests): Requests => requests.failFast?.patient ?? requests
