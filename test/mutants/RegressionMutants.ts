/** Edits that undo a fix of this project. */
import type { Mutant } from "./Mutant.js"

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
    find: "...Object.keys(state.parting)]",
    replace: "...Object.keys(state.parting).filter((id) => this.#peers.has(id))]",
    test: {
      file: "node/FeatureLevels.test.ts",
      name: "is not raised while a removed node with an older version still receives the log"
    }
  }
]
