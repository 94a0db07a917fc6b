/**
 * Tracks the writes of this node's own clients, from the call to the reply. A write waits without a
 * sequence number until there is a leader to send it to. It then gets the next sequence number of
 * the node's session, and is resent, even across leader changes, until this node has applied it. A
 * session's writes are applied in sequence order, each only once (base/Session.ts), so resending is
 * always safe and numbered writes are never reordered.
 *
 * An urgent write (service/StateMachine.ts) passes those without a number. So while one is
 * expected, only a window of writes has numbers. A follower also has a window at other times, which
 * grows on a fast link (Forwarding.ts).
 *
 * At its deadline, an unsent write is refused. A sent write is answered with `UnknownOutcome`, and
 * from then on is resent without its command: the session cannot skip a sequence number.
 */
import { Queue } from "../../base/Queue.js"
import { SequenceMap } from "../../base/SequenceMap.js"
import { BULK_BYTES, defaultLimits } from "../../raft/Limits.js"
import type { Limits } from "../../raft/Limits.js"
import { PENDING_BYTES, PENDING_WRITES } from "../../service/RequestRules.js"
import type { Urgency } from "../../service/StateMachine.js"
import * as Proposal from "../../wire/Proposal.js"
import type { Bounds } from "../Bounds.js"
import type { Meters } from "../Meters.js"
import type { Before, Refused, WriteOutcome } from "../Node.js"
import * as Refusal from "./Refusal.js"

/** Approximate maximum size of the commands that are sent in one batch. The rest waits. */
const BATCH_BYTES = 8 << 20

/** So many urgent writes and verdicts, which clear the queue, may exceed these limits. */
const SPARE_WRITES = 64

/**
 * A leader replicates `Limits.inflightBytes` in a round trip on any link, and a follower's write
 * takes two and the time of the disks. So a window of this much keeps up that rate.
 */
const WINDOW_ROUND_TRIPS = 3

/** What a write counts in the window besides its command: many short ones take long, too. */
const ENTRY_BYTES = 384

export type Answer = (outcome: WriteOutcome) => void

interface Waiting {
  /** Undefined for a log entry without a command. */
  readonly command: Uint8Array | undefined
  readonly bytes: number
  readonly answer: Answer
  readonly before: Before | undefined
  /** When to give up the write, in ticks. */
  readonly deadlineAt: number
}

interface Sent {
  readonly sequence: number
  proposal: Uint8Array
  /** Undefined once the client has been told that the outcome is unknown. */
  answer: Answer | undefined
  /**
   * Called just before the write is applied. It is kept even when the outcome is reported as
   * unknown, because the write may still be applied.
   */
  before: Before | undefined
  readonly deadlineAt: number
  readonly bytes: number
  readonly isUrgent: boolean
}

export interface SessionId {
  readonly client: string
  readonly epoch: number
}

export interface Parts {
  /** Maximum total size of the commands of all pending writes. Further writes are refused. */
  readonly queueBytes?: number | undefined
  readonly bounds?: Bounds | undefined
  readonly limits?: Pick<Limits, "inflightBytes"> | undefined
  readonly urgency?: Urgency | undefined
  readonly meters?: Pick<Meters, "unknownWrites">
  readonly refusal?: Refusal.Refusal
  readonly trials?: { readonly isVerdict: (command: Uint8Array) => boolean } | undefined
}

export class Writes {
  /** By how much the window is larger while no urgent write is expected. */
  windowGrowthBytes = Infinity
  readonly #session: SessionId
  readonly #waiting = new Queue<Waiting>()
  readonly #urgent = new Queue<Waiting>()
  /**
   * The writes that have a sequence number, by that number: contiguous from `#first` up to, but not
   * including, `#nextSequence`.
   */
  readonly #sent = new SequenceMap<Sent>()
  #first = 1
  #nextSequence = 1
  /** The sequence number to send next. It is moved back to send writes again. */
  #cursor = 1
  #bytes = 0
  #sentBytes = 0
  #appliedBytes = 0
  readonly #windowBytes: number
  readonly #urgency: Urgency | undefined
  readonly #limit: number
  readonly #limitBytes: number
  readonly #batchBytes: number
  readonly #meters: Pick<Meters, "unknownWrites">
  readonly #refusal: Refusal.Refusal
  readonly #trials: Parts["trials"]

