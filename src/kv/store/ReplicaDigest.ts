/**
 * The digest by which the nodes of a cluster compare their replicas (docs/adr/0044-checks.md). It
 * covers only what must be equal whatever a node's history, layout and version. So it leaves out
 * what has expired, how keys were used, estimates of memory, the order of tables and of hashes, and
 * the replies that are kept for clients. It may change only with a feature level.
 */
import { Digest } from "../../base/bytes/Digest.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Steps } from "../../base/Steps.ts"
import { over, STEP_BYTES, VISIT_BYTES } from "../../base/Steps.ts"
import * as LeaseSnapshot from "../leases/LeaseSnapshot.ts"
import type { Database } from "./Database.ts"
import type { KeyRecord } from "./KeyRecord.ts"
import type { Store } from "./Store.ts"

/** Adds a key that has not expired. */
export const addKey = (digest: Digest, database: Database, record: KeyRecord): Steps | void => {
  const { expiresAtMillis = 0, nameBytes, revision, stringBytes, type } = record
  digest.addNumber(database.number)
  digest.addNumber(revision)
  digest.addNumber(expiresAtMillis)
  digest.addText(type.name)
  digest.addBytes(stringBytes ?? Latin1.encode(record.name), 0, nameBytes)
  // The same as below, without a copy.
  if (stringBytes !== undefined) return digest.addBytes(stringBytes, nameBytes)
  return type.addTo(digest, database.valueOf(record))
}

function* addKeys(digest: Digest, frozen: Database): Steps {
  let pauseAtBytes = digest.lengthBytes + STEP_BYTES
  for (const record of frozen.keys.all()) {
    frozen.leaveBefore(record.place)
    const steps = frozen.isExpired(record) ? undefined : addKey(digest, frozen, record)
    if (steps !== undefined) yield* steps
    pauseAtBytes -= VISIT_BYTES
    if (digest.lengthBytes < pauseAtBytes) continue
    yield
    pauseAtBytes = digest.lengthBytes + STEP_BYTES
  }
  frozen.end()
}

/** Adds the store to the digest. The first step only takes a view of the store. */
function* addStore(digest: Digest, store: Store): Steps {
  const { clients, leases, limitBytes, timeMillis } = store
  for (const each of [timeMillis, limitBytes, leases.lastToken]) digest.addNumber(each)
  for (const { id, sequence } of clients.rows) {
    digest.addNumber(id)
    digest.addNumber(sequence)
  }
  const [rows, scripts] = [leases.rows(), store.scripts.parts()]
  const databases = store.databases.map((each) => each.freeze())
  const addRow = (row: Uint8Array): number => {
    digest.addUnordered((item) => item.addBytes(row))
    return row.length
  }
  try {
    yield
    yield* over([rows], (row) => addRow(LeaseSnapshot.encode(row)))
    for (const script of scripts) yield void addRow(script)
    for (const frozen of databases) yield* addKeys(digest, frozen)
  } finally {
    for (const frozen of databases) frozen.end()
  }
}

/** Implements `Comparable.digest` of service/StateMachine.ts. */
export const begin = (store: Store): Iterator<number, string> => {
  const digest = new Digest()
  const steps = addStore(digest, store)
  steps.next()
  return {
    next: () => {
      const before = digest.lengthBytes
      if (steps.next().done === true) return { done: true, value: digest.toString() }
      return { value: digest.lengthBytes - before }
    },
    return: () => {
      steps.return()
      return { done: true, value: "" }
    }
  }
}
