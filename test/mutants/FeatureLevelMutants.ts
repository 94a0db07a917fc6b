/**
 * Bugs in feature levels, which make replicas of different versions diverge.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "G02",
    title: "A snapshot does not change the feature level",
    source: "analysis",
    file: "node/Applier.ts",
    find: `        this.#applied = index
        this.#follow(configuration)
`,
    replace: `        this.#applied = index
`
  },
  {
    id: "G03",
    title: "An entry is applied at the newest feature level, not at the one in force at its index",
    source: "analysis",
    file: "node/Applier.ts",
    find: "command, index, this.#featureLevel, isOwn",
    replace: "command, index, 11, isOwn",
    test: {
      file: "node/Applier.test.ts",
      name: "an entry is applied at the feature level that was in force at its index"
    }
  }
]
