/** Sends a write, and converts its outcome to a result or to an error of CacheError.ts. */
import { Effect, Result } from "effect"
import type { Unserved, Withdraw, WriteOutcome, Written } from "../../access/Access.ts"
import * as Command from "../../contract/Command.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Invalid } from "../CacheError.ts"
import * as CacheError from "../CacheError.ts"
import { UnknownOutcome } from "../CacheError.ts"
import type { WriteError } from "../CacheService.ts"
import * as Arguments from "./Arguments.ts"
import type { Pending } from "./RequestOptions.ts"
import * as RequestOptions from "./RequestOptions.ts"

/** A command that the cluster has applied. */
export interface Applied extends Pick<Written, "index" | "revision"> {
  readonly answer: EncodedReply.Decoded
}

export const NO_ANSWER = "no answer within the timeout of the call. Try again, or raise the timeout"

const LATE = "the write timed out. It may have been applied, or may still be applied"

const REPLY_LOST = "the write was applied, but its large reply was lost with the connection, or " +
  "did not fit the node's memory. Read the keys again"

const tooLong = ({ length }: Uint8Array): Invalid | undefined =>
  length > Command.LIMIT_BYTES
    ? Arguments.tooLarge("the request", length, Command.LIMIT_BYTES)
    : undefined

const doneOf = (outcome: WriteOutcome): Result.Result<Written, WriteError> => {
  switch (outcome._tag) {
    case "Done":
      return Result.succeed(outcome)
    case "Refused":
    case "Rejected":
      return Result.fail(CacheError.ofFailure(outcome))
    case "UnknownOutcome":
      return Result.fail(new UnknownOutcome({ message: LATE }))
    case "ReplyLost":
      return Result.fail(new UnknownOutcome({ message: REPLY_LOST }))
  }
}

export type Write = (
  command: Uint8Array,
  answer: (outcome: WriteOutcome) => void
) => Withdraw | void

const pendingWrite = (withdraw: Withdraw | void): Pending<WriteError> => {
  let refusal: Unserved | undefined
  return {
    cancel: () => void (refusal ??= withdraw?.()),
    late: () =>
      refusal
        ? CacheError.unavailable({
          ...refusal,
          message: refusal.message ?? NO_ANSWER,
          timedOut: true
        })
        : new UnknownOutcome({ message: LATE, timedOut: true })
  }
}

/** Replicates a command, and leaves its reply encoded. Otherwise like `Requests.writeThen`. */
export const replicateThen = (
  write: Write,
  command: Uint8Array,
  answer: (result: Result.Result<Written, WriteError>) => void
): Pending<WriteError> | undefined => {
  const refusal = tooLong(command)
  if (refusal !== undefined) return void answer(Result.fail(refusal))
  return pendingWrite(write(command, (outcome) => answer(doneOf(outcome))))
}

/**
 * Replicates a command, with the time limit of the calling effect. `applied` converts the outcome
 * as soon as it is known.
 */
export const replicate = <A>(
  write: Write,
  command: Uint8Array,
  applied: (outcome: Written) => Effect.Effect<A, WriteError>
): Effect.Effect<A, WriteError> =>
  Effect.flatten(RequestOptions.wait<Effect.Effect<A, WriteError>, WriteError>(
    "Write",
    (answer) => replicateThen(write, command, (result) => answer(Result.map(result, applied)))
  ))

export const decoded = (written: Written): Result.Result<Applied, WriteError> => {
  const answer = EncodedReply.read(written.answer)
  return answer._tag === "Error"
    ? Result.fail(CacheError.ofLongAnswer(answer.message))
    : Result.succeed({ answer, index: written.index, revision: written.revision })
}

const NO_REPLIES = Uint8Array.of(EncodedReply.ARRAY, 0)

/**
 * The cluster keeps every short reply, and a transaction that was refused, was undone or met a
 * changed key has a short one. So a reply that was too long to keep proves that all commands ran.
 */
export const withoutReplies = (write: Write): Write => (command, answer) =>
  write(command, (outcome) =>
    answer(
      outcome._tag === "ReplyLost" ? { ...outcome, _tag: "Done", answer: NO_REPLIES } : outcome
    ))
