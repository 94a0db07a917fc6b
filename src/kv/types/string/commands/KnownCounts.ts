/**
 * The counts of HyperLogLogs that this replica has computed. Redis writes a count into the string,
 * which a read may not do here. No reply or cost depends on what is known.
 */
import type { Integer } from "../../../../base/bytes/Integer.ts"
import type { Key } from "../../../../contract/Key.ts"
import type { Context } from "../../../commands/DataCommand.ts"
import type { KeysView } from "../../../store/KeysView.ts"

/** Maximum number of keys that are remembered for each database. */
const KEYS_LIMIT = 1024

/** Maximum length of the name of a remembered key. */
const NAME_LIMIT_BYTES = 256

interface Known {
  readonly revision: number
  readonly count: Integer | undefined
}

const byDatabase = new WeakMap<KeysView, Map<Key, Known>>()

export const of = (
  { index, store: { keys } }: Context,
  key: Key,
  revision: number,
  compute: () => Known["count"]
): Known["count"] => {
  // One entry can give a key several values, all with the same revision.
  if (revision === index || key.length > NAME_LIMIT_BYTES) return compute()
  const all = byDatabase.get(keys) ?? new Map<Key, Known>()
  const known = all.get(key)
  if (known?.revision === revision) return known.count
  if (known === undefined && all.size === KEYS_LIMIT) all.clear()
  const count = compute()
  byDatabase.set(keys, all.set(key, { revision, count }))
  return count
}
