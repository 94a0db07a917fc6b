/**
 * The clients that write through the cluster without being members, and the outcomes of their
 * latest writes (thesis 6.3, docs/adr/0035-clients.md). A write that is sent again gets the outcome
 * that is kept here, and is not applied twice. The table is replicated. It is not made of keys, so
 * neither FLUSHALL nor the memory limit affects it: it has limits of its own.
 */
import * as Fields from "../../base/bytes/Fields.ts"
import type { Credentials, OpenClient } from "../../contract/ClientCommand.ts"
import { UNANSWERED_LIMIT } from "../../contract/ClientCommand.ts"
import { CLIENT } from "../values/SnapshotKind.ts"

export const CLIENTS_LIMIT = 10_000

/** Maximum size of all kept outcomes. Each counts as its length plus `OVERHEAD_BYTES`. */
export const KEPT_LIMIT_BYTES = 64 * 1024 * 1024

export const OVERHEAD_BYTES = 200

export interface Row {
  readonly id: number
  readonly secret: string
  readonly idleMillis: number
  /** Index of the client's latest entry. */
  lastIndex: number
  /** The highest sequence number that has been used. So have all lower ones. */
  sequence: number
  /** No outcome up to this sequence number is kept. */
  answered: number
  /** Encoded outcomes (Outcome.ts), by their sequence numbers. */
  readonly outcomes: Map<number, Uint8Array>
}

const sizeOf = (outcome: Uint8Array): number => outcome.length + OVERHEAD_BYTES

export class ClientTable {
  readonly #rows = new Map<number, Row>()
  #keptBytes = 0

  get size(): number {
    return this.#rows.size
  }

  get keptBytes(): number {
    return this.#keptBytes
  }

  /** All rows, in the order of their ids. */
  get rows(): Iterable<Row> {
    return this.#rows.values()
  }

  get(id: number): Row | undefined {
    return this.#rows.get(id)
  }

  /** The client's row; undefined if it has ended, or if the secret is wrong. */
  find({ client, secret }: Credentials): Row | undefined {
    const row = this.#rows.get(client)
    return row?.secret === secret ? row : undefined
  }

  /** Adds a row whose id is `index`. Returns false if the table is full. */
  open({ idleMillis, secret }: OpenClient, index: number): boolean {
    if (this.#rows.size >= CLIENTS_LIMIT) return false
    const begun = { lastIndex: index, sequence: 0, answered: 0, outcomes: new Map() }
    this.#rows.set(index, { id: index, secret, idleMillis, ...begun })
    return true
  }

  /** Uses the client's next sequence number, and keeps its outcome if there is room. */
  advance(row: Row, outcome: Uint8Array): void {
    row.sequence++
    this.forget(row, row.sequence - UNANSWERED_LIMIT)
    if (this.#keptBytes + sizeOf(outcome) > KEPT_LIMIT_BYTES) return
    row.outcomes.set(row.sequence, outcome)
    this.#keptBytes += sizeOf(outcome)
  }

  /** Drops the outcomes up to the sequence number `answered`. */
  forget(row: Row, answered: number): void {
    while (row.answered < Math.min(answered, row.sequence)) {
      const outcome = row.outcomes.get(++row.answered)
      if (outcome !== undefined) this.#keptBytes -= sizeOf(outcome)
      row.outcomes.delete(row.answered)
    }
  }

  end(row: Row): void {
    this.forget(row, row.sequence)
    this.#rows.delete(row.id)
  }

  clear(): void {
    this.#rows.clear()
    this.#keptBytes = 0
  }

  /** Copies of all rows, which later commands do not change. */
  copyRows(): ReadonlyArray<Row> {
    return Array.from(this.rows, (row) => ({ ...row, outcomes: new Map(row.outcomes) }))
  }

  /** Adds the snapshot part in `bytes[from, to)`, which `encode` has made. */
  restore(bytes: Uint8Array, from: number, to: number): void {
    const reader = new Fields.Reader(bytes, from, to)
    const [id, secret, idleMillis] = [reader.number(), reader.text(), reader.number()]
    const [lastIndex, sequence, answered] = [reader.number(), reader.number(), reader.number()]
    const outcomes = new Map(reader.list(() => [reader.number(), new Uint8Array(reader.bytes())]))
    for (const outcome of outcomes.values()) this.#keptBytes += sizeOf(outcome)
    this.#rows.set(id, { id, secret, idleMillis, lastIndex, sequence, answered, outcomes })
  }
}

/** The part of a snapshot that stores one client. */
export const encode = (row: Row): Uint8Array => {
  const { answered, id, idleMillis, lastIndex, outcomes, secret, sequence } = row
  const head = [id, secret, idleMillis, lastIndex, sequence, answered, outcomes.size]
  return Fields.encode(CLIENT, [...head, ...[...outcomes].flat()])
}
