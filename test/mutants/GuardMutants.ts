/** Bugs in the guards of a node: its bounds, its deadlines, and what it tells its core. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "Z60",
    title: "The core never learns of a refused connection",
    source: "analysis",
    file: "node/Loop.ts",
    find: "      case \"Wake\":\n",
    replace: "      case \"PeerRefused\":\n      case \"Wake\":\n"
  },
  {
    id: "Z61",
    title: "A lost connection counts as refused",
    source: "analysis",
    file: "node/Loop.ts",
    find: "_tag: \"PeerUnreachable\"",
    replace: "_tag: \"PeerRefused\""
  },
  {
    id: "Z62",
    title: "A leader never waives",
    source: "analysis",
    file: "raft/reads/LeaderLease.ts",
    find: "now >= leaseWantedUntil",
    replace: "now < 0"
  },
  {
    id: "Z63",
    title: "A follower that is far behind takes all appends",
    source: "analysis",
    file: "node/Loop.ts",
    find: "!this.#deps.applying.isOverwhelmed(this.#state)",
    replace: "true"
  },
  {
    id: "Z64",
    title: "A leader that is far behind proposes all writes",
    source: "analysis",
    file: "node/LeaderBatch.ts",
    find: "    if (applying.isOverwhelmed(state)) return true\n",
    replace: ""
  },
  {
    id: "Z65",
    title: "A hold of snapshots counts its time from the boot",
    source: "analysis",
    file: "raft/snapshots/SnapshotHold.ts",
    find: "next.now + ticks",
    replace: "ticks"
  },
  {
    id: "Z66",
    title: "A hold of snapshots has no limit of time",
    source: "analysis",
    file: "raft/snapshots/SnapshotHold.ts",
    find: " && next.now < hold.until",
    replace: ""
  },
  {
    id: "Z67",
    title: "The work of applying uses up the log of a hold",
    source: "raftcache 96e9922a",
    file: "raft/snapshots/SnapshotHold.ts",
    find: "return logBytesSince >=",
    replace: "return bytesSince >=",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "does not take the work of applying for bytes of the log, but has a limit for it"
    }
  },
  {
    id: "Z68",
    title: "A small flush uses up the log that a FLUSHALL needs",
    source: "raftcache 96e9922a",
    file: "node/SnapshotHold.ts",
    find: "WRITES_PER_DATA * bytes",
    replace: "0",
    test: {
      file: "node/LogGrowth.medium.test.ts",
      name: "the flush of a database does not use up the log that another one needs"
    }
  },
  {
    id: "Z69",
    title: "A node sleeps through the deadlines of its requests",
    source: "raftcache 96e9922a",
    file: "node/Loop.ts",
    find: "chores, requests)",
    replace: "chores)"
  },
  {
    id: "Z70",
    title: "A leader that is no voter holds a lease",
    source: "raftcache 96e9922a",
    file: "raft/reads/LeaderLease.ts",
    find: "Configurations.isVoter(configuration, config.id)",
    replace: "true",
    test: {
      file: "raft/reads/LeaderLease.test.ts",
      name: "is neither used nor granted by a leader that is no voter"
    }
  },
  {
    id: "Z71",
    title: "A node keeps any number of writes",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "count < this.#limit && bytes",
    replace: "bytes"
  },
  {
    id: "Z72",
    title: "A read that has timed out keeps its place in the queue",
    source: "analysis",
    file: "node/requests/Reads.ts",
    find: "void {\n    this.#pending -= reads.length\n",
    replace: "void {\n"
  },
  {
    id: "Z73",
    title: "Each heartbeat restarts the time in which a majority must answer",
    source: "analysis",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "[...next.rounds, sent]",
    replace: "[...next.rounds.map((each) => ({ ...each, sentAt: next.now })), sent]"
  },
  {
    id: "Z74",
    title: "The bytes of the log cause no snapshot",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "bytesSince: bytesSince + bytes",
    replace: "bytesSince"
  },
  {
    id: "Z75",
    title: "A leader stops proposing after a batch that its log had already",
    source: "raftcache 96e9922a",
    file: "node/LeaderBatch.ts",
    find: "!hasOwn && writes.hasUnsent",
    replace: "false",
    test: {
      file: "node/Loop.test.ts",
      name: "goes on at once after a batch that it has forwarded, or has in its log already"
    }
  }
]
