/**
 * How the memory of a store is divided. The layout affects neither the replicated state nor any
 * reply, so nodes may have different layouts. Tests and the simulator use small pages and tables,
 * which fill up quickly.
 */
import type { Shape } from "../values/Tree.ts"
import { standardShape } from "../values/Tree.ts"

export interface Layout {
  /**
   * Limit on the total size of all pages. Above it, keys are evicted or writes are refused
   * (store/Eviction.ts). That goes through the Raft log, and more pages may be added meanwhile. To
   * leave room for these pages, the limit is below what a `Ref` can address (Pages.ts).
   */
  readonly capacityBytes: number
  /**
   * Size of a page, which holds records of about the same length. A power of two, at most
   * `Pages.PAGE_LIMIT_BYTES`.
   */
  readonly pageBytes: number
  /** Number of tables in the index (Index.ts). A power of two. */
  readonly tables: number
  /** Number of expiration times in one piece of the expiry queue (ExpiryQueue.ts). */
  readonly pieceMoments: number
  /**
   * Maximum size of a value that is stored in its key's record. Longer values are stored separately
   * (LargeValues.ts).
   */
  readonly packedBytes: number
  /** The sizes of the nodes in lists, sets, sorted sets and streams (values/Tree.ts). */
  readonly trees: Shape
  /**
   * Maximum fraction of the allocated memory that may be unused. If more is unused, records are
   * moved together, so that pages can be freed.
   */
  readonly spare: number
  /** Whether to detect writes to freed memory. The check runs when that memory is reused. */
  readonly isChecked: boolean
}

export const standard: Layout = {
  capacityBytes: 24 * 1024 ** 3,
  pageBytes: 256 * 1024,
  tables: 4_096,
  pieceMoments: 16_384,
  packedBytes: 16 * 1024,
  trees: standardShape,
  spare: 1 / 10,
  isChecked: false
}

/** The layout for tests: a few keys reach its limits. */
export const small: Layout = {
  capacityBytes: standard.capacityBytes,
  pageBytes: 256,
  tables: 4,
  pieceMoments: 8,
  packedBytes: 16,
  trees: { leafBytes: 96, children: 4 },
  spare: 0,
  isChecked: true
}
