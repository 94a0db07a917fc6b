/**
 * The digest by which tests and the simulator compare stores of one version. It is stricter than
 * that of running nodes (ReplicaDigest.ts), and is computed at once.
 */
import { Digest } from "../../base/bytes/Digest.ts"
import * as Steps from "../../base/Steps.ts"
import * as ClientTable from "../clients/ClientTable.ts"
import * as LeaseSnapshot from "../leases/LeaseSnapshot.ts"
import { typeOf } from "../types/Types.ts"
import type { Store } from "./Store.ts"

/**
 * Returns a digest of 16 hex digits. Two stores have the same digest if they have the same keys,
 * values, expiration times and revisions, and the same time, memory limit, memory usage, leases,
 * scripts and clients. The order in which the keys were written does not matter.
 */
export const digest = (store: Store): string => {
  const { clients, databases, leases, limitBytes, scripts, timeMillis, usedBytes } = store
  const digest = new Digest()
  digest.addText(`${timeMillis} ${limitBytes} ${usedBytes}`)
  if (leases.lastToken > 0) digest.addText(` ${leases.lastToken}`)
  // Sort only by the name of the lease, and keep the order of the requests for the same lease. This
  // order decides which process gets the lease next.
  const rows = leases.rows().map((row) =>
    [row._tag === "Request" ? row.request.name : "", LeaseSnapshot.encode(row)] as const
  )
  for (const [, row] of rows.sort(byName)) digest.addBytes(row)
  for (const part of scripts.parts()) digest.addBytes(part)
  for (const row of clients.rows) digest.addBytes(ClientTable.encode(row))
  for (const { keys, number } of databases) {
    if (number > 0 && keys.size > 0) digest.addText(`database ${number} `)
    const held = [...keys.all()].map((each) => [each.name, each] as const)
    for (const [name, { expiresAtMillis, revision, value }] of held.sort(byName)) {
      digest.addText(`${name.length} ${revision} ${expiresAtMillis ?? ""} ${name}`)
      digest.addText(typeOf(value).name)
      Steps.finish(typeOf(value).addTo(digest, value))
    }
  }
  return digest.toString()
}

const byName = ([one]: readonly [string, unknown], [other]: readonly [string, unknown]): number =>
  one < other ? -1 : 1
