/** Bugs of a node whose event loop is often late. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "PA01",
    title: "A leader sends no heartbeat between short pauses",
    source: "analysis",
    file: "raft/Raft.ts",
    find: "event.heldUp && event.count > 0 && next.role === \"Leader\"",
    replace: "false",
    test: {
      file: "node/Throttling.medium.test.ts",
      name: "repeated short pauses of the leader cause no election"
    }
  },
  {
    id: "PA09",
    title: "A woken fiber continues inside the code that wakes it",
    source: "analysis",
    file: "service/Tasks.ts",
    find: "else if (operations === 1 && running !== this) return true",
    replace: ""
  }
]
