/** What must hold in every state of a searched cluster. */
import type { Configuration } from "../../../src/raft/Configuration.ts"
import type { Term } from "../../../src/raft/EntryId.ts"
import type { Event, NodeId } from "../../../src/raft/Event.ts"
import * as Raft from "../../../src/raft/Raft.ts"
import * as ReadLease from "../../../src/raft/reads/ReadLease.ts"
import type { State } from "../../../src/raft/State.ts"
import { defined, insist } from "../Insist.ts"
import { isMajority } from "../Oracles.ts"
import type { Machine, Transition } from "./Machine.ts"

/** What the checks must remember of a schedule. */
export interface History {
  /** The leader of each term that had one, by term. */
  readonly leaders: ReadonlyArray<NodeId | undefined>
  /** The terms of the committed entries. A term has one leader, so they identify the entries. */
  readonly committed: ReadonlyArray<Term>
  /** By open read: the number of entries that were committed when it began. */
  readonly reads: Readonly<Record<number, number>>
}

export const isQuorum = ({ outgoing, voters }: Configuration, ids: ReadonlyArray<NodeId>) =>
  isMajority(voters, ids) && (outgoing.length === 0 || isMajority(outgoing, ids))

export const idsOf = (machines: ReadonlyArray<Machine>): ReadonlyArray<NodeId> =>
  machines.map(({ state }) => state.config.id)

/** Checks one step of one node, and adds it to the history. */
export const record = (
  history: History,
  machines: ReadonlyArray<Machine>,
  before: State,
  after: State
): History => {
  const { commit, config: { id }, log, role, term } = after
  if (role === "Leader" && before.role !== "Leader") {
    insist(history.leaders[term] === undefined, "one leader a term")
    const isLate = term < history.leaders.length
    const isComplete = history.committed.every((term, i) => log.termAt(i + 1) === term)
    insist(isLate || isComplete, "a leader has every entry committed before")
    history = { ...history, leaders: Object.assign([...history.leaders], { [term]: id }) }
  }
  for (let index = before.commit + 1; index <= commit; index++) {
    const term = defined(log.termAt(index), "committed beyond the log")
    if (index <= history.committed.length) {
      insist(history.committed[index - 1] === term, "one commit an index")
      continue
    }
    const holders = idsOf(machines.filter(({ disk }) => disk.entries[index - 1]?.term === term))
    // The message that commits one configuration may also start the next one.
    const isHeld = [before, after].some(({ configuration }) => isQuorum(configuration, holders))
    insist(isHeld, "what is committed is on the disks of a majority")
    history = { ...history, committed: [...history.committed, term] }
  }
  return history
}

/** A read sees what was committed before it began. */
export const recordReads = (history: History, event: Event, { served }: Transition): History => {
  if (event._tag !== "Read" && served.length === 0) return history
  const reads = { ...history.reads }
  if (event._tag === "Read") reads[event.ref] = history.committed.length
  for (const [ref, index] of served) {
    insist(index >= defined(reads[ref], "a read is answered twice"), "a read is recent")
    delete reads[ref]
  }
  return { ...history, reads }
}

/** A node that would answer a read by itself has all committed entries, and no rival can win. */
export const checkLeases = (
  { committed, leaders }: History,
  machines: ReadonlyArray<Machine>
): void => {
  for (const { state } of machines) {
    const horizon = ReadLease.horizon(state)
    if (horizon === undefined) continue
    const { length } = committed
    const hasAll = horizon >= length && state.log.termAt(length) === committed.at(-1)
    insist(hasAll, "a node with a lease has every committed entry")
    insist(leaders.length === state.term + 1, "no later leader is elected during a lease")
    const free = idsOf(machines.filter(wouldVote))
    insist(!isQuorum(state.configuration, free), "no majority is free to vote during a lease")
  }
}

/** The request of a candidate whose term and log nobody can object to. */
const RIVAL: Event = {
  _tag: "Receive",
  from: "rival",
  message: { _tag: "VoteRequest", term: 1_000, last: { term: 999, index: 1_000 } }
}

/** Asks the core itself, so that the check does not repeat the rule that it checks. */
const wouldVote = (machine: Machine): boolean =>
  machine.wouldVote ??= Raft.step(afterRefusal(machine.state), RIVAL)[0].vote === "rival"

/** A leader may refuse a connection at any time. */
const afterRefusal = (state: State): State =>
  Raft.step(state, { _tag: "PeerRefused", peer: state.leader ?? "rival" })[0]
