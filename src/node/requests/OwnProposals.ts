/**
 * Tracks the commands that this node has proposed as leader, until they are applied or refused, or
 * until the node loses its leadership.
 *
 * It also keeps duplicates out of the log. Nodes resend writes that make no progress
 * (Forwarding.ts), and appending every copy would slow down a slow cluster even more. So the leader
 * computes the session table (base/Session.ts) as it will be when the whole log is applied, and
 * appends only commands that this table accepts. The table is exact, because during a term only the
 * leader's own appends change its log.
 *
 * The leader's chores (LeaderChores.ts) have a session of their own, which lasts for one term. In
 * the session of the node's clients they could not precede a write that is sent again, because that
 * write already has its sequence number.
 */
import { SequenceMap } from "../../base/SequenceMap.ts"
import * as Session from "../../base/Session.ts"
import type { Term } from "../../raft/EntryId.ts"
import type { NodeId, Ref } from "../../raft/Event.ts"
import * as Proposal from "../../wire/Proposal.ts"
import type { ChoreProposal } from "../LeaderChores.ts"

export interface Origin {
  /** The node that forwarded the command. Undefined for this node's own commands. */
  readonly from: NodeId | undefined
  readonly position: Session.Position
  /** Defined if the command is a chore, which is never sent again. */
  readonly done?: ChoreProposal["done"]
}

/** The client id of a node's chores: the id of the node's own session, with every bit inverted. */
const choreClientOf = (client: string): string =>
  Array.from(client, (digit) => (0xf ^ Number.parseInt(digit, 16)).toString(16)).join("")

export class OwnProposals {
  readonly #waiting = new SequenceMap<Origin>()
  #term: Term = 0
  /**
   * The session table as it will be when the whole log is applied. Valid while this node is the
   * leader of `#term`.
   */
  #ahead = Session.make()
  readonly #choreClient: string

  /** `client` is the id of this node's own session. */
  constructor(client: string) {
    this.#choreClient = choreClientOf(client)
  }

  /**
   * Prepares to propose commands as the leader of `term`. Once per term it calls `lookAhead`, which
   * returns the session table as it will be when the whole log is applied. Returns false if that
   * table is not available yet.
   */
  prepare(term: Term, lookAhead: () => Session.Table | undefined): boolean {
    if (term === this.#term) return true
    if (term < this.#term) {
      throw new Error(`a leader of term ${this.#term} proposes in term ${term}`)
    }
    const ahead = lookAhead()
    if (ahead === undefined) return false
    this.#term = term
    this.#ahead = ahead
    return true
  }

  /**
   * Decides whether to propose a command. `Apply`: propose it as `ref`. `Gap`: an earlier command
   * of the session was lost, and the sender must resend its commands from that one on. Otherwise
   * the command is already in the log, or its session has ended.
   */
  admit(ref: Ref, from: NodeId | undefined, bytes: Uint8Array): Session.Verdict {
    const position = Proposal.decode(bytes)
    if (position === undefined) return "Stale"
    const verdict = Session.admit(this.#ahead, position)
    if (verdict === "Apply") this.#waiting.add(ref, { from, position })
    return verdict
  }

  /** Numbers the command of a chore, and returns the bytes to propose as `ref`. */
  admitChore(ref: Ref, { command, done }: ChoreProposal): Uint8Array {
    const [client, epoch] = [this.#choreClient, this.#term]
    const position = { client, epoch, sequence: Session.lastOf(this.#ahead, client, epoch) + 1 }
    Session.admit(this.#ahead, position)
    this.#waiting.add(ref, { from: undefined, position, done })
    return Proposal.encode({ client, epoch, sequence: position.sequence, command })
  }

  /** Forgets the command, because it was applied or this node has lost its leadership. */
  settled(ref: Ref): void {
    this.#waiting.take(ref)?.done?.()
  }

  /**
   * Handles the refusal of a command by the Raft core. Neither the command nor later ones of its
   * session are in the log, so the session table must accept them again. Returns the origin of the
   * command.
   */
  refused(ref: Ref): Origin | undefined {
    const origin = this.#waiting.take(ref)
    if (origin === undefined) return undefined
    Session.withdraw(this.#ahead, origin.position)
    origin.done?.(true)
    return origin
  }
}
