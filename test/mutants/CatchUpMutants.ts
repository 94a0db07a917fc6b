/** Bugs in how a leader serves followers that are behind or far away. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "CU01",
    title: "Where rounds overlap, a read is confirmed by one that began before it",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: "round: next.round + 1 }]",
    replace: "round: next.mayOverlapRounds && next.rounds[0]?.round || next.round + 1 }]",
    test: {
      file: "raft/CatchUp.test.ts",
      name: "each confirm only the reads that arrived before they began"
    }
  },
  {
    id: "CU02",
    title: "A window grows beyond what its follower has acknowledged",
    source: "analysis",
    file: "raft/replication/Window.ts",
    find: "Math.max(bytes, earlierBytes)",
    replace: "30 * Math.max(bytes, earlierBytes)"
  },
  {
    id: "CU03",
    title: "Each follower gets the memory for all windows",
    source: "analysis",
    file: "raft/replication/Window.ts",
    find: " / Object.keys(progress).length",
    replace: "",
    test: { file: "raft/CatchUp.test.ts", name: "shares its limit with the others" }
  },
  {
    id: "CU04",
    title: "A window does not shrink when its follower slows down",
    source: "analysis",
    file: "raft/replication/Window.ts",
    find: "periods === 0 ? intake.bytes + bytes : bytes",
    replace: "intake.bytes + bytes"
  },
  {
    id: "CU05",
    title: "A newer snapshot replaces a transfer that makes progress",
    source: "analysis",
    file: "raft/snapshots/Retention.ts",
    find: "stream.acknowledged > 0 ?",
    replace: "false ?"
  },
  {
    id: "CU06",
    title: "A snapshot removes the entries that a follower is about to get",
    source: "analysis",
    file: "raft/snapshots/Retention.ts",
    find: "next > log.base.index ?",
    replace: "false ?"
  },
  {
    id: "CU07",
    title: "What a leader retains outgrows its disk",
    source: "analysis",
    file: "raft/snapshots/Retention.ts",
    find: " || !fits(state, retained)",
    replace: "",
    test: { file: "raft/CatchUp.test.ts", name: "leaves them only while the disk has room" }
  },
  {
    id: "CU08",
    title: "A leader goes on with an older snapshot that it cannot read",
    source: "analysis",
    file: "raft/snapshots/SnapshotSending.ts",
    find: "progress.stream.snapshot !== next.snapshots.latest",
    replace: "false",
    test: {
      file: "raft/CatchUp.test.ts",
      name: "is sent if the older one cannot be read, or if it is a repair"
    }
  },
  {
    id: "CU11",
    title: "A busy leader reads one extent of its log in each turn",
    source: "analysis",
    file: "node/log/LogIndex.ts",
    find: "bytes <= wantedBytes",
    replace: "bytes === 0",
    test: { file: "node/CatchUp.slow.test.ts", name: "catches up by the log from the disk" }
  },
  {
    id: "CU12",
    title: "A buffer of a snapshot is filled while it is being written",
    source: "analysis",
    file: "node/log/WriteBehind.ts",
    find: "buffer = spare",
    replace: "buffer = full"
  },
  {
    id: "CU13",
    title: "Heartbeats that a majority needs wait for an election timeout behind a window",
    source: "analysis",
    file: "raft/replication/Window.ts",
    find: " && hasPromptMajority(state)",
    replace: "",
    test: {
      file: "raft/CatchUp.test.ts",
      name: "is three times as large for one that is behind, while a majority answers without it"
    }
  }
]
