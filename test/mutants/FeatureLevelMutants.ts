/**
 * Bugs in feature levels, which make replicas of different versions diverge.
 */
import type { Mutant } from "./Mutant.js"

const ofLoop = (name: string) => ({ file: "node/Loop.test.ts", name })

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "G01",
    title: "The leader raises the feature level although not every member supports it",
    source: "analysis",
    file: "node/FeatureLevels.ts",
    find: "this.#highestOf(id, state) ?? FeatureLevel.BASELINE",
    replace: "this.#highestOf(id, state) === undefined ? FeatureLevel.BASELINE : this.highest",
    test: {
      file: "node/FeatureLevels.test.ts",
      name: "is not raised while a member is disconnected, which may return with an older version"
    }
  },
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
  },
  {
    id: "G04",
    title: "A node serves as soon as the baseline is in its log, where it can still be removed",
    source: "analysis",
    file: "node/FeatureLevels.ts",
    find: "const committed = configuration.index <= commit",
    replace: "const committed = configuration.index >= 0",
    test: ofLoop("a follower forwards no write at a level that the next leader can still remove")
  },
  {
    id: "G05",
    title: "A leader proposes commands below the baseline",
    source: "analysis",
    file: "node/LeaderBatch.ts",
    find: "    if (!hasBaseline(this.#state())) return\n",
    replace: "",
    test: ofLoop("a leader proposes no write, but the verdict of a script in its old log")
  },
  {
    id: "G06",
    title: "A follower that is catching up blames its leader for the low level",
    source: "analysis",
    file: "node/FeatureLevels.ts",
    find: " && Log.termAt(log, commit) === term",
    replace: "",
    test: ofLoop("a follower blames its leader only when it has caught up")
  }
]
