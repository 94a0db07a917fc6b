/** Bugs of nodes that apply committed entries before their own fsync (`Limits.aheadBytes`). */
import type { Mutant } from "./Mutant.ts"

const DURABILITY = "raft/Durability.ts"
const AHEAD = "raft/replication/ApplyAhead.ts"
const SCRIPTS = "sim/HungDisk.medium.test.ts"
const EARLY_ANSWERS = `(_tag === "HeartbeatResponse" || _tag === "AppendRejected")`

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "AH01",
    title: "A node applies an entry that is not committed",
    source: "analysis",
    file: DURABILITY,
    find: "applying >= log.base.index ? commit :",
    replace: "applying >= log.base.index ? log.last :"
  },
  {
    id: "AH02",
    title: "A follower accepts entries before they are durable",
    source: "analysis",
    file: DURABILITY,
    find: EARLY_ANSWERS,
    replace: `(_tag === "HeartbeatResponse" || _tag.startsWith("Append"))`
  },
  {
    id: "AH03",
    title: "A vote is sent before it is durable",
    source: "analysis",
    file: DURABILITY,
    find: "mayRunAhead(state) && to === state.leader &&",
    replace: `mayRunAhead(state) && _tag === "VoteResponse" ||
  mayRunAhead(state) && to === state.leader &&`
  },
  {
    id: "AH04",
    title: "A node answers any receiver in a term that is not durable, and so deposes its leader",
    source: "the first version of applying ahead",
    file: DURABILITY,
    find: "mayRunAhead(state) && to === state.leader &&",
    replace: "mayRunAhead(state) &&"
  },
  {
    id: "AH05",
    title: "A receipt counts towards a commit",
    source: "analysis",
    file: AHEAD,
    find: "  opened.inflight = rest\n",
    replace: "  opened.inflight = rest\n  opened.match = verifiedTo\n"
  },
  {
    id: "AH06",
    title: "A follower takes entries however many wait for its disk",
    source: "the first version of applying ahead",
    file: "raft/replication/AppendHandling.ts",
    find: "ApplyAhead.isFull(next) ? [] : sent",
    replace: "sent",
    test: { file: SCRIPTS, name: "keeps its bound although each new leader sends a window" }
  },
  {
    id: "AH07",
    title: "A follower whose disk hangs sends no receipts",
    source: "analysis",
    file: AHEAD,
    find: "  Congestion.sendReceipt(step, leader)",
    replace: "  void leader"
  },
  {
    id: "AH08",
    title: "A follower whose disk hangs does not answer a new leader",
    source: "analysis",
    file: DURABILITY,
    find: " || needsNoDurableTerm(next, to, message)) {",
    replace: " || false) {"
  },
  {
    id: "AH09",
    title: "Receipts of a follower that only waits for its disk prolong a transfer",
    source: "the first version of applying ahead",
    file: "raft/replication/Congestion.ts",
    find: "if (hasAll && next.config.limits.aheadBytes > 0) return",
    replace: "void hasAll",
    test: {
      file: "sim/oracles/process/ExtensionOracle.test.ts",
      name: "receipts of a target that has everything extend no transfer"
    }
  },
  {
    id: "AH10",
    title: "A leader chooses a successor whose disk hangs, because it has answered first",
    source: "the first version of applying ahead",
    file: "raft/election/LeadershipTransfer.ts",
    find: "return bestOf(next, except, isBetter) ?? best",
    replace: "return best ?? bestOf(next, except, isBetter)",
    test: { file: SCRIPTS, name: "is not chosen as the successor for answering first" }
  },
  {
    id: "AH11",
    title: "A receipt does not end an empty probe, so a hung node gets no entries of a new leader",
    source: "the first version of applying ahead",
    file: AHEAD,
    find: `if (mode === "Probe" && verifiedTo === progress.next - 1) {`,
    replace: `if (mode === "Probe" && verifiedTo < 0) {`,
    test: { file: SCRIPTS, name: "serves under a new leader whose probe is empty" }
  },
  {
    id: "AH12",
    title: "A leader proposes however far it is ahead of its disk",
    source: "analysis",
    file: AHEAD,
    find: "Durability.pendingBytes(state) < Math.min(aheadBytes, LEAD_SHARE * inflightBytes) &&",
    replace: "aheadBytes > 0 &&",
    test: { file: SCRIPTS, name: "keeps its bound as the leader" }
  },
  {
    id: "AH13",
    title: "The list of pending writes grows while a disk hangs",
    source: "analysis",
    file: DURABILITY,
    find: "writes.length > listLimit(state) ? writes.at(-1) : undefined",
    replace: "writes.length < 0 ? writes.at(-1) : undefined"
  },
  {
    id: "AH14",
    title: "The list of deferred messages grows while a disk hangs",
    source: "analysis",
    file: DURABILITY,
    find: "at >= listLimit(next) &&",
    replace: "at < 0 &&"
  },
  {
    id: "AH16",
    title: "A whole backlog goes to a slow disk in one batch",
    source: "analysis",
    file: "node/log/DiskWriter.ts",
    find: " && bytes <= limitBytes",
    replace: " && limitBytes > 0",
    test: {
      file: "node/log/DiskWriter.test.ts",
      name: "in short batches to a disk with little throughput"
    }
  },
  {
    id: "AH20",
    title: "A merged write counts as requested when its later part was",
    source: "analysis",
    file: "raft/Durability.ts",
    find: "since: earlier.since,",
    replace: "since: write.since,",
    test: {
      file: "raft/replication/ApplyAhead.test.ts",
      name: "counts a stall from the oldest part of a merged write"
    }
  }
]
