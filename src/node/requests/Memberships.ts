/**
 * Tracks requests to change the members, from the call to the reply. Requests that were made on
 * this node are sent to the leader. They are sent again when the leader changes or does not answer.
 *
 * A change is never made twice. Each request contains the log index of the configuration that it
 * changes, and at most one change per configuration can be committed. If an earlier attempt has
 * already succeeded, the leader finds the members as requested and reports success.
 */
import type { Outcome } from "../../raft/Action.ts"
import type { Configuration } from "../../raft/Configuration.ts"
import * as Configurations from "../../raft/Configuration.ts"
import type { Index } from "../../raft/EntryId.ts"
import type { NewMember, NodeId, Ref } from "../../raft/Event.ts"
import type { State } from "../../raft/State.ts"
import type { MembershipDecision, MembershipRequest } from "../../wire/MembershipMessage.ts"
import type { CorePort } from "../CorePort.ts"
import type { MembershipOutcome } from "../Node.ts"

/** Maximum number of pending requests that were made on this node. Further ones are refused. */
export const PENDING_CHANGES = 64

export type Answer = (outcome: MembershipOutcome) => void

export interface Change {
  /** Nodes to add. The request also succeeds if the members already are as requested. */
  readonly add: ReadonlyArray<NewMember>
  readonly remove: ReadonlyArray<NodeId>
  /** Index of the configuration to change. Undefined for the current one. */
  readonly expected: Index | undefined
}

interface Own {
  readonly change: Change
  readonly answer: Answer
  /** When to give up the request, in ticks. */
  readonly deadlineAt: number
  /** Index of the configuration to change. Undefined until a leader is asked. */
  expected: Index | undefined
  /**
   * The leader that was asked, and when, in ticks. Undefined while the request waits to be sent.
   */
  sentTo: { readonly leader: NodeId; readonly at: number } | undefined
  /**
   * Whether a leader was asked and did not report the outcome, so that the change may already have
   * been made.
   */
  isInDoubt: boolean
}

/**
 * A request that this node handles as leader. `from` is the node on which the request was made,
 * which may be this node, and `id` is the request's id there.
 */
interface Remote {
  readonly from: NodeId
  readonly id: Ref
  readonly add: ReadonlyArray<NewMember>
  readonly remove: ReadonlyArray<NodeId>
  /**
   * Whether the latest configuration already has the requested members. The request is then
   * answered when that configuration is committed. Otherwise the Raft core handles the request.
   */
  readonly isSatisfied: boolean
}

export class Memberships {
  /** How long to wait for a leader's answer before asking again, in ticks. */
  readonly #retryTicks: number
  /** Requests that were made on this node, in order of arrival. */
  readonly #own = new Map<Ref, Own>()
  /** Requests that this node handles as leader. */
  readonly #remote = new Map<Ref, Remote>()
  /** No requests are sent before this time, in ticks. Each retry waits for the next tick. */
  #heldUntil = 0

  constructor(retryTicks: number) {
    this.#retryTicks = retryTicks
  }

  get pending(): number {
    return this.#own.size
  }

