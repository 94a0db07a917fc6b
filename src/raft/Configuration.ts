/**
 * The members of the cluster and their roles (thesis 4). Voters change only by joint consensus
 * (thesis 4.3): during the transition, every decision needs a majority of the old voters and a
 * majority of the new ones. A new node is first added as a learner (thesis 4.2.1): it receives the
 * log, but does not count towards any majority until it has caught up.
 *
 * A node uses the latest configuration in its log as soon as that entry is appended, whether or not
 * it is committed.
 *
 * The configuration also contains the settings that all members share: the feature level
 * (FeatureLevel.ts), and how often logs are synced (`SyncMode`).
 */
import type { Index } from "./EntryId.ts"
import type { NodeId } from "./Event.ts"
import * as FeatureLevel from "./FeatureLevel.ts"

/**
 * The members of the cluster and the settings that they share. A configuration applies from its log
 * entry until the next configuration entry.
 */
export interface Configuration {
  /**
   * Index of the log entry that holds this configuration; 0 for the initial one. Identifies this
   * version of the membership.
   */
  readonly index: Index
  /** The nodes whose votes count. In a joint configuration: the new voters. */
  readonly voters: ReadonlyArray<NodeId>
  /**
   * In a joint configuration: the old voters, whose majority is needed as well. Otherwise empty.
   */
  readonly outgoing: ReadonlyArray<NodeId>
  /** Nodes that receive the log but have no vote. They become voters when they have caught up. */
  readonly learners: ReadonlyArray<NodeId>
  /** Voters that will be removed in the same step in which the learners become voters. */
  readonly leaving: ReadonlyArray<NodeId>
  /** Network address of each member. The core does not interpret it. */
  readonly addresses: Readonly<Record<NodeId, string>>
  /**
   * Feature level of the entries after this configuration. Absent if it is `FeatureLevel.FIRST`.
   */
  readonly featureLevel?: number
  /**
   * The sync mode. Absent if it is `always`: the first released version has only that mode, and its
   * configurations do not have this field.
   */
  readonly sync?: "everysec"
}

/**
 * When the entries of the log are synced to disk, as in `appendfsync` of Redis.
 *
 * - `always`: before they count towards a majority.
 * - `everysec`: within a second. Entries count towards a majority as soon as they are written. So
 *   after a power cut a node may lack entries that it has acknowledged (election/Rejoining.ts).
 */
export type SyncMode = (typeof syncModes)[number]

/** All sync modes. */
export const syncModes = ["always", "everysec"] as const

/**
 * When the members sync their logs.
 *
 * ```ts
 * const isSyncedLater = Configuration.syncMode(state.configuration) === "everysec"
 * ```
 */
export const syncMode = (self: Configuration): SyncMode => self.sync ?? "always"

/**
 * The same configuration with another sync mode.
 *
 * ```ts
 * const configuration = Configuration.withSyncMode(state.configuration, "everysec")
 * ```
 */
export const withSyncMode = (self: Configuration, mode: SyncMode): Configuration => {
  const { sync: _, ...rest } = self
  return mode === "always" ? rest : { ...rest, sync: mode }
}

/**
 * Feature level of the entries after this configuration (FeatureLevel.ts). An integer, at least 1.
 *
 * ```ts
 * const level = Configuration.featureLevel(state.configuration)
 * ```
 */
export const featureLevel = (self: Configuration): number => self.featureLevel ?? FeatureLevel.FIRST

/**
 * The same configuration with another feature level.
 *
 * ```ts
 * const configuration = Configuration.withFeatureLevel(state.configuration, 2)
 * ```
 */
export const withFeatureLevel = (self: Configuration, featureLevel: number): Configuration => {
  const { featureLevel: _, ...rest } = self
  return featureLevel === FeatureLevel.FIRST ? rest : { ...rest, featureLevel }
}

/**
 * The configuration of a node that has not joined the cluster yet. Such a node waits until a leader
 * contacts it.
 */
export const none: Configuration = {
  index: 0,
  voters: [],
  outgoing: [],
  learners: [],
  leaving: [],
  addresses: {}
}

/**
 * The initial configuration of a cluster.
 *
 * ```ts
 * const configuration = Configuration.bootstrap(["n1", "n2", "n3"], { n1: "10.0.0.1:7000" })
 * ```
 */
export const bootstrap = (
  voters: ReadonlyArray<NodeId>,
  addresses: Readonly<Record<NodeId, string>> = {}
): Configuration => ({ ...none, voters, addresses })

/**
 * Whether the voters are changing, so that decisions need two majorities.
 *
 * ```ts
 * if (Configuration.isJoint(state.configuration)) console.log("the members are changing")
 * ```
 */
export const isJoint = (self: Configuration): boolean => self.outgoing.length > 0

/**
 * All voters, without duplicates. In a joint configuration, these are the old and the new ones.
 *
 * ```ts
 * const needed = Math.floor(Configuration.voters(state.configuration).length / 2) + 1
 * ```
 */
