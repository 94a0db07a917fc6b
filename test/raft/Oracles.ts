/**
 * Invariants of a cluster over its whole history, whatever messages were lost, repeated or delayed,
 * and whatever nodes crashed. They are checked against the messages that nodes sent and the
 * contents of their disks, not against their state in memory.
 */
import type { Observation, Outcome, Reply, Send } from "../../src/raft/Action.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import type { Entry } from "../../src/raft/Entry.ts"
import * as Entries from "../../src/raft/Entry.ts"
import type { Index, Term } from "../../src/raft/EntryId.ts"
import type { NodeId, Ref } from "../../src/raft/Event.ts"
import * as Log from "../../src/raft/Log.ts"
import type { Recovered } from "../../src/raft/State.ts"
import type { Cluster, Happened } from "./Cluster.ts"
import { areEqual, defined, insist } from "./Insist.ts"
import * as Invariants from "./Invariants.ts"
import type { Shell } from "./Shell.ts"

interface Request {
  readonly node: NodeId
  /** The lowest index that the reply to a read may show. */
  readonly floor: Index
  /** The proposed command. Undefined for a read. */
  readonly bytes: Uint8Array | undefined
  outcome: Outcome["_tag"] | "Pending" | "Crashed"
}

const termIn = ({ entries }: Recovered, index: Index): Term | undefined =>
  index === 0 ? 0 : entries[index - 1]?.term

/** Computed here, so that the check does not share code with what it checks. */
export const isMajority = (voters: ReadonlyArray<NodeId>, ids: ReadonlyArray<NodeId>): boolean =>
  2 * voters.filter((voter) => ids.includes(voter)).length > voters.length

/** The bytes of a command as a string. */
const textOf = (entry: Entry | undefined): string | undefined =>
  entry?.kind === "Command" ? String(entry.bytes) : undefined

/** A follower has taken its last entries only if those before them left room. */
const checkBound = ({ config: { limits }, writes }: Shell): void => {
  const earlier = writes.slice(0, -1).flatMap(({ append }) => append)
  const bytes = earlier.reduce((sum, entry) => sum + Entries.sizeBytes(entry), 0)
  const boundBytes = (limits.aheadBytes || Infinity) +
    Math.max(limits.inflightBytes, limits.windowsBytes)
  insist(bytes < boundBytes, "what waits for a follower's disk is bounded", bytes)
}

export class Oracles {
  readonly #requests = new Map<Ref, Request>()
  readonly #leaders = new Map<Term, NodeId>()
  /** The latest log of each leader. */
  readonly #logs = new Map<Term, Log.Log>()
  /** The candidate that each voter voted for, by term and voter. */
  readonly #votes = new Map<string, NodeId>()
  /** All entries that ever existed, by term and index, with the term of the previous entry. */
  readonly #entries = new Map<string, { readonly entry: Entry; readonly before: Term }>()
  readonly #committed: Array<{ readonly entry: Entry; readonly inTerm: Term }> = []
  /** The bytes of all commands that were ever in a log. */
  readonly #logged = new Set<string>()
  /** Number of times that each command was proposed. */
  readonly #proposed = new Map<string, number>()
  /** The highest index that any reply has shown. */
  #shown: Index = 0

  /** Number of terms that had a leader. */
  get terms(): number {
    return this.#leaders.size
  }

  get commits(): number {
    return this.#committed.length
  }

  /** Index of the latest committed configuration. 0 for the initial one. */
  get lastConfigurationIndex(): Index {
    return this.#committed.findLast(({ entry: { kind } }) => kind === "Configuration")
      ?.entry.index ?? 0
  }

