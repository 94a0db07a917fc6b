/**
 * Wrong majorities: in each place that asks for one, learners count, or one half of a joint
 * configuration is forgotten. "Learners count for commits" is in MembershipMutants.ts.
 */
import type { Mutant } from "./Mutant.ts"

interface Place {
  readonly when: string
  readonly file: string
  readonly find: string
  /** The text with another configuration in the place of the right one. */
  readonly given: (configuration: string) => string
}

const confirming = (when: string, file: string, call: string): Place => ({
  when,
  file,
  find: `const upTo = ${call}(next)`,
  given: (configuration) => `const upTo = ${call}({ ...next, configuration: ${configuration} })`
})

const LEASE = confirming("confirms its lease", "raft/reads/HeartbeatRounds.ts", "confirmed")
const READS = confirming("confirms reads", "raft/reads/ReadIndex.ts", "HeartbeatRounds.confirmed")

const COMMITS: Place = {
  when: "commits",
  file: "raft/replication/Replication.ts",
  find: "Quorum.reached(\n    next.configuration,",
  given: (configuration) => `Quorum.reached(\n    ${configuration},`
}

const VOTES: Place = {
  when: "counts votes",
  file: "raft/election/Election.ts",
  find: "Quorum.voteResult(next.configuration,",
  given: (configuration) => `Quorum.voteResult(${configuration},`
}

/** A mistake, and the fields that it gives the configuration `is`. */
type Mistake = readonly [what: string, fields: string]

const LEARNERS: Mistake = ["counts learners", "voters: [...is.voters, ...is.learners]"]
const OLD: Mistake = ["forgets the old voters", "outgoing: []"]
const NEW: Mistake = ["forgets the new voters", "voters: is.outgoing.length > 0 ? [] : is.voters"]

const own = (id: string, { file, find, given, when }: Place, [what, fields]: Mistake): Mutant => ({
  id,
  title: `A node ${what} when it ${when}`,
  source: "analysis",
  file,
  find,
  replace: given(`((is) => ({ ...is, ${fields} }))(next.configuration)`)
})

export const mutants: ReadonlyArray<Mutant> = [
  own("O01", LEASE, LEARNERS),
  own("O02", LEASE, OLD),
  own("O03", LEASE, NEW),
  own("O04", READS, LEARNERS),
  own("O05", READS, OLD),
  own("O06", READS, NEW),
  own("O07", COMMITS, OLD),
  own("O08", COMMITS, NEW),
  own("O09", VOTES, OLD),
  own("O10", VOTES, NEW)
]
