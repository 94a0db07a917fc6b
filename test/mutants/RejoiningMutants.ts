/**
 * Bugs in what a node does after a power cut if logs are synced once a second.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "P01",
    title: "A node that has lost its power grants its full vote at once",
    source: "models, rule 1",
    file: "raft/State.ts",
    find: `    rejoining: recovered.mayLackEntries === true ? { goal: undefined } : undefined,`,
    replace: `    rejoining: undefined,`
  },
  {
    id: "P02",
    title: "It has its full vote as soon as it hears from a leader",
    source: "models, rule 2",
    file: "raft/election/Rejoining.ts",
    find: `{ goal: EntryId.make(term, last) }`,
    replace: `{ goal: EntryId.make(term, Math.min(last, 1)) }`
  },
  {
    id: "P03",
    title: "Conditional votes count towards a majority",
    source: "analysis",
    file: "raft/election/Quorum.ts",
    find: `granted >= needed || granted + conditional === voters.length`,
    replace: `granted + conditional >= needed`,
    test: {
      file: "raft/election/Quorum.test.ts",
      name: "is Pending among [\"n1\",\"n2\",\"n3\"] after {\"n1\":true,\"n2\":\"Conditional\"}"
    }
  },
  {
    id: "P05",
    title: "A new term and vote are synced within a second, too",
    source: "analysis",
    file: "raft/Durability.ts",
    find:
      `  configuration.sync === "everysec" && !hardStateChanged && truncatedFrom === undefined &&`,
    replace: `  configuration.sync === "everysec" && truncatedFrom === undefined &&`
  },
  {
    id: "P06",
    title: "A node forgets at its next start that it may lack entries",
    source: "analysis",
    file: "node/log/WriteAheadLog.ts",
    find: `  if (folder.mayLackEntries === true) return true
`,
    replace: ""
  },
  {
    id: "P07",
    title: "A node does not notice that its machine was restarted",
    source: "analysis",
    file: "node/log/DataFolder.ts",
    find: `!isClosed && (current === undefined || current !== bootId)`,
    replace: `!isClosed && current === undefined`
  },
  {
    id: "P08",
    title: "A frame after one that is not synced yet is taken for a proof that both were",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: `{ isLater, isBehind: !this.#isSynced() }`,
    replace: `{ isLater, isBehind: false }`,
    test: {
      file: "node/log/SyncedLater.test.ts",
      name: "opens after any power cut, with the first entries and all that were synced"
    }
  },
  {
    id: "P09",
    title: "The next segment is begun before the last one is synced",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: `    const synced = Effect.andThen(Fiber.interrupt(this.#syncing), this.#syncNow())`,
    replace: `    const synced = Fiber.interrupt(this.#syncing)`
  },
  {
    id: "P10",
    title: "The unsynced end of the log grows without a bound",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "this.#pace.mayLeaveUnsynced(unsyncedBytes)",
    replace: "true",
    test: {
      file: "node/SlowDisks.medium.test.ts",
      name: "under everysec, while clients write as fast as they can"
    }
  },
  {
    id: "P11",
    title: "Writes wait for a deferred sync that stalls on a fast disk",
    source: "analysis",
    file: "node/log/SyncPace.ts",
    find: "!this.isSyncing || ",
    replace: "true || ",
    test: { file: "node/SlowDisks.medium.test.ts", name: "writes go on under everysec" }
  }
]
