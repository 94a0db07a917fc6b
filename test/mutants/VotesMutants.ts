/**
 * Bugs in votes, terms and elections.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "V01",
    title: "A vote is sent before it is durable",
    source: "etcd-io/raft:raft.go send, NodeDB-Lab/nodedb#161",
    file: "raft/election/Election.ts",
    find: `  Steps.sendWhenDurable(
    step,
    from,
    { _tag: "VoteResponse", term: next.term, granted, ...condition },
    0
  )`,
    replace: `  Steps.send(
    step,
    from,
    { _tag: "VoteResponse", term: next.term, granted, ...condition }
  )`
  },
  {
    id: "V02",
    title: "The vote is not written with its term",
    source: "hashicorp/raft#661, willemt/raft 854a06d",
    file: "wire/LogRecord.ts",
    find: "    if (hardState !== undefined) encodeHardState(writer, hardState)",
    replace:
      "    if (hardState !== undefined) encodeHardState(writer, { ...hardState, vote: undefined })"
  },
  {
    id: "V03",
    title: "Stepping down within a term forgets the vote",
    source: "Mininglamp-OSS/octo-im#42",
    file: "raft/replication/StepDown.ts",
    find: `    next.verifiedTo = next.commit
  }
`,
    replace: `    next.verifiedTo = next.commit
  }
  next.vote = undefined
`
  },
  {
    id: "V05",
    title: "The longer log counts as more up to date",
    source: "hashicorp/raft 441bd09",
    file: "raft/EntryId.ts",
    find: "self.term > that.term || (self.term === that.term && self.index >= that.index)",
    replace: "self.index > that.index || (self.index === that.index && self.term >= that.term)",
    test: { file: "raft/Transcript.test.ts", name: "figure-7.txt" }
  },
  {
    id: "V06",
    title: "A log must have both the later term and the higher index to be up to date",
    source: "openraft a48a3282",
    file: "raft/EntryId.ts",
    find: "self.term > that.term || (self.term === that.term && self.index >= that.index)",
    replace: "self.term >= that.term && self.index >= that.index",
    test: { file: "raft/Transcript.test.ts", name: "figure-7.txt" }
  },
  {
    id: "V07",
    title: "Half of an even cluster is a majority",
    source: "hashicorp/raft 163a55f, openraft d60f1e85",
    file: "raft/election/Quorum.ts",
    find: "Math.floor(voters / 2) + 1",
    replace: "Math.ceil(voters / 2)"
  },
  {
    id: "V10",
    title: "A restarted node takes its term from the last log entry",
    source: "bakwc/PySyncObj#202",
    file: "raft/State.ts",
    find: "recovered.hardState.term",
    replace: "Logs.lastId(log).term"
  },
  {
    id: "V13",
    title: "A pre-vote request of a lower term is ignored instead of rejected",
    source: "etcd-io/etcd#8501, raft-rs 3012d3c, openraft#1796",
    file: "raft/Raft.ts",
    find: `    case "PreVoteRequest":
      return Election.preVoteRequested(current, from, message)
    case "PreVoteResponse":`,
    replace: `    case "PreVoteRequest":
      return
    case "PreVoteResponse":`,
    test: {
      file: "raft/Voting.test.ts",
      name: "is rejected, with the voter's term, for a term that the voter has reached"
    }
  },
  {
    id: "V14",
    title: "A leader of a lower term gets no reply",
    source: "etcd-io/raft:raft.go lower-term branch, redpanda-data/redpanda#31547",
    file: "raft/Raft.ts",
    find: "  if (message.term < next.term) return refuseStale(current, from, message)",
    replace: `  if (message.term < next.term) {
    if (message._tag === "Append" || message._tag === "Heartbeat") return
    return refuseStale(current, from, message)
  }`,
    test: {
      file: "raft/Figure2.test.ts",
      name: "Figure 2, AppendEntries 1. reply false if term < currentTerm"
    }
  },
  {
    id: "V19",
    title: "Election timeouts are not random",
    source: "etcd-io/etcd#4887",
    file: "raft/replication/StepDown.ts",
    find:
      "next.electionTimeout = next.config.electionTimeoutTicks + value % next.config.electionTimeoutTicks",
    replace: "next.electionTimeout = next.config.electionTimeoutTicks + value % 1"
  },
  {
    id: "V20",
    title: "A late pre-vote reply makes a follower or a leader start an election",
    source: "openraft 4490c678",
    file: "raft/election/Election.ts",
    find: `if (next.role !== "PreCandidate" || answer.campaignTerm`,
    replace: "if (answer.campaignTerm",
    test: { file: "raft/Transcript.test.ts", name: "lost-vote.txt" }
  },
  {
    id: "V22",
    title: "A candidate does not vote for itself and may vote for another node",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: `  next.vote = next.config.id
  next.verifiedTo`,
    replace: `  next.vote = undefined
  next.verifiedTo`
  },
  {
    id: "V25",
    title: "A node grants a second vote in the same term",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "next.vote === undefined || next.vote === from",
    replace: "next.vote !== next.config.id || next.vote === from"
  },
  {
    id: "V26",
    title: "A leader that has lost its majority does not step down",
    source: "Raft thesis 6.2",
    file: "raft/election/Election.ts",
    find: "now >= HeartbeatRounds.quorumLostAt(next)",
    replace: "now < 0"
  },
  {
    id: "V27",
    title: "A leader whose disk has stalled does not step down",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: `  if (now >= DiskStall.stepDownAt(next)) {
    return StepDown.stepDown(step, term, "own disk stalled")
  }
`,
    replace: "",
    test: {
      file: "raft/election/Election.test.ts",
      name: "when its own disk has stalled for three election timeouts"
    }
  },
  {
    id: "V29",
    title: "A heartbeat does not restart the election timer",
    source: "analysis",
    file: "raft/replication/AppendHandling.ts",
    find: "  StepDown.heardFromLeader(step, from, isWaived)\n",
    replace: ""
  },
  {
    id: "V30",
    title: "A node that enters a newer term keeps its old vote",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: `    next.vote = undefined
`,
    replace: ""
  },
  {
    id: "V28",
    title: "A vote is granted regardless of the candidate's log",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "  EntryId.atLeast(last, Log.lastId(next.log))",
    replace: "  last.index >= 0 || next.now < 0"
  },
  {
    id: "V31",
    title: "An election gets no time for slow fsyncs",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "ticks > config.heartbeatTicks",
    replace: "false",
    test: {
      file: "node/SlowDisks.medium.test.ts",
      name: "on 2 survivors of 3 nodes, a dead leader is replaced"
    }
  },
  {
    id: "V32",
    title: "A candidate with a fast disk never waits for a slow voter",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "failures > 1",
    replace: "false",
    test: {
      file: "node/SlowDisks.medium.test.ts",
      name: "on 1 survivors of 3 nodes, a dead leader is replaced"
    }
  },
  {
    id: "V33",
    title: "A leader steps down for a stall that all disks share",
    source: "analysis",
    file: "raft/election/DiskStall.ts",
    find: "now < earliestAt",
    replace: "true",
    test: { file: "node/SlowDisks.medium.test.ts", name: "reads go on at 3 nodes with 0 down" }
  },
  {
    id: "V34",
    title: "A shared stall keeps a leader without a bound",
    source: "analysis",
    file: "raft/election/DiskStall.ts",
    find: ", latestAt)",
    replace: ")",
    test: {
      file: "raft/election/SlowDisks.test.ts",
      name: "after 300 ticks if one of two followers waits for its disk, too"
    }
  },
  {
    id: "V35",
    title: "A follower that lacks entries excuses the disk of its leader",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: " || answer.verifiedTo <= progress.match",
    replace: "",
    test: {
      file: "raft/election/SlowDisks.test.ts",
      name: "after 30 ticks if one of two followers has not received the entries"
    }
  },
  {
    id: "V36",
    title: "A follower that stores later entries excuses the disk of its leader",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "progress.match >= oldest.last",
    replace: "false",
    test: {
      file: "raft/election/SlowDisks.test.ts",
      name: "after 30 ticks if one of two followers only waits for later entries"
    }
  },
  {
    id: "V38",
    title: "A leader syncs so much of a snapshot at once that it steps down",
    source: "analysis",
    file: "node/log/WriteBehind.ts",
    find: "new UnsyncedLimit()",
    replace: "{ bytes: Infinity, synced: () => {} }",
    test: { file: "node/SlowDisks.medium.test.ts", name: "while it writes a snapshot" }
  },
  {
    id: "V39",
    title: "A majority that has lost its data folders elects a leader",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "else if (!lacksFounder(next)) startElection(step)",
    replace: "else startElection(step)"
  }
]
