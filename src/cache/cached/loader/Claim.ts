/** One request for the claim of a key, and the write that ends it, as events of a flight. */
import type { Failure, WriteOutcome } from "../../../access/Access.ts"
import * as Command from "../../../contract/Command.ts"
import type { Key } from "../../../contract/Key.ts"
import type { Fill, Mode, Refill } from "../../../contract/LeaseCommand.ts"
import { claimOf } from "../../../contract/LeaseNames.ts"
import * as EncodedReply from "../../../contract/replies/EncodedReply.ts"
import { tagOf } from "../../../contract/replies/ErrorTexts.ts"
import type { Refusal, Request } from "../../locks/LeaseRequest.ts"
import type { Batches, Write } from "./Batches.ts"
import type { Event } from "./Flight.ts"
import * as Invalidating from "./Invalidating.ts"
import { DOWN } from "./Outages.ts"
import type { Cluster } from "./Ports.ts"

const TOO_LONG = `it has more than ${Command.VALUE_LIMIT_BYTES} bytes. Cache smaller parts of it`

export type Tell = (news: Event | Failure) => void

const newsOf = (refusal: Refusal): Event | Failure => {
  switch (refusal._tag) {
    case "Ended":
    case "NotFree":
      return { _tag: "Lost", isLate: false }
    case "Failed":
      return { _tag: "Rejected", message: refusal.message }
    case "UnknownOutcome":
      return DOWN
    default:
      return refusal
  }
}

const writtenOf = (outcome: WriteOutcome, isFill: boolean): Event | Failure => {
  if (outcome._tag === "UnknownOutcome" || outcome._tag === "ReplyLost") return DOWN
  if (outcome._tag === "Refused") return outcome
  const message = outcome._tag === "Done" ? EncodedReply.errorIn(outcome.answer) : outcome.message
  if (message === undefined) return { _tag: "Written", isStored: isFill }
  if (tagOf(message) === "LeaseLost") return { _tag: "Written", isStored: false }
  return { _tag: "Rejected", message }
}

/** Deletes the key, if the claim `token` is still held. */
export const remove = ({ write }: Cluster, key: Key, token: number, tell: Tell): void => {
  const command = Command.encodeCall(Command.words("del", key))
  write(
    Command.encode({ _tag: "Guarded", name: claimOf(key), token, command }),
    (outcome) => tell(writtenOf(outcome, false))
  )
}

/** Like `Invalidating.send` for one key, without a fiber. */
export const invalidate = ({ write }: Cluster, key: Key, tell: Tell): void =>
  void write(Invalidating.commandOf([key]), (outcome) => {
    const news = writtenOf(outcome, false)
    if (news._tag !== "Rejected" || tagOf(news.message) !== "NotUnderstood") return tell(news)
    const older = Invalidating.olderCommandOf([key])
    if (older === undefined) tell({ _tag: "Written", isStored: false })
    else write(older, (second) => tell(writtenOf(second, false)))
  })

export interface Asking {
  readonly key: Key
  readonly mode: Mode
  /** The number of the latest caller (CallerQueues.ts). */
  readonly arrival: number
}

export class Claim {
  readonly arrival: number
  readonly #cluster: Cluster
  readonly #batches: Batches
  readonly #key: Key
  /** All that it has told, for a flight that takes it over. */
  readonly #news: Array<Event | Failure> = []
  #listener: Tell | undefined
  #asked: Request | undefined
  /** Undefined unless the claim is held. */
  #token: number | undefined
  #isAnswered = false
  #isReleased = false
  #isExpiryTaken = false

  constructor(cluster: Cluster, batches: Batches, { arrival, key, mode }: Asking) {
    this.arrival = arrival
    this.#cluster = cluster
    this.#batches = batches
    this.#key = key
    batches.addClaim(() => this.#isReleased ? undefined : this.#request(mode))
  }

  get isQueued(): boolean {
    return this.#asked === undefined
  }

  get isAnswered(): boolean {
    return this.#isAnswered
  }

  /** Whether it is queued behind the claim of another load. A grant precedes the answer. */
  get isBlocked(): boolean {
    return this.#isAnswered && this.#sent.token === 0
  }

  /** Whether it has been refused, or has ended. */
  get isOver(): boolean {
    return this.#news.some(({ _tag }) => _tag !== "Claimed" && _tag !== "Granted")
  }

  /** From now on it tells `tell`, beginning with all earlier news. */
  passTo(tell: Tell): void {
    this.#listener = tell
    for (const news of this.#news) tell(news)
  }

  /** Returns true once, after the claim has expired during a pause of this process. */
  takeExpiry(): boolean {
    if (this.#isExpiryTaken || this.#asked?.hasExpired !== true) return false
    return this.#isExpiryTaken = true
  }

  /** `command` is undefined if the value is too long. */
  fill(command: Fill | Refill | undefined): void {
    if (command === undefined) return this.#tell({ _tag: "Rejected", message: TOO_LONG })
    const answer = (outcome: WriteOutcome): void => this.#tell(writtenOf(outcome, true))
    this.#batches.addEnding(() => this.#isReleased ? undefined : { command, answer })
  }

  yield(): void {
    this.#cluster.leases.yield(this.#sent)
  }

  release(): void {
    this.#isReleased = true
    if (this.#isAnswered) this.#cluster.leases.drop(this.#sent)
  }

  share(): void {
    const token = this.#token
    if (token === undefined || this.#cluster.outages.isDown) return this.release()
    this.#isReleased = true
    const command = { _tag: "ShareClaim", key: this.#key, token } as const
    this.#batches.addEnding(() => ({ command, answer: () => this.release() }))
  }

  get #sent(): Request {
    if (this.#asked === undefined) throw new Error("a claim was used before it was asked for")
    return this.#asked
  }

  #tell(news: Event | Failure): void {
    this.#news.push(news)
    this.#listener?.(news)
  }

  #request(mode: Mode): Write | undefined {
    const { claimMillis: ttlMillis, leases } = this.#cluster
    let isRefused = false
    const wanted = { name: claimOf(this.#key), ttlMillis, permits: 1, mode }
    const { answered, command, request } = leases.prepare(wanted, {
      granted: (token) => this.#tell({ _tag: "Granted", token: this.#token = token }),
      refused: (refusal) => {
        if (!isRefused && refusal !== undefined) this.#tell(newsOf(refusal))
        isRefused = true
      },
      lost: (isLate) => {
        isRefused = true
        this.#token = undefined
        this.#tell({ _tag: "Lost", isLate })
      }
    })
    this.#asked = request
    const answer: Write["answer"] = (outcome) => {
      answered(outcome)
      this.#isAnswered = true
      if (this.#isReleased) return this.release()
      if (isRefused) return
      const reply = outcome._tag === "Done" && EncodedReply.read(outcome.answer)
      const revision = reply && reply._tag === "Integer" ? Number(reply.value) : undefined
      this.#tell({
        _tag: "Claimed",
        revision,
        wasSlow: this.#cluster.outages.slowWrites.areTwoSlow
      })
    }
    return command && { command, answer }
  }
}