  constructor(session: SessionId, parts: Parts = {}) {
    const { bounds, limits = defaultLimits, meters, queueBytes, refusal, trials, urgency } = parts
    this.#windowBytes = WINDOW_ROUND_TRIPS * limits.inflightBytes
    this.#urgency = urgency
    this.#limit = bounds?.pendingWrites ?? PENDING_WRITES
    this.#batchBytes = bounds?.batchBytes ?? BATCH_BYTES
    this.#limitBytes = queueBytes ?? PENDING_BYTES
    this.#session = session
    this.#meters = meters ?? { unknownWrites: 0 }
    this.#refusal = refusal ?? Refusal.make()
    this.#trials = trials
  }

  get pending(): number {
    return this.#urgent.size + this.#waiting.size + this.#sent.size
  }

  /** Whether a write can be sent now, for the first time or again. */
  get hasUnsent(): boolean {
    return this.#cursor < this.#nextSequence || this.#urgent.size > 0 ||
      (this.#waiting.size > 0 && !this.#isWindowFull())
  }

  #isWindowFull(): boolean {
    const excessBytes = this.#sentBytes + ENTRY_BYTES * this.#sent.size - this.#windowBytes
    // Each round trip takes at least one entry, however large.
    if (this.#sent.size < WINDOW_ROUND_TRIPS || excessBytes <= 0) return false
    return excessBytes > this.windowGrowthBytes || this.#urgency?.isExpected() === true
  }

  /** Whether the writes that were sent and are not applied yet could hold up a slow link. */
  get isBulky(): boolean {
    return this.#sentBytes > BULK_BYTES
  }

  /** Returns how much has left the window since the last call. */
  takeAppliedBytes(): number {
    const bytes = this.#appliedBytes
    this.#appliedBytes = 0
    return bytes
  }

  /** Sequence number of the oldest write that was sent and is not applied yet. */
  get oldestSent(): number | undefined {
    return this.#first < this.#nextSequence ? this.#first : undefined
  }

  add(command: Uint8Array | undefined, answer: Answer, deadlineAt: number, before?: Before): void {
    const bytes = command?.length ?? 0
    const isUrgent = command !== undefined && this.#urgency?.isUrgent(command) === true
    if (this.pending >= this.#limit || this.#bytes + bytes > this.#limitBytes) {
      const isSpared = command !== undefined && this.pending < this.#limit + SPARE_WRITES &&
        this.#bytes < 2 * this.#limitBytes &&
        (isUrgent || this.#trials?.isVerdict(command) === true)
      if (!isSpared) return answer(this.#refusal("Overloaded"))
    }
    this.#bytes += bytes
    const queue = isUrgent ? this.#urgent : this.#waiting
    queue.add({ command, bytes, answer, before, deadlineAt })
  }

  /**
   * Returns the proposals to send now, in order. Their total size is about `limitBytes`. If
   * `hasUnsent`, at least one is returned.
   */
  takeUnsent(limitBytes: number = this.#batchBytes): ReadonlyArray<Uint8Array> {
    const unsent: Array<Uint8Array> = []
    let bytes = 0
    while (this.hasUnsent && bytes < limitBytes) {
      if (this.#cursor === this.#nextSequence) this.#number()
      const write = this.#sent.get(this.#cursor)
      if (write === undefined) break
      unsent.push(write.proposal)
      bytes += write.proposal.length
      this.#cursor += 1
    }
    return unsent
  }

  /** Assigns the next sequence number to the oldest urgent write, or else the oldest of all. */
  #number(): void {
    const isUrgent = this.#urgent.size > 0
    const write = (isUrgent ? this.#urgent : this.#waiting).take()
    if (write === undefined) return
    const { answer, before, bytes, command, deadlineAt } = write
    const sequence = this.#nextSequence++
    const proposal = this.#encode(sequence, command)
    this.#sent.add(sequence, { sequence, proposal, answer, before, deadlineAt, bytes, isUrgent })
    this.#sentBytes += bytes
  }

  /** Marks the writes from `sequence` on as unsent, because they were lost or may have been. */
  resendFrom(sequence: number): void {
    this.#cursor = Math.max(this.#first, Math.min(this.#cursor, sequence))
  }

  resendAll(): void {
    this.resendFrom(0)
  }

  /**
   * Finds out whether sent writes are lost, without sending them again. A write without a command
   * follows them, which the leader refuses if it lacks an earlier one.
   */
  probe(): void {
    const last = this.#sent.get(this.#nextSequence - 1)!
    if (last.bytes === 0 || last.answer === undefined) return this.resendFrom(last.sequence)
    const sequence = this.#nextSequence++
    const proposal = this.#encode(sequence, undefined)
    const unanswered = { answer: undefined, before: undefined, deadlineAt: 0 }
    this.#sent.add(sequence, { sequence, proposal, ...unanswered, bytes: 0, isUrgent: false })
  }

  /**
   * Calls the `Before` callback of the command numbered `sequence`, which this node is about to
   * apply.
   */
  applying(sequence: number): void {
    const write = this.#sent.get(sequence)
    if (write?.before === undefined) return
    write.before(true)
    // A snapshot may still cover the write, if it waits for a verdict.
    write.before = undefined
  }

  /**
   * Answers the command numbered `sequence`, which this node has applied. If the command was
   * resent, `index` is that of the copy that was applied.
   */
  applied(sequence: number, index: number, answer: Uint8Array): void {
    const write = sequence === this.#first ? this.#sent.take(sequence) : undefined
    if (write === undefined) {
      // This cannot happen: a session applies numbers in order, and only this node uses this
      // session.
      throw new Error(`applied write ${sequence}, expected ${this.#first}`)
    }
    this.#first += 1
    this.#cursor = Math.max(this.#cursor, this.#first)
    this.#bytes -= write.bytes
    this.#sentBytes -= write.bytes
    this.#appliedBytes += write.bytes + ENTRY_BYTES
    write.answer?.({ _tag: "Done", answer, index })
  }

  /**
   * Answers all writes up to `sequence`, because a snapshot has replaced their entries. These
   * writes were applied, but this node does not know their results.
   */
  covered(sequence: number): void {
    while (this.#first <= sequence) {
      const write = this.#sent.take(this.#first)
      if (write === undefined) return
      this.#first += 1
      this.#bytes -= write.bytes
      this.#sentBytes -= write.bytes
      if (write.answer !== undefined) this.#meters.unknownWrites++
      write.before?.(false)
      write.answer?.({ _tag: "UnknownOutcome" })
    }
    this.#cursor = Math.max(this.#cursor, this.#first)
  }

  /** Answers every write whose deadline has passed. */
  expire(now: number, hasLeader = false): void {
    const reason = hasLeader && this.#isWindowFull() ? "Overloaded" : "NoLeader"
    for (const queue of [this.#urgent, this.#waiting]) {
      while ((queue.first?.deadlineAt ?? Infinity) <= now) this.#refuse(queue.take(), reason)
    }
    for (const write of this.#sent.values()) {
      if (write.deadlineAt <= now) this.#abandon(write)
      // An urgent write may have a later deadline than those behind it.
      else if (!write.isUrgent) break
    }
  }

  /**
   * Answers every write, because the node stops: unsent ones are refused, the outcome of the others
   * is unknown.
   */
  close(): void {
    for (const queue of [this.#urgent, this.#waiting]) {
      while (!queue.isEmpty) this.#refuse(queue.take(), "Stopping")
    }
    for (const write of this.#sent.values()) this.#abandon(write)
  }

  #refuse(write: Waiting | undefined, reason: Refused["reason"]): void {
    if (write === undefined) return
    this.#bytes -= write.bytes
    write.answer(this.#refusal(reason))
  }

  #abandon(write: Sent): void {
    const { answer, sequence } = write
    if (answer === undefined) return
    this.#meters.unknownWrites++
    write.answer = undefined
    write.proposal = this.#encode(sequence, undefined)
    answer({ _tag: "UnknownOutcome" })
  }

  #encode(sequence: number, command: Uint8Array | undefined): Uint8Array {
    // List the fields one by one: an object spread would take longer than all the rest here.
    const { client, epoch } = this.#session
    return Proposal.encode({ client, epoch, sequence, command })
  }
}