export const voters = (self: Configuration): ReadonlyArray<NodeId> => [
  ...self.voters,
  ...self.outgoing.filter((id) => !self.voters.includes(id))
]

/**
 * Whether `id` is the only voter and therefore a majority by itself.
 *
 * ```ts
 * const isSingleNode = Configuration.isAlone(state.configuration, "n1")
 * ```
 */
export const isAlone = (self: Configuration, id: NodeId): boolean =>
  self.voters.length === 1 && self.voters[0] === id && !isJoint(self)

/**
 * Whether `id` is a voter. In a joint configuration, both the old and the new voters are.
 *
 * ```ts
 * const hasVote = Configuration.isVoter(state.configuration, "n4")
 * ```
 */
export const isVoter = (self: Configuration, id: NodeId): boolean =>
  self.voters.includes(id) || self.outgoing.includes(id)

/**
 * All voters and learners, without duplicates.
 *
 * ```ts
 * const others = Configuration.members(state.configuration).filter((id) => id !== "n1")
 * ```
 */
export const members = (self: Configuration): ReadonlyArray<NodeId> => [
  ...voters(self),
  ...self.learners
]

/**
 * Whether `id` is a voter or a learner.
 *
 * ```ts
 * const isRemoved = !Configuration.isMember(state.configuration, "n4")
 * ```
 */
export const isMember = (self: Configuration, id: NodeId): boolean =>
  isVoter(self, id) || self.learners.includes(id)

/**
 * The configuration without the addresses of nodes that are not members.
 *
 * ```ts
 * const { addresses } = Configuration.withAddressesOfMembers(state.configuration)
 * ```
 */
export const withAddressesOfMembers = (self: Configuration): Configuration => ({
  ...self,
  addresses: Object.fromEntries(
    Object.entries(self.addresses).filter(([id]) => isMember(self, id))
  )
})

/**
 * Whether both configurations have the same index and the same content.
 *
 * ```ts
 * const [next] = Raft.step(state, { _tag: "Tick", count: 1 })
 * const isSame = Configuration.equals(state.configuration, next.configuration)
 * ```
 */
export const equals = (self: Configuration, that: Configuration): boolean =>
  self.index === that.index && featureLevel(self) === featureLevel(that) &&
  self.sync === that.sync &&
  hasSameMembers(self, that)

/**
 * Whether both have the same members, in the same roles and at the same addresses.
 *
 * ```ts
 * const expected = Configuration.bootstrap(["n1", "n2", "n3"])
 * const isDone = Configuration.hasSameMembers(state.configuration, expected)
 * ```
 */
export const hasSameMembers = (self: Configuration, that: Configuration): boolean =>
  sameIds(self.voters, that.voters) &&
  sameIds(self.outgoing, that.outgoing) && sameIds(self.learners, that.learners) &&
  sameIds(self.leaving, that.leaving) &&
  sameIds(Object.keys(self.addresses).sort(), Object.keys(that.addresses).sort()) &&
  Object.keys(self.addresses).every((id) => self.addresses[id] === that.addresses[id])

const sameIds = (self: ReadonlyArray<NodeId>, that: ReadonlyArray<NodeId>): boolean =>
  self.length === that.length && self.every((id, at) => id === that[at])

/**
 * A readable description, for log output and traces.
 *
 * ```ts
 * console.log(Configuration.describe(state.configuration)) // n1 n2 n3, learning: n4
 * ```
 */
export const describe = (self: Configuration): string =>
  [
    self.voters.join(" "),
    ...(isJoint(self) ? [`jointly with ${self.outgoing.join(" ")}`] : []),
    ...(self.learners.length > 0 ? [`learning: ${self.learners.join(" ")}`] : []),
    ...(self.leaving.length > 0 ? [`leaving: ${self.leaving.join(" ")}`] : [])
  ].join(", ")

/**
 * Approximate size in network messages and on disk, in bytes.
 *
 * ```ts
 * const bytes = Configuration.sizeBytes(state.configuration)
 * ```
 */
export const sizeBytes = (self: Configuration): number => {
  let bytes = self.featureLevel === undefined ? 0 : FEATURE_LEVEL_BYTES
  if (self.sync !== undefined) bytes += SYNC_BYTES
  for (const ids of [self.voters, self.outgoing, self.learners, self.leaving]) {
    for (const id of ids) bytes += LENGTH_BYTES + id.length
  }
  for (const [id, address] of Object.entries(self.addresses)) {
    bytes += 2 * LENGTH_BYTES + id.length + address.length
  }
  return bytes
}

/** Size of the length prefix of a string. */
const LENGTH_BYTES = 4

/** Encoded size of the feature level setting (wire/ConfigurationRecord.ts). */
const FEATURE_LEVEL_BYTES = 8

/** Encoded size of the `everysec` setting. */
const SYNC_BYTES = 4
