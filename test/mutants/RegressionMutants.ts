/** Edits that undo a fix of this project. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "G10",
    title: "Requests have no timeout while the disk hangs in the search for a verdict",
    source: "raftcache c27bf439",
    application: "clients",
    file: "node/requests/Deadlines.ts",
    find: `#probe({ confirmedReads, now }: State, core: CorePort): void {
    const proof = confirmedReads.findLast(({ index }) => index <= this.#applying.searched)?.ref`,
    replace: `#probe({ commit, confirmedReads, now, stable }: State, core: CorePort): void {
    const proof = confirmedReads.findLast(({ index }) => index <= Math.min(commit, stable))?.ref`,
    test: {
      file: "node/requests/Deadlines.test.ts",
      name: "timeouts stay suspended only while the search for a verdict keeps up"
    }
  },
  {
    id: "G11",
    title: "A removed node with an older version is taken for stopped after a lost message",
    source: "raftcache 7093f6dd",
    file: "node/FeatureLevels.ts",
    find: "...Object.keys(state.parting)",
    replace: "...Object.keys(state.parting).filter((id) => this.#peers.has(id))",
    test: {
      file: "node/FeatureLevels.test.ts",
      name: "is not raised while a removed node with an older version still receives the log"
    }
  },
  {
    id: "G12",
    title: "An edit reuses the local copy of a string that has expired",
    source: "raftcache c4e1350b",
    application: "types",
    file: "kv/store/EditedStrings.ts",
    find: " && copy.value === held",
    replace: "",
    test: {
      file: "kv/store/EditedStrings.test.ts",
      name: "that has expired stays gone while it waits for removal, at level 1: setbit map 7 1"
    }
  },
  {
    id: "G19",
    title: "The assertions look for a truncation only in the first action of a step",
    source: "raftcache 82c4abb7",
    file: "raft/Assertions.ts",
    find: "actions.find(",
    replace: "actions.slice(0, 1).find(",
    test: {
      file: "raft/Assertions.test.ts",
      name: "if it replaces a committed entry after a compaction, but not another one"
    }
  },
  {
    id: "G20",
    title: "A flush that an installed snapshot covers postpones the next snapshot",
    source: "raftcache 82c4abb7",
    application: "types",
    file: "node/Replica.ts",
    find: "      if (result._tag === \"Applied\") machine.takeDrop?.()\n",
    replace: "",
    test: {
      file: "node/LogGrowth.medium.test.ts",
      name: "if it has applied the flush just before a script that it abandons"
    }
  },
  {
    id: "G21",
    title: "A client that connects after the last one has left shortens the leaderless timeout",
    source: "raftcache 1b1a4129",
    application: "redis",
    file: "redis/server/Serving.ts",
    find: "Effect.delay(server.connections.size > 0 ? look : rest, CHECK_MILLIS)",
    replace: "server.connections.size > 0 ? Effect.delay(look, CHECK_MILLIS) : rest",
    test: {
      file: "redis/server/Leaderless.test.ts",
      name: "counts the time once, although its only clients come and go"
    }
  }
]
