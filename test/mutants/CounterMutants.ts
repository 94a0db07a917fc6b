/** Counters of the Raft core that differ from the lists that they sum up. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "CO01",
    title: "Appends that a snapshot has replaced still count as bytes in flight",
    source: "analysis",
    file: "raft/replication/Progress.ts",
    find: "mode: \"Snapshot\",\n  paused: false,\n  inflight: [],\n  inflightBytes: 0,",
    replace: "mode: \"Snapshot\",\n  paused: false,\n  inflight: [],",
    test: {
      file: "raft/CatchUp.test.ts",
      name: "is empty again when the follower has got a snapshot in place of its appends"
    }
  },
  {
    id: "CO02",
    title: "Entries that an installed snapshot covers still count as growth of the log",
    source: "analysis",
    file: "raft/snapshots/InstallSnapshot.ts",
    find: "    logBytesSince: 0,\n",
    replace: "",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "replaces its log in one write, then accepts the snapshot and restores it"
    }
  }
]