  get pending(): ReadonlyArray<Request> {
    return [...this.#requests.values()].filter(({ outcome }) => outcome === "Pending")
  }

  /** Number of reads and proposals with each outcome. */
  get outcomes(): Readonly<Record<string, number>> {
    const counts: Record<string, number> = {}
    for (const { bytes, outcome } of this.#requests.values()) {
      const key = `${bytes === undefined ? "read" : "write"} ${outcome}`
      counts[key] = (counts[key] ?? 0) + 1
    }
    return counts
  }

  asked(ref: Ref, node: NodeId, bytes: Uint8Array | undefined): void {
    const text = String(bytes)
    this.#proposed.set(text, (this.#proposed.get(text) ?? 0) + 1)
    this.#requests.set(ref, { node, floor: this.#shown, bytes, outcome: "Pending" })
  }

  crashed(node: NodeId): void {
    for (const request of this.#requests.values()) {
      if (request.node === node && request.outcome === "Pending") request.outcome = "Crashed"
    }
  }

  watch(cluster: Cluster, happened: Happened): void {
    const { actions, before, shell } = happened
    const { state } = shell
    Invariants.check(before, state, actions)
    for (const action of actions) {
      if (action._tag === "Persist") {
        for (const entry of action.append) this.#know(state.log, entry)
        if (action.append.length > 0 && state.role !== "Leader") checkBound(shell)
      }
    }
    this.#checkWritten(shell)
    // A node that is elected although it is no voter may step down in the same step.
    const isElected = (before.role !== "Leader" && state.role === "Leader") ||
      actions.some((each) => each._tag === "Observe" && each.observation._tag === "BecameLeader")
    if (isElected || state.role === "Leader") this.#logs.set(state.term, state.log)
    if (isElected) this.#elected(shell)
    if (state.role === "Leader") this.#checkProgress(cluster, shell)
    this.#checkCommit(cluster, happened)
    for (const action of actions) {
      if (action._tag === "Observe") this.#checkObservation(shell, action.observation)
      if (action._tag === "Send") this.#checkPromise(shell, action)
      else if (action._tag === "Reply") this.#answered(shell, action)
      else if (action._tag === "Apply") this.#checkApply(shell, action.entries)
    }
  }

  /**
   * Entries with the same term and index are equal, and so are all entries before them (log
   * matching).
   */
  #know(log: Log.Log, entry: Entry): void {
    const key = `${entry.term} ${entry.index}`
    const before = defined(Log.termAt(log, entry.index - 1), "a gap in the log")
    const known = this.#entries.get(key)
    if (known === undefined) {
      this.#entries.set(key, { entry, before })
      if (entry.kind === "Command") this.#logged.add(String(entry.bytes))
    } else {
      const isKnown = known.before === before && areEqual(known.entry, entry)
      insist(isKnown, "logs match up to one entry", entry)
    }
  }