  add(ref: Ref, change: Change, answer: Answer, deadlineAt: number): void {
    if (this.#own.size >= PENDING_CHANGES) {
      return answer({ _tag: "Refused", reason: "Overloaded" })
    }
    const { expected } = change
    this.#own.set(ref, {
      change,
      answer,
      deadlineAt,
      expected,
      sentTo: undefined,
      isInDoubt: false
    })
  }

  /** Sends all waiting requests to the leader. */
  turn(state: State, core: CorePort): void {
    this.#answerSatisfied(state, core)
    const { config, configuration, leader, now } = state
    if (leader === undefined || now < this.#heldUntil) return
    for (const [id, own] of this.#own) {
      if (own.sentTo !== undefined && this.#isAwaitingAnswer(own.sentTo, state)) continue
      if (own.sentTo !== undefined) own.isInDoubt = true
      own.sentTo = { leader, at: now }
      own.expected ??= configuration.index
      const { change: { add, remove }, expected, isInDoubt: isRepeated } = own
      const message = { _tag: "MembershipRequest", id, add, remove, expected, isRepeated } as const
      if (leader === config.id) this.requested(leader, message, state, core)
      else core.send(leader, message)
    }
  }

  /**
   * Whether to keep waiting for the answer to a request. This node's own Raft core always answers,
   * even if this node is no longer the leader. A message to or from another leader may be lost.
   */
  #isAwaitingAnswer(sentTo: NonNullable<Own["sentTo"]>, { config, leader, now }: State): boolean {
    if (sentTo.leader !== leader) return sentTo.leader === config.id
    return leader === config.id || now < sentTo.at + this.#retryTicks
  }

  /** The leader's handler of a request. `from` is a peer or this node. */
  requested(from: NodeId, request: MembershipRequest, state: State, core: CorePort): void {
    const { add, expected, id, isRepeated, remove } = request
    for (const known of this.#remote.values()) {
      // Ignore a duplicate of a request that is already in progress.
      if (known.from === from && known.id === id) return
    }
    const ref = core.newRef()
    // If the members already are as requested, report success. The exception is a first attempt
    // that only removes nodes: removing a non-member is an error.
    const mayBeDone = state.role === "Leader" && (isRepeated || add.length > 0)
    const isDone = mayBeDone && isSatisfied(state.configuration, request)
    this.#remote.set(ref, { from, id, add, remove, isSatisfied: isDone })
    if (isDone) this.#answerSatisfied(state, core)
    else core.step({ _tag: "ChangeMembership", ref, add, remove, expected })
  }

  /**
   * Answers the requests that need no change (`isSatisfied`). They succeed when the current
   * configuration is committed. The outcome is `Unknown` if this node has lost its leadership or
   * the members have changed.
   */
  #answerSatisfied(state: State, core: CorePort): void {
    const { commit, configuration, role } = state
    const { index } = configuration
    for (const [ref, remote] of this.#remote) {
      if (!remote.isSatisfied) continue
      if (role !== "Leader" || !isSatisfied(configuration, remote)) {
        this.#answer(ref, { _tag: "Unknown" }, state, core)
      } else if (index <= commit) {
        this.#answer(ref, { _tag: "MembershipChanged", index }, state, core)
      }
    }
  }

  /**
   * Handles the Raft core's answer to the request `ref`. Returns false if that request is not a
   * change of the members.
   */
  decided(ref: Ref, outcome: Outcome, state: State, core: CorePort): boolean {
    if (!this.#remote.has(ref)) {
      return outcome._tag === "MembershipChanged" || outcome._tag === "MembershipRefused"
    }
    const decision = decisionOf(outcome, state.configuration.index)
    if (decision !== undefined) this.#answer(ref, decision, state, core)
    return true
  }

  #answer(ref: Ref, outcome: MembershipDecision, state: State, core: CorePort): void {
    const { from, id } = this.#remote.get(ref)!
    this.#remote.delete(ref)
    const { config, now } = state
    if (from === config.id) this.answered(id, outcome, now)
    else core.send(from, { _tag: "MembershipResponse", id, outcome })
  }

  /** Handles a leader's answer to a request that was made on this node. */
  answered(ref: Ref, outcome: MembershipDecision, now: number): void {
    const own = this.#own.get(ref)
    if (own === undefined) return
    switch (outcome._tag) {
      case "MembershipChanged":
        return this.#finish(ref, own, outcome)
      case "Unknown":
        own.isInDoubt = true
        return this.#retry(own, now)
      case "NotLeader":
        return this.#retry(own, now)
      case "MembershipRefused":
        return this.#refused(ref, own, outcome, now)
    }
  }

  #refused(
    ref: Ref,
    own: Own,
    { index, why }: Extract<MembershipDecision, { readonly _tag: "MembershipRefused" }>,
    now: number
  ): void {
    const mayWait = why === "NotReady" || (why === "UnderWay" && own.isInDoubt)
    if (mayWait) return this.#retry(own, now)
    // Report the outcome as unknown. The members are not as requested, but an earlier attempt may
    // have succeeded, and another change may have followed.
    if (own.isInDoubt) return this.#finish(ref, own, { _tag: "UnknownOutcome" })
    if (why === "NotExpected" && own.change.expected === undefined) {
      own.expected = index
      return this.#retry(own, now)
    }
    this.#finish(ref, own, { _tag: "ChangeRefused", why })
  }

  #retry(own: Own, now: number): void {
    own.sentTo = undefined
    this.#heldUntil = now + 1
  }

  #finish(ref: Ref, { answer }: Own, outcome: MembershipOutcome): void {
    this.#own.delete(ref)
    answer(outcome)
  }

  /** Answers every request whose deadline has passed. */
  expire(now: number): void {
    for (const [ref, own] of this.#own) if (own.deadlineAt <= now) this.#drop(ref, own, "NoLeader")
  }

  /** Answers every request, because the node stops. */
  close(): void {
    for (const [ref, own] of this.#own) this.#drop(ref, own, "Stopping")
  }

  #drop(ref: Ref, own: Own, reason: "NoLeader" | "Stopping"): void {
    const isInDoubt = own.isInDoubt || own.sentTo !== undefined
    this.#finish(ref, own, isInDoubt ? { _tag: "UnknownOutcome" } : { _tag: "Refused", reason })
  }
}

const decisionOf = (outcome: Outcome, index: Index): MembershipDecision | undefined => {
  switch (outcome._tag) {
    case "MembershipChanged":
      return outcome
    case "MembershipRefused":
      return { ...outcome, index }
    // Omit the leader's id: the receiver learns it from the leader itself.
    case "NotLeader":
    case "Unknown":
      return { _tag: outcome._tag }
    default:
      return undefined
  }
}

/** Whether the members are as requested, or will be when the change in progress is complete. */
const isSatisfied = (
  configuration: Configuration,
  { add, remove }: Pick<Change, "add" | "remove">
): boolean => {
  const { addresses, learners, leaving, voters } = configuration
  const stays = (id: NodeId): boolean =>
    !leaving.includes(id) && (voters.includes(id) || learners.includes(id))
  // If nodes are also added, it is enough that a removed node is in `leaving`: it is removed when
  // the added nodes become voters.
  const isGone = (id: NodeId): boolean =>
    add.length > 0 ? !stays(id) : !Configurations.isMember(configuration, id)
  return add.every(({ address, id }) => stays(id) && addresses[id] === address) &&
    remove.every(isGone)
}
