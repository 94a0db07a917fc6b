/** Bugs in unloading entries of the log, and in reading them back (ADR 42). */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "D28",
    title: "Entries are unloaded before they are durable",
    source: "analysis",
    file: "raft/LogTail.ts",
    find: "Math.min(stable, commit) : stable",
    replace: "commit : log.last"
  },
  {
    id: "D29",
    title: "A follower never unloads entries that it has not applied",
    source: "analysis",
    file: "raft/LogTail.ts",
    find: "Math.min(stable, commit) : stable",
    replace: "Math.min(stable, commit) : next.applied"
  },
  {
    id: "D31",
    title: "A reader whose read has failed waits for ever",
    source: "analysis",
    file: "raft/LogTail.ts",
    find: "  hold(next, reader, [])\n",
    replace: ""
  },
  {
    id: "D32",
    title: "A compaction forgets the reads that are under way",
    source: "analysis",
    file: "raft/LogTail.ts",
    find: "Object.fromEntries(reading)",
    replace: "{}"
  },
  {
    id: "D34",
    title: "Unloaded entries of two terms count as one term",
    source: "analysis",
    file: "raft/Outline.ts",
    find: "open?.term === term &&",
    replace: "open !== undefined &&"
  },
  {
    id: "D35",
    title: "A restart ignores the configurations among the unloaded entries",
    source: "analysis",
    file: "raft/State.ts",
    find: "[...Outline.memberships(log.outline), ...recovered.entries]",
    replace: "recovered.entries"
  },
  {
    id: "D36",
    title: "Entries are read back without their checksum",
    source: "analysis",
    file: "node/log/LogIndex.ts",
    find: "LogFrame.bodyOf(frame)",
    replace: "frame.subarray(LogFrame.HEADER_BYTES)"
  },
  {
    id: "D37",
    title: "A new leader skips unloaded entries when it looks for duplicates",
    source: "analysis",
    file: "node/Applier.ts",
    find: "      if (entry === undefined) {\n",
    replace: "      if (entry === undefined) {\n        continue\n"
  },
  {
    id: "D38",
    title: "The search for a verdict skips unloaded entries",
    source: "analysis",
    application: "types",
    file: "node/Verdicts.ts",
    find: "if (entry === undefined) return this.#searched + 1",
    replace: "if (entry === undefined) return ++this.#searched"
  },
  {
    id: "D30",
    title: "An entry that was read back is used although it has been replaced",
    source: "analysis",
    file: "raft/LogTail.ts",
    find: "entry?.term === log.termAt(index) ? entry : undefined",
    replace: "entry",
    test: { file: "raft/LogTail.test.ts", name: "discards what a truncation has overtaken" }
  },
  {
    id: "D33",
    title: "An unreadable entry causes no snapshot",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "=> snapshots.unreadable > log.base.index",
    replace: "=> false",
    test: { file: "raft/LogTail.test.ts", name: "sends it a new snapshot if they cannot be read" }
  }
]
