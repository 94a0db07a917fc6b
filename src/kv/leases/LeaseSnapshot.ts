/**
 * Encodes applications' leases for a snapshot (store/StoreSnapshot.ts): one part for each process
 * that uses leases, then one part for each request for a lease, then the deleted tags, if any.
 */
import * as Fields from "../../base/bytes/Fields.ts"
import { DELETED_TAGS, LEASE, PROCESS, YIELDED_CLAIM } from "../values/SnapshotKind.ts"
import type { Leases, Row } from "./Leases.ts"

export const encode = (row: Row): Uint8Array => {
  if (row._tag === "DeletedTags") return row.part
  if (row._tag === "Process") {
    const { process: { id, node }, renewal } = row
    return Fields.encode(PROCESS, [id, node, renewal])
  }
  const { request: { name, number, permits, process: { id }, ttlMillis }, token } = row
  const kind = row.isYielded ? YIELDED_CLAIM : LEASE
  return Fields.encode(kind, [id, number, ttlMillis, permits, token, name])
}

/**
 * Loads the snapshot part in `bytes[from, to)`. Returns false if the part is not about leases.
 */
export const load = (leases: Leases, bytes: Uint8Array, from: number, to: number): boolean => {
  const kind = bytes[from]
  const isYielded = kind === YIELDED_CLAIM
  if (kind !== PROCESS && kind !== LEASE && !isYielded && kind !== DELETED_TAGS) return false
  const reader = new Fields.Reader(bytes, from, to)
  if (kind === DELETED_TAGS) {
    leases.deletedTags.load(reader)
    return true
  }
  const process = reader.number()
  if (kind === PROCESS) {
    leases.loadProcess(process, reader.text(), reader.number())
    return true
  }
  const [number, ttlMillis, permits] = [reader.number(), reader.number(), reader.number()]
  const token = reader.number()
  leases.loadRequest({ process, number, ttlMillis, permits, name: reader.text() }, token, isYielded)
  return true
}
