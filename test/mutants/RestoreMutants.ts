/**
 * Bugs in how nodes recognise a peer that runs on an old copy of its data folder.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "B01",
    title: "A copy of a folder is recognised only if it has fewer starts",
    source: "analysis",
    file: "wire/Lineage.ts",
    find: `  if (own !== processAt(to, start)) return "Forked"`,
    replace: `  if (self.start < to.start) return "Forked"`
  },
  {
    id: "B02",
    title: "A node remembers only the first process of a peer",
    source: "analysis",
    file: "node/log/KnownPeers.ts",
    find: "changed: { ...known, lineage, wentBack",
    replace: "changed: { ...known, lineage: known.lineage ?? lineage, wentBack",
    test: {
      file: "node/log/KnownPeers.test.ts",
      name: "is refused if it runs on an old copy with fewer starts"
    }
  },
  {
    id: "B03",
    title: "A node forgets at its restart which later processes it has met",
    source: "analysis",
    file: "node/log/KnownPeers.ts",
    find: `    return Effect.catch(this.#save(next), ({ message }) => {`,
    replace: `    return Effect.catch(Effect.fail({ message: "" }), ({ message }) => {`,
    test: {
      file: "node/log/KnownPeers.test.ts",
      name: "is refused if it runs on an old copy with as many starts"
    }
  },
  {
    id: "B04",
    title: "A folder remembers only its last process",
    source: "analysis",
    file: "node/log/DataFolder.ts",
    find: `Lineage.append(self.processes ?? [], process)`,
    replace: `[process]`
  },
  {
    id: "B05",
    title: "A leader ignores that a follower rejects entries that it has acknowledged",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: `  if (LostEntries.areProven(next, from, progress, rejection)) {`,
    replace: `  if (LostEntries.areProven(next, from, progress, rejection) && index < 0) {`,
    test: {
      file: "raft/replication/LostEntries.test.ts",
      name: "reports a follower that rejects an entry after it has acknowledged it"
    }
  },
  {
    id: "B06",
    title: "A leader takes a late rejection for a loss of entries",
    source: "analysis",
    file: "raft/replication/LostEntries.ts",
    find: `round >= mark.round && `,
    replace: ``
  },
  {
    id: "B07",
    title: "A follower that the leader has refused is admitted when it connects again",
    source: "analysis",
    file: "node/log/KnownPeers.ts",
    find: `{ ...known, lineage: undefined, wentBack: true }`,
    replace: `{ ...known, wentBack: true }`,
    test: {
      file: "node/log/KnownPeers.test.ts",
      name: "is refused, like all later ones, once it has lacked entries that it acknowledged"
    }
  },
  {
    id: "B08",
    title: "A process connects before its folder has recorded it",
    source: "analysis",
    file: "node/log/WriteAheadLog.ts",
    find: `        lineage: { start, processes },`,
    replace: `        lineage: { start: start + 1, processes: [...processes, incarnation] },`
  }
]
