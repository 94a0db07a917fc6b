/**
 * Determines which committed commands must take effect. This is a second implementation of client
 * sessions (thesis 6.3), independent of the session table of the nodes (base/Session.ts). Each
 * process of a node numbers the commands that it proposes. Each number must take effect once and in
 * order. As soon as a newer process of the node has committed a command, those of its older
 * processes no longer take effect.
 */
import type { Plain } from "../../raft/Entry.ts"
import * as Proposal from "../../wire/Proposal.ts"
import type { Committed } from "../Application.ts"

export class SessionModel {
  /**
   * `#nextSequences` has the next sequence number of each session, by client (a node) and epoch
   * (one process of that node). `#epochs` has the newest epoch of each client.
   */
  readonly #nextSequences = new Map<string, number>()
  readonly #epochs = new Map<string, number>()
  /** The commands that must take effect, in the order of the log. */
  readonly commands: Array<Committed> = []

  /**
   * Adds a committed command. Must be called for every committed command, in the order of the log.
   * Returns false if a newer process of the node has already committed a command, or if the
   * sequence number is not the next one of the session.
   */
  commit({ bytes, index }: Plain): boolean {
    const proposal = Proposal.decode(bytes)
    if (proposal === undefined) return false
    const { client, command, epoch, sequence } = proposal
    const newest = Math.max(epoch, this.#epochs.get(client) ?? 0)
    this.#epochs.set(client, newest)
    if (epoch < newest) return false
    const session = `${client}/${epoch}`
    const next = this.#nextSequences.get(session) ?? 1
    if (sequence !== next) return false
    this.#nextSequences.set(session, next + 1)
    if (command !== undefined) this.commands.push({ index, command })
    return true
  }
}
