/**
 * Computes majorities. The functions iterate over the voters, not over the replies, so a reply from
 * a node that is not a voter never counts. In a joint configuration, every decision needs a
 * majority of both sets of voters (thesis 4.3). An empty set agrees to everything, so callers need
 * not check whether the configuration is joint (as in etcd's quorum package).
 */
import type { Configuration } from "../Configuration.ts"
import type { NodeId } from "../Event.ts"

/** The part of a configuration that majorities depend on. */
export type Voters = Pick<Configuration, "voters" | "outgoing">

/** Size of a majority of `voters` nodes. Any two majorities have a voter in common. */
export const majority = (voters: number): number => Math.floor(voters / 2) + 1

/** The highest value that a majority has reached, given the value of each voter. */
export const reached = (
  { outgoing, voters }: Voters,
  valueOf: (voter: NodeId) => number
): number => Math.min(reachedBy(voters, valueOf), reachedBy(outgoing, valueOf))

/** Whether these nodes include a majority. */
export const isMajority = (voters: Voters, nodes: ReadonlyArray<NodeId>): boolean =>
  reached(voters, (voter) => Number(nodes.includes(voter))) > 0

/** Like `reached`, for one set of voters. For a few values, counting is faster than sorting. */
const reachedBy = (voters: ReadonlyArray<NodeId>, valueOf: (voter: NodeId) => number): number => {
  if (voters.length === 0) return Infinity
  const values = voters.map(valueOf)
  let highest = -Infinity
  for (const value of values) {
    let count = 0
    for (const other of values) if (other >= value) count++
    if (count >= majority(voters.length)) highest = Math.max(highest, value)
  }
  return highest
}

/**
 * The reply of a voter. `Conditional`: the vote is granted, but the voter may lack entries that it
 * has acknowledged (Rejoining.ts), so its vote counts only if all voters grant theirs.
 */
export type Vote = boolean | "Conditional"

export type VoteResult = "Pending" | "Won" | "Lost"

export const voteResult = (
  { outgoing, voters }: Voters,
  votes: Readonly<Record<NodeId, Vote>>
): VoteResult => {
  const results = [voteResultOf(voters, votes), voteResultOf(outgoing, votes)]
  if (results.includes("Lost")) return "Lost"
  return results.includes("Pending") ? "Pending" : "Won"
}

const voteResultOf = (
  voters: ReadonlyArray<NodeId>,
  votes: Readonly<Record<NodeId, Vote>>
): VoteResult => {
  if (voters.length === 0) return "Won"
  let granted = 0
  let conditional = 0
  let refused = 0
  for (const voter of voters) {
    if (votes[voter] === true) granted += 1
    else if (votes[voter] === "Conditional") conditional += 1
    else if (votes[voter] === false) refused += 1
  }
  const needed = majority(voters.length)
  if (granted >= needed || granted + conditional === voters.length) return "Won"
  return voters.length - refused < needed ? "Lost" : "Pending"
}

/**
 * Whether a majority of the voters may have lost entries in a power cut, so that a committed entry
 * may no longer be on any disk.
 */
export const mayHaveLostEntries = (
  { outgoing, voters }: Voters,
  votes: Readonly<Record<NodeId, Vote>>
): boolean =>
  [voters, outgoing].some((set) =>
    set.length > 0 &&
    set.filter((voter) => votes[voter] === "Conditional").length >= majority(set.length)
  )
