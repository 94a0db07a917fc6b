/** More slips (SlipMutants.ts): in durability and snapshots. */
import type { Mutant } from "./Mutant.ts"

const durability: ReadonlyArray<Mutant> = [
  {
    id: "Y27",
    title: "The term and the vote in a segment's header are ignored when earlier segments are gone",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: "    log.hardState = hardState\n    log.beginning = beginning\n",
    replace: "    log.beginning = beginning\n"
  },
  {
    id: "Y28",
    title: "Corruption of the last write is taken for a torn write and truncated",
    source: "analysis",
    file: "wire/LogFrame.ts",
    find: "zeroSectors(segment, start, end, 0) > storedZeroSectors",
    replace: "zeroSectors(segment, start, end, 0) >= storedZeroSectors"
  },
  {
    id: "Y30",
    title: "A torn write is truncated only if it is the whole segment",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: "if (torn !== undefined) yield* removeTorn(torn)",
    replace: "if (torn?.wholeBytes === 0) yield* removeTorn(torn)"
  }
]

const snapshots: ReadonlyArray<Mutant> = [
  {
    id: "Y31",
    title: "Entries are applied while the snapshot before them is being loaded",
    source: "analysis",
    file: "raft/Durability.ts",
    find: "next.applying > next.applied || next.applying >= upTo",
    replace: "next.applying >= upTo"
  },
  {
    id: "Y32",
    title: "A node's own snapshot replaces a newer one that a leader has sent",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "snapshot.id.index >= latest.id.index",
    replace: "snapshot.id.index !== latest.id.index",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "keeps it when an older snapshot of its own becomes durable"
    }
  },
  {
    id: "Y34",
    title: "A newer snapshot does not replace one in transfer, whose file is then removed",
    source: "analysis",
    file: "raft/snapshots/SnapshotSending.ts",
    find: "sent === latest",
    replace: "sent === latest || progress.stream.next > 0",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "starts over with a newer snapshot once that is durable"
    }
  },
  {
    id: "Y35",
    title: "A received snapshot is reported complete before its file is durable",
    source: "analysis",
    file: "node/SnapshotWorker.ts",
    find: "      yield* snapshots.finish(snapshot)\n      yield* recordTime\n" +
      "      offer({ _tag: \"SnapshotReceived\", snapshot })\n",
    replace: "      offer({ _tag: \"SnapshotReceived\", snapshot })\n" +
      "      yield* snapshots.finish(snapshot)\n      yield* recordTime\n"
  },
  {
    id: "Y36",
    title: "Each heartbeat counts as progress of a snapshot, so a lost chunk is never resent",
    source: "analysis",
    file: "raft/snapshots/SnapshotSending.ts",
    find: "isStuck ? probe(stream, offset, next.now) : stream)",
    replace: "isStuck ? probe(stream, offset, next.now) : { ...stream, movedAt: next.now })"
  }
]

export const mutants: ReadonlyArray<Mutant> = [...durability, ...snapshots]
