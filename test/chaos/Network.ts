/**
 * The network between the nodes, and its faults. Nodes are numbered from 1.
 */
import type { Address } from "../process/Cluster.ts"
import type { Options } from "../process/Program.ts"

export interface Network {
  /** The properties of a slow link. */
  readonly slowness: string
  /** What starts a process in the node's network. */
  readonly options: (node: number) => Options
  /** The node's address for clients. */
  readonly listens: (node: number) => Address
  /** The node's address for other nodes. */
  readonly meets: (node: number) => Address
  /** Drops everything that `from` sends to `to`, until the link is repaired. */
  readonly cut: (from: number, to: number) => void
  readonly mend: (from: number, to: number) => void
  /** Slows down everything that the node sends. */
  readonly slow: (node: number) => void
  readonly quicken: (node: number) => void
  readonly close: () => void
}
