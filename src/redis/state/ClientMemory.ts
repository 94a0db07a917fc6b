/**
 * Bounds what all connections of a server hold together (docs/adr/0041-shares-of-memory.md).
 *
 * Each connection reports an estimate. It may be far too high, because many replies can share one
 * value. So the estimates choose which connections to close, and a measurement of the process
 * decides whether any must be.
 *
 * What a long reply holds has no estimate: a frozen view, or the names that KEYS has found. Its
 * connection is closed if frozen views or the process grow too much meanwhile.
 */
import type { Store } from "../../kv/store/Store.ts"

/** From this fullness of the process on, connections may not exceed their share. */
export const CROWDED = 0.6

/** From this fullness on, long replies may be cut off, and new connections refused. */
export const SHORT = 0.75

/** A long reply may take half of what was free when it began, and at least this much fullness. */
const LEAST_GROWTH = 0.03

/** Frozen views of this fraction of the keys may be a snapshot's, and not those of clients. */
const SNAPSHOT_FRACTION = 1 / 8

/** Connections are closed until this fraction of their share is in use, so sorting is rare. */
const RELIEVED = 7 / 8

/**
 * Bytes that the connections may take between two measurements of the process, once they exceed
 * their share.
 */
const MEASURE_BYTES = 256 * 1024

/** What the unanswered requests of a connection may hold: usually, and beyond half of the share. */
const REQUESTS_BYTES = 16 * 1024 * 1024
const FEW_REQUESTS_BYTES = 16 * 1024

/** What a new connection is expected to take, with TLS and some requests. */
export const CONNECTION_BYTES = 64 * 1024

/** The fraction that is in use of the heap or of the machine's memory, whichever is greater. */
export type Fullness = () => number

type Metrics = Pick<Store, "frozenBytes" | "shares" | "usedBytes">

/** One connection. Only `ClientMemory` changes its fields. */
export class Holder {
  bytes = 0
  isLong = false
  isClosed = false
  /** Must stop the connection from growing. It may be called at any point of its own turn. */
  readonly close: (why: string) => void

  constructor(close: Holder["close"]) {
    this.close = close
  }
}

export class ClientMemory {
  readonly #store: Metrics
  readonly #fullness: Fullness
  readonly #holders = new Set<Holder>()
  /**
   * The holders that are in a long reply, each with the fullness at which its reply is ended. The
   * next `check` sets that fullness.
   */
  readonly #ceilings = new Map<Holder, number | undefined>()
  #bytes = 0
  #unmeasuredBytes = 0

  constructor(store: Metrics, fullness: Fullness = () => 0) {
    this.#store = store
    this.#fullness = fullness
  }

  get bytes(): number {
    return this.#bytes
  }

  /** From this size of its unanswered requests on, a connection starts no further one. */
  get requestsLimitBytes(): number {
    return this.#bytes > this.#store.shares.clientsBytes / 2 ? FEW_REQUESTS_BYTES : REQUESTS_BYTES
  }

  admitsConnection(): boolean {
    return this.#holders.size * CONNECTION_BYTES < this.#store.shares.clientsBytes ||
      this.#fullness() < SHORT
  }

  add(close: Holder["close"]): Holder {
    const holder = new Holder(close)
    this.#holders.add(holder)
    return holder
  }

  remove(holder: Holder): void {
    this.report(holder, 0, false)
    holder.isClosed = true
    this.#holders.delete(holder)
  }

  /** May close any connection, also the one that reports. */
  report(holder: Holder, bytes: number, isLong: boolean): void {
    if (holder.isClosed) return
    if (isLong !== holder.isLong) {
      holder.isLong = isLong
      if (isLong) this.#ceilings.set(holder, undefined)
      else this.#ceilings.delete(holder)
    }
    const grownBytes = bytes - holder.bytes
    holder.bytes = bytes
    this.#bytes += grownBytes
    if (grownBytes <= 0 || this.#bytes <= this.#store.shares.clientsBytes) return
    this.#unmeasuredBytes += grownBytes
    if (this.#unmeasuredBytes >= MEASURE_BYTES) this.#closeLargest()
  }

  /** Call it several times a second: the process also grows while no connection does. */
  check(): void {
    this.#closeLargest()
    if (this.#ceilings.size === 0) return
    const fullness = this.#fullness()
    const { frozenBytes, shares, usedBytes } = this.#store
    if (fullness >= CROWDED && frozenBytes > shares.clientsBytes + SNAPSHOT_FRACTION * usedBytes) {
      const [oldest] = this.#ceilings.keys()
      this.#close(
        oldest!,
        `it had the oldest unfinished large reply, and such replies kept ${frozenBytes} bytes ` +
          "of old data in memory"
      )
    }
    const newCeiling = Math.max(SHORT, fullness + Math.max((1 - fullness) / 2, LEAST_GROWTH))
    for (const [holder, ceiling] of this.#ceilings) {
      if (ceiling === undefined) this.#ceilings.set(holder, newCeiling)
      else if (fullness > ceiling) {
        this.#close(
          holder,
          "the memory usage of the node grew while this client received a large reply"
        )
      }
    }
  }

  #closeLargest(): void {
    const { clientsBytes } = this.#store.shares
    this.#unmeasuredBytes = 0
    if (this.#bytes <= clientsBytes || this.#fullness() < CROWDED) return
    for (const holder of [...this.#holders].sort((one, other) => other.bytes - one.bytes)) {
      if (this.#bytes <= RELIEVED * clientsBytes) return
      this.#close(
        holder,
        `its buffers held ${holder.bytes} bytes, and the limit for all ` +
          `clients together is ${clientsBytes}`
      )
    }
  }

  #close(holder: Holder, why: string): void {
    this.remove(holder)
    holder.close(why)
  }
}
