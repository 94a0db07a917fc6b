/**
 * Finds out whether the nodes could elect a leader at this moment, if all their messages arrived at
 * once. It asks the Raft core of each node for a vote and discards the resulting state, so it knows
 * nothing of the rules by which a node refuses.
 */
import * as Quorum from "../../../raft/election/Quorum.ts"
import * as Rejoining from "../../../raft/election/Rejoining.ts"
import * as EntryId from "../../../raft/EntryId.ts"
import type { NodeId } from "../../../raft/Event.ts"
import * as Log from "../../../raft/Log.ts"
import * as Raft from "../../../raft/Raft.ts"
import type { State } from "../../../raft/State.ts"

const CANDIDATE = "candidate"

/**
 * Whether the node would vote for a candidate with its own log, `ticks` after its last tick. Its
 * leader refuses a connection first, because that may happen at any time.
 */
export const isFree = (state: State, ticks: number): boolean => {
  const later = { ...state, now: state.now + ticks }
  const [refused] = Raft.step(later, { _tag: "PeerRefused", peer: state.leader ?? CANDIDATE })
  const [{ vote }] = Raft.step(refused, {
    _tag: "Receive",
    from: CANDIDATE,
    message: { _tag: "VoteRequest", term: state.term + 1, last: Log.lastId(state.log) }
  })
  return vote === CANDIDATE
}

export interface Election {
  readonly winner: NodeId
  readonly voters: ReadonlyArray<NodeId>
}

/** An election that one of the `free` nodes would win with their votes alone, if there is one. */
export const possibleElection = (free: ReadonlyArray<State>): Election | undefined => {
  for (const { config, configuration, log } of free) {
    // A node that waits to be added knows no voters.
    if (configuration.voters.length === 0) continue
    const votes = Object.fromEntries(
      free
        .filter((voter) => EntryId.atLeast(Log.lastId(log), Log.lastId(voter.log)))
        .map((voter) => [voter.config.id, Rejoining.grantOf(voter)])
    )
    if (Quorum.voteResult(configuration, votes) === "Won") {
      return { winner: config.id, voters: Object.keys(votes) }
    }
  }
  return undefined
}
