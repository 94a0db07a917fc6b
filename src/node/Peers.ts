/**
 * Keeps the network's list of peers in line with the configuration in the log. The peers are all
 * members of the latest configuration and, for a while, removed members, so that they learn of
 * their removal. Committed configurations are also reported to log/KnownPeers.ts, which decides
 * whether the id of a removed node may be used again.
 */
import type { Configuration } from "../raft/Configuration.ts"
import * as Configurations from "../raft/Configuration.ts"
import type { Index } from "../raft/EntryId.ts"
import type { NodeId } from "../raft/Event.ts"
import { BULK_BYTES } from "../raft/Limits.ts"
import type { State } from "../raft/State.ts"
import type { Addresses, Network } from "../service/Network.ts"

export class Peers {
  readonly #network: Pick<Network["Service"], "disconnect" | "setPeers">
  readonly #membersCommitted: (index: Index, members: ReadonlyArray<NodeId>) => void
  #configuration: Configuration | undefined
  #parting: State["parting"] | undefined
  #lastCommitted: Configuration | undefined
  /** Committed configurations that wait for the disk. None is skipped, as it may free an id. */
  readonly #unreported: Array<Configuration> = []

  /** `membersCommitted` is called with each committed configuration (log/KnownPeers.ts). */
  constructor(
    network: Pick<Network["Service"], "disconnect" | "setPeers">,
    membersCommitted: (index: Index, members: ReadonlyArray<NodeId>) => void
  ) {
    this.#network = network
    this.#membersCommitted = membersCommitted
  }

  /**
   * Updates the network's list of peers, and reports a newly committed configuration. Called once
   * for each batch of inputs (Loop.ts), after all steps that can change the configuration.
   */
  turn(state: State): void {
    const { commit, configuration, parting, stable } = state
    if (configuration !== this.#configuration || parting !== this.#parting) {
      this.#configuration = configuration
      this.#parting = parting
      this.#network.setPeers(addressesOf(state), Configurations.featureLevel(configuration))
    }
    if (configuration.index <= commit && configuration !== this.#lastCommitted) {
      this.#lastCommitted = configuration
      this.#unreported.push(configuration)
    }
    // After a crash, a log without the removal must not meet a new node under the removed id.
    while ((this.#unreported[0]?.index ?? Infinity) <= stable) {
      const durable = this.#unreported.shift()!
      this.#membersCommitted(durable.index, Configurations.members(durable))
    }
  }

  /**
   * Drops the data that this node has queued for a leadership that it has given up on, as the
   * leader or as a follower. The receivers would take that data for a sign of life, and delay the
   * election (raft/replication/Congestion.ts). If the term has changed, an election has begun
   * already, and closing a connection could lose its votes.
   */
  roleChanged(before: State, after: State, hasBulkyWrites: boolean): void {
    const { leader, progress, role, term } = before
    if (leader === undefined || after.term !== term) return
    if (role === "Follower" && hasBulkyWrites) this.#network.disconnect(leader)
    for (const [peer, { inflightBytes, stream }] of Object.entries(progress)) {
      const chunkBytes = stream === undefined ? 0 : stream.snapshot.sizeBytes - stream.acknowledged
      if (inflightBytes + chunkBytes > BULK_BYTES) this.#network.disconnect(peer)
    }
  }
}

/** Returns the address of each peer, from the newest configuration that contains the peer. */
const addressesOf = ({ configuration, earlierConfigurations, parting }: State): Addresses => {
  const known: Addresses = Object.assign(
    {},
    ...[...earlierConfigurations, configuration].map(({ addresses }) => addresses)
  )
  const peers = [...Configurations.members(configuration), ...Object.keys(parting)]
  return Object.fromEntries(peers.map((peer) => [peer, known[peer] ?? ""]))
}
