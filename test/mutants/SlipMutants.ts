/**
 * Slips: bugs that a maintainer could introduce by mistake, written without knowledge of the
 * simulator. Those that are harmless are left out (not-found.md).
 */
import type { Mutant } from "./Mutant.ts"
import { mutants as requests } from "./RequestSlipMutants.ts"
import { mutants as storage } from "./StorageSlipMutants.ts"

/** Mutants that the first version of the simulator did not find. */
const missedBefore: ReadonlyArray<Mutant> = [
  {
    id: "Y01",
    title: "Votes of an older term are counted in the current term",
    source: "analysis",
    file: "raft/Raft.ts",
    find:
      "      return Election.preVoteAnswered(current, from, message)\n    case \"VoteRequest\":",
    replace: "      return Election.preVoteAnswered(current, from, message)\n" +
      "    case \"VoteResponse\":\n" +
      "      return Election.voteAnswered(current, from, message)\n    case \"VoteRequest\":",
    test: {
      file: "raft/election/Election.test.ts",
      name: "ignores votes of other terms, and votes that arrive after the candidacy"
    }
  },
  {
    id: "Y04",
    title: "A follower keeps its log although another entry is at the snapshot's index",
    source: "analysis",
    file: "raft/snapshots/InstallSnapshot.ts",
    find: "id.index <= next.commit || Log.has(next.log, id)",
    replace: "id.index <= next.commit || id.index <= next.log.last"
  },
  {
    id: "Y05",
    title: "Entries are made durable without the new term that came with them",
    source: "analysis",
    file: "raft/Durability.ts",
    find: "hardState: hardStateChanged ?",
    replace: "hardState: hardStateChanged && append.length === 0 ?"
  },
  {
    id: "Y06",
    title: "A leader that has abandoned a transfer regains its lease in the same term",
    source: "analysis",
    file: "raft/reads/LeaderLease.ts",
    find: "next.lease = { until: 0, afterRound: NEVER }",
    replace: "next.lease = { until: 0, afterRound: next.round }"
  },
  {
    id: "Y07",
    title: "A node in a new term still assumes that its log matches the previous leader's",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: "    next.vote = undefined\n    next.verifiedTo = next.commit\n",
    replace: "    next.vote = undefined\n"
  },
  {
    id: "Y08",
    title: "A restarted node assumes that its whole log matches the leader's",
    source: "analysis",
    file: "raft/State.ts",
    find: "verifiedTo: index,",
    replace: "verifiedTo: log.last,"
  },
  {
    id: "Y10",
    title: "After a refusal, writes are resent from the one after the refused write",
    source: "analysis",
    file: "node/requests/SessionWrites.ts",
    find: "Math.min(this.#cursor, sequence))",
    replace: "Math.min(this.#cursor, sequence + 1))"
  }
]

const elections: ReadonlyArray<Mutant> = [
  {
    id: "Y13",
    title: "Pre-votes are counted as votes",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "  next.votes = Vacancy.firstVotes(next)\n",
    replace: ""
  },
  {
    id: "Y14",
    title: "A node whose pre-vote is rejected does not adopt the newer term",
    source: "analysis",
    file: "raft/Raft.ts",
    find: "if (message._tag === \"PreVoteRequest\") return true",
    replace: "if (message._tag.startsWith(\"PreVote\")) return true"
  },
  {
    id: "Y15",
    title: "A leader checks its newest heartbeat round, not its oldest, for lost quorum",
    source: "analysis",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "rounds[0]?.sentAt ?? Infinity",
    replace: "rounds.at(-1)?.sentAt ?? Infinity"
  }
]

const replication: ReadonlyArray<Mutant> = [
  {
    id: "Y17",
    title: "The match indexes are compared as strings, so 9 is above 10",
    source: "analysis",
    file: "raft/election/Quorum.ts",
    find: "other >= value",
    replace: "String(other) >= String(value)"
  },
  {
    id: "Y18",
    title: "One entry too many is acknowledged when an append overlaps the committed entries",
    source: "analysis",
    file: "raft/replication/AppendHandling.ts",
    find: "entries[skipped - 1] ?? known",
    replace: "entries[skipped] ?? known"
  },
  {
    id: "Y20",
    title: "After its first heartbeat, a leader does not detect lost appends",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "  unmarked.mark = undefined\n",
    replace: ""
  },
  {
    id: "Y22",
    title: "Replacing entries are appended after the ones that they replace",
    source: "analysis",
    file: "raft/Log.ts",
    find: "page.length > slot",
    replace: "page.length < slot"
  },
  {
    id: "Y24",
    title: "A leader treats entries that a follower has compared as durable there",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "arrived ? Progresses.replicate(progress, verified + 1) : progress",
    replace: "arrived ? Progresses.accepted(progress, verified) : progress"
  }
]

export const mutants: ReadonlyArray<Mutant> = [
  ...missedBefore,
  ...elections,
  ...replication,
  ...storage,
  ...requests
]