  /** The writes that a node has requested result in the log that it has in memory. */
  #checkWritten(
    { disk, handedOut: { entries, hardState }, state: { log, stable, ...own } }: Shell
  ) {
    insist(
      entries.length === log.last && areEqual(entries.at(-1), log.at(log.last)),
      "the log is written"
    )
    insist(hardState.term === own.term, "the term is written")
    insist(hardState.vote === own.vote, "the vote is written")
    insist(areEqual(disk.entries[stable - 1], log.at(stable)), "what is called durable is durable")
  }

  #elected({ config: { id }, state: { log, term } }: Shell): void {
    insist(this.#leaders.getOrInsert(term, id) === id, "one leader a term", term)
    for (const { entry, inTerm } of this.#committed) {
      const isThere = log.at(entry.index)?.term === entry.term
      insist(isThere || inTerm >= term, "a leader has every entry committed before", entry)
    }
  }

  #checkCommit(cluster: Cluster, { before, shell: { state } }: Happened): void {
    for (let index = before.commit + 1; index <= state.commit; index++) {
      const entry = defined(state.log.at(index), "committed beyond the log")
      const known = this.#committed[index - 1]?.entry
      if (known !== undefined) {
        insist(areEqual(entry, known), "one commit an index", index)
        continue
      }
      insist(state.role === "Leader", "whoever leads commits first")
      this.#committed.push({ entry, inTerm: state.term })
      const holders = cluster.all.filter(({ disk }) => termIn(disk, index) === entry.term)
        .map(({ config: { id } }) => id)
      // The message that commits one configuration may also start the next one.
      const isHeld = [before, state].some(({ configuration: { outgoing, voters } }) =>
        isMajority(voters, holders) && (outgoing.length === 0 || isMajority(outgoing, holders))
      )
      insist(isHeld, "what is committed is on the disks of a majority", index)
    }
  }

  #checkApply({ applied, applying, config, disk }: Shell, entries: ReadonlyArray<Entry>): void {
    insist(applying.length === entries.length, "one Apply at a time")
    entries.forEach((entry, i) => {
      insist(entry.index === applied.length + 1 + i, "entries are applied without a gap")
      const committed = this.#committed[entry.index - 1]?.entry
      insist(
        committed !== undefined && areEqual(entry, committed),
        "what is applied is committed",
        entry
      )
      if (config.limits.aheadBytes > 0) return
      insist(termIn(disk, entry.index) === entry.term, "what is applied is durable here", entry)
    })
  }

  /** No member of a committed configuration is told that it was removed. */
  #checkObservation({ config: { id } }: Shell, observation: Observation): void {
    if (observation._tag !== "Removed") return
    const entry = this.#committed[observation.index - 1]?.entry
    insist(entry?.kind === "Configuration", "a removal is committed")
    insist(!Configurations.isMember(entry.configuration, id), "a removed node is not a member")
  }

  /** No message asserts durable state before it is on the sender's disk. */
  #checkPromise({ config, disk }: Shell, { message, to }: Send): void {
    switch (message._tag) {
      case "VoteRequest": {
        const { last, term } = message
        insist(termIn(disk, last.index) === last.term, "an advertised log is durable", message)
        return this.#promised(config.id, config.id, term, disk)
      }
      case "VoteResponse":
        if (message.granted) this.#promised(config.id, to, message.term, disk)
        return
      case "AppendAccepted": {
        const { match, term } = message
        const log = defined(
          this.#logs.get(term),
          "an acknowledgement of entries that no leader had"
        )
        insist(disk.hardState.term === term, "an acknowledgement's term is durable")
        insist(disk.entries.length >= match, "what is acknowledged is durable", message)
        insist(termIn(disk, match) === Log.termAt(log, match), "it is the leader's", message)
        return insist(this.#leaders.get(term) === to, "it goes to the leader", message)
      }
      case "AppendRejected":
      case "HeartbeatResponse": {
        const { term } = disk.hardState
        const mayPass = config.limits.aheadBytes > 0 && term < message.term &&
          this.#leaders.get(message.term) === to
        return insist(term === message.term || mayPass, "the term is durable", message)
      }
      default:
        return
    }
  }

  #promised(voter: NodeId, candidate: NodeId, term: Term, { hardState }: Recovered): void {
    const isDurable = hardState.term === term && hardState.vote === candidate
    insist(isDurable, "a promised vote is durable", hardState)
    const key = `${term} ${voter}`
    insist(this.#votes.getOrInsert(key, candidate) === candidate, "one vote a term", term)
  }

  #answered({ config: { id }, state: { applied } }: Shell, { outcome, ref }: Reply): void {
    const request = defined(this.#requests.get(ref), `there is no request ${ref}`)
    insist(request.outcome === "Pending" && request.node === id, "one answer to each ref", request)
    request.outcome = outcome._tag
    const { bytes, floor } = request
    if (outcome._tag === "Committed") {
      const committed = this.#committed[outcome.index - 1]?.entry
      insist(
        bytes !== undefined && textOf(committed) === String(bytes),
        "what is acknowledged is committed"
      )
      insist(outcome.index <= applied, "what is acknowledged is applied")
      this.#shown = Math.max(this.#shown, outcome.index)
    } else if (outcome._tag === "MembershipChanged") {
      insist(outcome.index <= applied, "a change that is acknowledged is applied")
      insist(outcome.index <= this.lastConfigurationIndex, "and committed", outcome)
    } else if (outcome._tag === "Readable") {
      insist(bytes === undefined, "a proposal is not read")
      insist(
        applied >= floor,
        "a read shows everything that earlier replies have shown",
        applied,
        floor
      )
      this.#shown = Math.max(this.#shown, applied)
    } else if (bytes !== undefined && outcome._tag !== "Unknown") {
      const text = String(bytes)
      const isOther = this.#proposed.get(text)! > 1
      insist(isOther || !this.#logged.has(text), "a refusal has no effect")
    }
  }

  /** A leader's match index never exceeds what is on the follower's disk. */
  #checkProgress(cluster: Cluster, { state: { log, progress, term } }: Shell): void {
    for (const [peer, { match }] of Object.entries(progress)) {
      const { disk } = cluster.shell(peer)
      if (disk.hardState.term > term) continue // another leader may have replaced these entries
      insist(
        termIn(disk, match) === Log.termAt(log, match),
        "what is matched is durable there",
        peer
      )
    }
  }
}
