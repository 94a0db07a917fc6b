/** Finds the command of a request for its sender, which does not run the command. */
import * as Command from "./Command.ts"
import type { Key } from "./Key.ts"
import type { KeyPositions } from "./KeyPositions.ts"
import { indexesOf, NO_KEYS } from "./KeyPositions.ts"
import type { Kind } from "./SignatureTable.ts"
import { kinds, rows } from "./SignatureTable.ts"
import { finderOf, keyAt } from "./Words.ts"

export interface Signature extends KeyPositions {
  /** `name` and `arity` are as in kv/commands/Description.ts. */
  readonly name: string
  readonly arity: number
  readonly kind: Kind
}

export const all: ReadonlyArray<Signature> = rows.flatMap((
  { keys = NO_KEYS, movableKeys, ...row }
) =>
  kinds.flatMap((kind) =>
    (row[kind]?.split(/\s+/) ?? []).map((command) => {
      const [name, arity] = command.split(":")
      return { name: name!, arity: Number(arity), kind, keys, ...movableKeys && { movableKeys } }
    })
  )
)

export const find: (words: Command.Words) => Signature | undefined = finderOf(all)

/**
 * The keys that a client's request or transaction writes, however many. A script counts for those
 * that it declares. Undefined if one of its writes names none. `ignores` leaves commands out.
 */
export const writtenKeys = (
  bytes: Uint8Array,
  ignores?: (name: string, words: Command.Words, entry: Command.Command) => boolean
): ReadonlyArray<Key> | undefined => {
  const entry = Command.decode(bytes)
  if (entry?._tag === "Guarded") return writtenKeys(entry.command, ignores)
  if (entry?._tag !== "Call" && entry?._tag !== "Transaction") return []
  const keys: Array<Key> = []
  for (const words of entry._tag === "Call" ? [entry.words] : entry.calls) {
    const command = find(words)
    if (command?.kind !== "Write" || ignores?.(command.name, words, entry)) continue
    const indexes = indexesOf(command, words)
    if (indexes.length === 0) return undefined
    for (const at of indexes) keys.push(keyAt(words, at))
  }
  return keys
}
