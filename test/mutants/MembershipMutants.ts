/**
 * Bugs in membership changes. not-found.md lists single edits that violate no invariant.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "C04",
    title: "A leader that is not a voter counts itself",
    source: "openraft beb0302b, etcd-io/etcd#10563",
    file: "raft/replication/Replication.ts",
    find: `  Quorum.reached(
    next.configuration,`,
    replace: `  Quorum.reached(
    { ...next.configuration, voters: [...new Set([...next.configuration.voters, next.config.id])] },`
  },
  {
    id: "M01",
    title: "Members change before the leader has committed an entry of its term",
    source: "Ongaro 2015; hashicorp/raft configurationChangeChIfStable",
    file: "raft/membership/MembershipChange.ts",
    find: `  if (commit < termStart) return "NotReady"
`,
    replace: ""
  },
  {
    id: "M02",
    title: "Members change while another change is uncommitted",
    source: "etcd-io/raft pendingConfIndex",
    file: "raft/membership/MembershipChange.ts",
    find: `  if (!isComplete(next)) return isChangingSettings(next) ? "NotReady" : "UnderWay"
`,
    replace: ""
  },
  {
    id: "M03",
    title: "In a joint configuration, a majority of the new voters is enough",
    source: "async-raft/async-raft#62, openraft 6c0ccaf3",
    file: "raft/election/Quorum.ts",
    find: "Math.min(reachedBy(voters, valueOf), reachedBy(outgoing, valueOf))",
    replace: "reachedBy(voters, valueOf)"
  },
  {
    id: "M04",
    title: "In a joint configuration, a majority of all voters is enough",
    source: "openraft d882e743",
    file: "raft/election/Quorum.ts",
    find: `  const results = [voteResultOf(voters, votes), voteResultOf(outgoing, votes)]`,
    replace: `  const all = [...new Set([...voters, ...outgoing])]
  const results = [voteResultOf(all, votes)]`,
    test: {
      file: "raft/election/Quorum.test.ts",
      name: "of n1, n2, n3 and n3, n4, n5 after {\"n3\":true,\"n4\":true,\"n5\":true}"
    }
  },
  {
    id: "M05",
    title: "A new leader does not complete the change that another leader began",
    source: "etcd-io/etcd#12136",
    file: "raft/membership/MembershipChange.ts",
    find: "if (Configurations.isJoint(configuration)) return leaveJoint(step)",
    replace: `if (Configurations.isJoint(configuration)) {
    return configuration.index < termStart ? undefined : leaveJoint(step)
  }`
  },
  {
    id: "M06",
    title: "A leader leaves the joint configuration before that is committed",
    source: "analysis",
    file: "raft/membership/MembershipChange.ts",
    find: "  if (configuration.index > commit || commit < termStart) return\n",
    replace: "  if (commit < termStart) return\n"
  },
  {
    id: "M07",
    title: "A restarted node ignores the configurations in its log",
    source: "eBay/NuRaft#67, andy-yx-chen/jraft#1",
    file: "raft/membership/EffectiveConfiguration.ts",
    find: "    ...held.filter(({ index }) => index > first.index)\n",
    replace: ""
  },
  {
    id: "M08",
    title: "A node that is not a voter in its own configuration refuses to vote",
    source: "etcd-io/etcd#10998, tikv/raft-rs#57",
    file: "raft/election/Election.ts",
    find: "  const mayVote = next.vote === undefined || next.vote === from\n",
    replace: `  const isOpen = next.vote === undefined || next.vote === from
  const mayVote = isOpen && EffectiveConfiguration.mayStartElection(next)
`
  },
  {
    id: "M09",
    title: "A removed leader does not step down",
    source: "etcd-io/etcd#11038, tikv/raft-rs#584",
    file: "raft/membership/MembershipChange.ts",
    find: "if (configuration.index <= applied) retire(step)",
    replace: "void [applied, retire]"
  },
  {
    id: "M10",
    title: "A membership change discards the progress of the remaining members",
    source: "openraft 56486a60",
    file: "raft/membership/Followers.ts",
    find: `  follow(next, members)
  next.parting`,
    replace: `  next.progress = {}
  follow(next, members)
  next.parting`
  },
  {
    id: "M11",
    title: "Leadership may be transferred to a node that is not a voter",
    source: "tikv/raft-rs 24280e8, openraft d000ee20",
    file: "raft/election/LeadershipTransfer.ts",
    find: `  if (target !== undefined && !voters.includes(target)) return refuse("NoVoter")
`,
    replace: ""
  },
  {
    id: "M12",
    title: "Learners are promoted before they have caught up",
    source: "analysis; thesis 4.2.1",
    file: "raft/membership/MembershipChange.ts",
    find: "configuration.learners.length > 0 && haveCaughtUp(next)",
    replace: "configuration.learners.length > 0 && haveCaughtUp !== undefined"
  },
  {
    id: "M13",
    title: "A truncated configuration stays in effect",
    source: "analysis; thesis 4.1",
    file: "raft/membership/EffectiveConfiguration.ts",
    find: "  if (next.configuration.index < from) return\n",
    replace: "  if (next.configuration.index < from || from > 0) return\n"
  },
  {
    id: "M15",
    title: "A node that installs a snapshot keeps its old configuration",
    source: "openraft 01e813a5",
    file: "raft/membership/EffectiveConfiguration.ts",
    find: "known([isSame ? next.configuration : configuration])",
    replace: "known([isSame ? configuration : next.configuration])"
  },
  {
    id: "M16",
    title: "A leader that is deposed before its removal is committed reports its removal",
    source: "openraft 0023cff1",
    file: "raft/membership/MembershipChange.ts",
    find: `role === "Leader" || configuration.index > commit) return`,
    replace: `role === "Leader") return`
  },
  {
    id: "M17",
    title: "A node learns that it was removed before that is committed",
    source: "analysis",
    file: "raft/membership/Followers.ts",
    find: "index > next.commit || (next",
    replace: "(next"
  },
  {
    id: "M19",
    title: "Learners count for commits",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: `  Quorum.reached(
    next.configuration,`,
    replace: `  Quorum.reached(
    { ...next.configuration, voters: [...next.configuration.voters, ...next.configuration.learners] },`
  },
  {
    id: "M20",
    title: "A node that is not a voter in its own configuration never starts an election",
    source: "thesis 4.2.2",
    file: "raft/membership/EffectiveConfiguration.ts",
    find: "  isCalledUpon || Configurations.isVoter",
    replace: "  Configurations.isVoter"
  },
  {
    id: "M21",
    title: "A node that has moved tells the leader only once",
    source: "analysis",
    file: "node/OwnAddress.ts",
    find: "this.#heldUntil = now + electionTimeoutTicks",
    replace: "this.#heldUntil = Infinity"
  },
  {
    id: "M22",
    title: "The leader stores the new address of a follower as its own",
    source: "analysis",
    file: "node/Loop.ts",
    find: `"ChangeAddress", id: from,`,
    replace: `"ChangeAddress", id: this.#state.config.id,`
  },
  {
    id: "M23",
    title: "The leader stores a new address while another change is not committed",
    source: "analysis",
    file: "raft/membership/MembershipChange.ts",
    find: "  if (!mayChangeSettings(step.next)) return\n",
    replace: `  if (step.next.role !== "Leader") return\n`
  },
  {
    id: "S05",
    title: "A snapshot contains the current configuration instead of the one at its index",
    source: "etcd-io/etcd e515a67, scylladb/scylladb#9551",
    file: "raft/snapshots/LogCompaction.ts",
    find: "  const configuration = EffectiveConfiguration.asOf(next, next.applied)\n",
    replace: "  const { configuration } = next\n"
  },
  {
    id: "S30",
    title: "Compaction discards the configuration at the start of the log",
    source: "analysis",
    file: "raft/membership/EffectiveConfiguration.ts",
    find: "next.earlierConfigurations.filter((each) => each.index >= index)",
    replace: "next.earlierConfigurations.filter((each) => each.index > index)"
  },
  {
    id: "V08",
    title: "Votes of those who are no voters of a set count in it",
    source: "openraft d000ee20, willemt/raft bd54c09",
    file: "raft/election/Quorum.ts",
    find: "  for (const voter of voters) {\n",
    replace: "  for (const voter of Object.keys(votes)) {\n"
  },
  {
    id: "M14",
    title: "A node that returns with an empty disk is accepted under its old id",
    source: "analysis",
    file: "node/log/KnownPeers.ts",
    find: "known.standing === \"Left\" ? \"New\"",
    replace: "true ? \"New\"",
    test: {
      file: "node/log/KnownPeers.test.ts",
      name: "accepts only the first incarnation of a peer that it has met"
    }
  },
  {
    id: "M24",
    title: "A node forgets at its restart which data folders its peers have",
    source: "analysis",
    file: "node/log/KnownPeers.ts",
    find: "new PeersFile(disk, yield* load(disk))",
    replace: "new PeersFile(disk, noPeers)",
    test: {
      file: "node/log/KnownPeers.test.ts",
      name: "still knows its peers after a power failure"
    }
  }
]
