/**
 * Bugs in log replication and in the commit index.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "R01",
    title: "A late append truncates the entries after it",
    source: "openraft 9540c904, microsoft/CCF#5991",
    file: "raft/replication/AppendHandling.ts",
    find: `  appendNew(step, entries)
`,
    replace:
      `  if (prev.index >= next.commit && entries.length > 0) Durability.truncate(step, prev.index + 1)
  appendNew(step, entries)
`
  },
  {
    id: "R02",
    title: "A repeated append rewrites the log from its first entry",
    source: "akka-raft#66",
    file: "raft/replication/AppendHandling.ts",
    find: `  const first = entries[fresh]
  if (first === undefined) return
`,
    replace: `  const first = entries[Math.max(fresh, 0)]
  if (first === undefined) return
`
  },
  {
    id: "R04",
    title: "A follower adopts the leader's commit index beyond the entries that it has compared",
    source: "etcd-io/raft:raft.go sendHeartbeat, qdrant/qdrant#1235",
    file: "raft/replication/AppendHandling.ts",
    find: "Math.min(leaderCommit, next.verifiedTo)",
    replace: "leaderCommit"
  },
  {
    id: "R06",
    title: "A rejection moves the next index below the match index",
    source: "etcd-io/etcd 91ff7cd, openraft fbbf37b1",
    file: "raft/replication/Progress.ts",
    find: `  mode: "Probe",
  next: Math.max(self.match + 1, next),`,
    replace: `  mode: "Probe",
  next,`
  },
  {
    id: "R08",
    title: "An append is accepted although the previous entry is missing",
    source: "etcd-io/etcd 76f1249, redpanda-data/redpanda#25018",
    file: "raft/replication/AppendHandling.ts",
    find: "  if (!Log.has(next.log, prev)) return",
    replace: "  if (prev.index <= next.log.last && !Log.has(next.log, prev)) return"
  },
  {
    id: "R10",
    title: "Messages of an older term are accepted",
    source: "willemt/raft 75b0104, ce87cec",
    file: "raft/Raft.ts",
    find: `  if (message.term < next.term) return refuseStale(current, from, message)
`,
    replace: ""
  },
  {
    id: "R12",
    title: "After a rejection, the leader does not go back in the log",
    source: "openraft 6d53aa12",
    file: "raft/replication/Replication.ts",
    find: "Math.min(index, candidate)",
    replace: "Math.max(index + 1, candidate)"
  },
  {
    id: "R14",
    title: "A full window whose replies were lost never opens again",
    source: "etcd-io/etcd#14633",
    file: "raft/replication/Replication.ts",
    find: "silent ? sendAppend(step, from, unmarked, []) : unmarked",
    replace: "unmarked"
  },
  {
    id: "R15",
    title: "The reply to the last append in flight does not free its slot",
    source: "etcd-io/etcd dcd623a",
    file: "raft/replication/Progress.ts",
    find: "if (append.last > match) break",
    replace: "if (append.last >= match) break"
  },
  {
    id: "R16",
    title: "Committed bytes keep counting as uncommitted until no write is accepted",
    source: "etcd-io/etcd a370b6f",
    file: "raft/replication/Replication.ts",
    find: "  next.uncommittedBytes -= Log.rangeBytes(next.log, next.commit + 1, index)",
    replace: "  next.uncommittedBytes -= Log.rangeBytes(next.log, next.commit + 2, index)"
  },
  {
    id: "R19",
    title: "A lost probe is never sent again",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "    setProgress(next, from, { ...resumed, paused: false })",
    replace: "    setProgress(next, from, resumed)"
  },
  {
    id: "R20",
    title: "A leader does not send the next entries after an accepted append",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: `  advanceCommit(step)
  replicateTo(step, from)`,
    replace: "  advanceCommit(step)"
  },
  {
    id: "R22",
    title: "The leader treats sent entries as accepted",
    source: "analysis",
    file: "raft/replication/Progress.ts",
    find: `  const known = Math.max(self.match, match)
  if (`,
    replace: `  const known = Math.max(self.match, match, self.next - 1)
  if (`
  },
  {
    id: "R23",
    title: "Two versions of the log share a page to which one of them has appended",
    source: "analysis",
    file: "raft/Log.ts",
    find: "} else if (page.length > slot) {",
    replace: "} else if (page.length > slot + 1) {"
  },
  {
    id: "R24",
    title: "Appending after a conflict keeps the first conflicting entry",
    source: "analysis",
    file: "raft/replication/AppendHandling.ts",
    find: `    Durability.truncate(step, first.index)
`,
    replace: `    Durability.truncate(step, first.index + 1)
`
  },
  {
    id: "C01",
    title: "An entry of an earlier term is committed by counting replicas",
    source: "logcabin/logcabin#44, async-raft/async-raft#106",
    file: "raft/replication/Replication.ts",
    find: "if (index <= next.commit || Log.termAt(next.log, index) !== next.term) return",
    replace: "if (index <= next.commit) return"
  },
  {
    id: "C02",
    title: "A new leader never commits its no-op if no later entry follows",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "if (index <= next.commit || Log.termAt(next.log, index) !== next.term) return",
    replace: "if (index <= next.commit || index <= next.termStart) return"
  },
  {
    id: "C03",
    title: "A leader counts its own entries before they are durable",
    source: "openraft a9f696a9, etcd-io/etcd#14370",
    file: "raft/replication/Replication.ts",
    find: "voter === next.config.id ? next.stable :",
    replace: "voter === next.config.id ? next.log.last :"
  },
  {
    id: "C06",
    title: "Entries beyond the limit of one batch count as applied",
    source: "etcd-io/etcd 8ecce32",
    file: "raft/Durability.ts",
    find: `  next.applying = last.index
`,
    replace: `  next.applying = upTo
`
  },
  {
    id: "C08",
    title: "A new leader appends no no-op",
    source: "Raft thesis 6.4",
    file: "raft/election/Election.ts",
    find: `  next.log = next.log.append([Entry.noop(next.term, first)])
`,
    replace: `  next.termStart = next.log.last
`
  },
  {
    id: "C10",
    title: "Heartbeats carry no commit index",
    source: "etcd-io/raft:testdata/lagging_commit.txt",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "const commit = Math.min(next.commit, progress.match)",
    replace: "const commit = 0"
  },
  {
    id: "C11",
    title: "A leader commits an entry that any one voter holds",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: `  Quorum.reached(
    next.configuration,`,
    replace: `  (({ voters }: typeof next.configuration, of: (voter: NodeId) => number) =>
    Math.max(...voters.map(of)))(
    next.configuration,`
  },
  {
    id: "C12",
    title: "A leader appends its no-op with the previous term",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "[Entry.noop(next.term, first)]",
    replace: "[Entry.noop(next.term - 1, first)]"
  }
]
