/** Bugs in the checks of clocks, replicas and files (ADR 44). */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "Z11",
    title: "A leader stamps the log with its own clock, whatever the majority says",
    source: "analysis",
    file: "node/checks/ClusterClock.ts",
    find: "isFar(usedMillis) ? wallMillis - usedMillis : 0",
    replace: "Number(0)"
  },
  {
    id: "Z12",
    title: "A peer's clock is not carried forward",
    source: "analysis",
    file: "node/checks/ClusterClock.ts",
    find: "[millis + nowMillis - atMillis]",
    replace: "[millis - atMillis]"
  },
  {
    id: "Z13",
    title: "After its clock was set back, a leader proposes no time until it has caught up",
    source: "analysis",
    file: "node/LeaderChores.ts",
    find: "if (now < state.proposedAtMillis) state",
    replace: "if (false) state"
  },
  {
    id: "Z14",
    title: "A digest shows the writes that follow its entry",
    source: "analysis",
    file: "kv/store/ReplicaDigest.ts",
    find: "  steps.next()\n  return {",
    replace: "  return {"
  },
  {
    id: "Z15",
    title: "A digest covers how often a key was used",
    source: "analysis",
    file: "kv/store/ReplicaDigest.ts",
    find: "digest.addNumber(revision)",
    replace: "digest.addNumber(revision + record.usage)"
  },
  {
    id: "Z16",
    title: "Digests of different entries are compared",
    source: "analysis",
    file: "node/checks/Comparisons.ts",
    find: "index === finding.index && ",
    replace: ""
  },
  {
    id: "Z18",
    title: "An alarm never ends",
    source: "analysis",
    file: "node/checks/ComparisonRules.ts",
    find: "known.suspects.some(remains)",
    replace: "isAlarm(known)"
  },
  {
    id: "Z19",
    title: "A repair goes on writing to the damaged segment",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "    this.#retired = this.#lastSegment().sequence\n",
    replace: ""
  },
  {
    id: "Z20",
    title: "An idle node takes its damaged snapshot for the repair",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "latest.id.index && !isRepair",
    replace: "latest.id.index",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "is taken again at the same index to repair its file"
    }
  },
  {
    id: "Z21",
    title: "A repair keeps the entries behind its snapshot, and so their segment",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: " || next.snapshots.isRepair",
    replace: ""
  },
  {
    id: "Z23",
    title: "An automatic snapshot covers a flush at once",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: " && !isPostponed(next) && !isHeld(next)",
    replace: " && !isPostponed(next)"
  },
  {
    id: "Z24",
    title: "After a flush, the log grows without a bound",
    source: "analysis",
    file: "raft/snapshots/SnapshotHold.ts",
    find: "logBytesSince >= endBytes(hold) || ",
    replace: ""
  },
  {
    id: "RY01",
    title: "A node waits for a dead voter before it is ready",
    source: "analysis",
    file: "node/checks/PeerChecks.ts",
    find: "reached.includes(id) && ",
    replace: ""
  }
]
