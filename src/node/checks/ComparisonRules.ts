/** The rules by which digests raise and end an alarm. Every node applies them by itself. */
import type { Configuration } from "../../raft/Configuration.ts"
import * as Configurations from "../../raft/Configuration.ts"
import * as Quorum from "../../raft/election/Quorum.ts"
import type { NodeId } from "../../raft/Event.ts"
import type { Comparison } from "../../wire/PeerCheckMessage.ts"

type ComparisonRules = Pick<Comparison, "members" | "outvoted" | "suspects">

/** Judges the digests of one entry, by member. Undefined if they are too few to say anything. */
export const of = (
  digests: ReadonlyMap<NodeId, string>,
  configuration: Configuration
): ComparisonRules | undefined => {
  const members = [...digests.keys()]
  const distinct = [...new Set(digests.values())]
  const common = distinct.find((digest) => {
    const votes = Object.fromEntries(members.map((id) => [id, digests.get(id) === digest]))
    return Quorum.voteResult(configuration, votes) === "Won"
  })
  if (common === undefined) {
    return distinct.length > 1 ? { members, suspects: members, outvoted: [] } : undefined
  }
  const outvoted = members.filter((id) => digests.get(id) !== common)
  return { members, suspects: outvoted, outvoted }
}

export const isAlarm = (comparison: Comparison | undefined): boolean =>
  comparison !== undefined && comparison.suspects.length > 0

/** Of two results for one entry, an alarm counts, and otherwise the one with more members. */
const isNewer = (next: Comparison, known: Comparison): boolean =>
  (next.index - known.index || Number(isAlarm(next)) - Number(isAlarm(known)) ||
    next.members.length - known.members.length) > 0

/** What a node knows when it has learned `next`, from digests or from a peer. */
export const merge = (
  known: Comparison | undefined,
  next: Comparison,
  configuration: Configuration
): Comparison => {
  if (known === undefined) return next
  if (!isNewer(next, known)) return known
  // A suspect stays one until it agrees with a majority, or has left the cluster.
  const remains = (id: NodeId): boolean =>
    Configurations.isMember(configuration, id) &&
    (next.suspects.includes(id) || !next.members.includes(id))
  if (!isAlarm(next)) return known.suspects.some(remains) ? known : next
  const both = (role: "outvoted" | "suspects"): ReadonlyArray<NodeId> =>
    [...new Set([...next[role], ...known[role].filter(remains)])].sort()
  return { ...next, suspects: both("suspects"), outvoted: both("outvoted") }
}

/** Says what an alarm means, and where the recipe is. */
export const describe = ({ outvoted, suspects }: Omit<ComparisonRules, "members">): string =>
  (outvoted.length > 0
    ? `the data of ${outvoted.join(" and ")} differ from those of the majority`
    : `the data of ${suspects.join(" and ")} differ, and no majority agrees`) +
  ". The replicas have diverged, because of a bug in raftcache or faulty hardware. Follow " +
  "docs/recovery.md#replicas-differ"
