/**
 * Derives the configuration from the log (thesis 4.1). The latest configuration in the log takes
 * effect when it is appended, committed or not. If it is truncated, the previous one takes effect
 * again. Earlier configurations are kept until the log is compacted past them, because a snapshot
 * may be taken as of an entry that is older than the last change.
 */
import type { Configuration } from "../Configuration.ts"
import * as Configurations from "../Configuration.ts"
import type { Entry } from "../Entry.ts"
import type { Index } from "../EntryId.ts"
import type { Snapshot } from "../snapshots/Snapshot.ts"
import type { State } from "../State.ts"
import type { Draft, Step } from "../Step.ts"
import * as Steps from "../Step.ts"

export type Known = Pick<State, "configuration" | "earlierConfigurations">

/**
 * The configurations that a node knows when it starts. `first` is the configuration of its
 * snapshot, or the initial one if it has no snapshot.
 */
export const recovered = (first: Configuration, entries: ReadonlyArray<Entry>): Known => {
  const held: Array<Configuration> = []
  for (const entry of entries) if (entry.kind === "Configuration") held.push(entry.configuration)
  return known([
    ...held.filter(({ index }) => index < first.index),
    first,
    ...held.filter(({ index }) => index > first.index)
  ])
}

const configurationsOf = (entry: Entry): ReadonlyArray<Configuration> =>
  entry.kind === "Configuration" ? [entry.configuration] : []

/**
 * Splits configurations into the latest one, which is in force, and the earlier ones. `all` must
 * not be empty and must be sorted, oldest first.
 */
const known = (all: ReadonlyArray<Configuration>): Known => ({
  configuration: all[all.length - 1]!,
  earlierConfigurations: all.slice(0, -1)
})

const all = ({ configuration, earlierConfigurations }: Known): ReadonlyArray<Configuration> => [
  ...earlierConfigurations,
  configuration
]

/**
 * The configuration in force at the entry `index`. If the entry is older than the snapshot that the
 * node started from, that configuration may be unknown. The result is then the oldest known
 * configuration.
 */
export const asOf = (self: Known, index: Index): Configuration => {
  const known = all(self)
  return known.findLast((each) => each.index <= index) ?? known[0]!
}

/**
 * Puts the latest configuration in `entries`, if there is one, into effect. The entries were just
 * appended to the log.
 */
export const appended = (next: Draft, entries: ReadonlyArray<Entry>): void => {
  if (!entries.some(({ kind }) => kind === "Configuration")) return
  Object.assign(next, known([...all(next), ...entries.flatMap(configurationsOf)]))
}

/**
 * Puts the last configuration before index `from` into effect again, because all entries from
 * `from` on were removed.
 */
export const truncated = (next: Draft, from: Index): void => {
  if (next.configuration.index < from) return
  Object.assign(next, known(all(next).filter(({ index }) => index < from)))
}

/**
 * Puts the configuration of a snapshot into effect, because the snapshot has replaced the whole
 * log.
 */
export const installed = (next: Draft, { configuration }: Snapshot): void => {
  const isSame = Configurations.equals(configuration, next.configuration)
  Object.assign(next, known([isSame ? next.configuration : configuration]))
}

/** Forgets the configurations that applied only to entries that have been compacted. */
export const compacted = (next: Draft): void => {
  const { index } = asOf(next, next.log.base.index)
  next.earlierConfigurations = next.earlierConfigurations.filter((each) => each.index >= index)
}

/**
 * Whether this node may start an election. Every voter may. A non-voter may start one only after a
 * candidate with a less up-to-date log has asked for its vote. This node is then a voter in the
 * candidate's configuration, which is either from before this node's removal (thesis 4.2.2, figure
 * 4.6) or newer than this node's configuration. In both cases, the cluster may be unable to elect a
 * leader without this node. A non-voter does not count its own vote.
 */
export const mayStartElection = ({ config: { id }, configuration, isCalledUpon }: State): boolean =>
  isCalledUpon || Configurations.isVoter(configuration, id)

/** Reports that the configuration has changed or was committed, whatever the cause. */
export const observe = (step: Step): void => {
  const { next: { commit, configuration }, previous } = step
  const isCommitted = configuration.index <= commit
  const isKnown = configuration === previous.configuration &&
    isCommitted === configuration.index <= previous.commit
  if (isKnown) return
  Steps.observe(step, { _tag: "ConfigurationChanged", configuration, isCommitted })
}
