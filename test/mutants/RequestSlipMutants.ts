/**
 * More slips (SlipMutants.ts): in reads, writes, leadership transfers and membership changes.
 */
import type { Mutant } from "./Mutant.ts"

const reads: ReadonlyArray<Mutant> = [
  {
    id: "Y41",
    title: "All reads that a client sends after a write are executed before the write",
    source: "analysis",
    file: "node/requests/Pipeline.ts",
    find: "    const end = this.#removed + this.#all.length\n    return (isNow) => {\n",
    replace: "    return (isNow) => {\n      const end = this.#removed + this.#all.length\n"
  }
]

const sessions: ReadonlyArray<Mutant> = [
  {
    id: "Y42",
    title: "A restarted node's session starts at the last sequence number of the previous one",
    source: "analysis",
    file: "base/Session.ts",
    find: "    row.epoch = epoch\n    row.last = 0\n",
    replace: "    row.epoch = epoch\n"
  },
  {
    id: "Y43",
    title: "The last write of a session is applied again when it is resent",
    source: "analysis",
    file: "base/Session.ts",
    find: "if (sequence <= row.last) return \"Duplicate\"",
    replace: "if (sequence < row.last) return \"Duplicate\""
  },
  {
    id: "Y44",
    title: "A leader that is elected again uses the session table of its earlier term",
    source: "analysis",
    file: "node/requests/OwnProposals.ts",
    find: "if (term === this.#term) return true",
    replace: "if (this.#term > 0) return true"
  },
  {
    id: "Y47",
    title: "A write that the leader refused is recorded in its session as if it were in the log",
    source: "analysis",
    file: "base/Session.ts",
    find: "Math.min(row.last, sequence - 1)",
    replace: "Math.min(row.last, sequence)"
  }
]

const membership: ReadonlyArray<Mutant> = [
  {
    id: "Y49",
    title: "A transfer target gets votes even if its log is not up to date",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "mayVote && isUpToDate(next, last)",
    replace: "mayVote && (transfer || isUpToDate(next, last))"
  },
  {
    id: "Y50",
    title: "The new voters decide alone before the old voters have agreed to the change",
    source: "analysis",
    file: "raft/membership/MembershipChange.ts",
    find: "if (configuration.index > commit || commit < termStart) return",
    replace: "if (commit < termStart) return"
  }
]

export const mutants: ReadonlyArray<Mutant> = [
  ...reads,
  ...sessions,
  ...membership
]
