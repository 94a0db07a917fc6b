/** Encodes the writes of the typed API as commands of the log (contract/Command.ts). */
import * as Command from "../../contract/Command.ts"
import type * as Key from "../../contract/Key.ts"

/** Encodes a request. Strings must be Latin-1, like a `Key`: each character is one byte. */
export const call = (...words: ReadonlyArray<string | Uint8Array>): Uint8Array =>
  Command.encodeCall(Command.words(...words))

/** Encodes requests that are carried out together, if the watched keys have not changed. */
export const transaction = (
  calls: ReadonlyArray<Command.Words>,
  watched: ReadonlyArray<Command.Watched> = []
): Uint8Array => Command.encode({ _tag: "Transaction", watched, calls })

/**
 * Makes the encoded request `command` run only while the application holds a lease (a lock with a
 * TTL). `name` is the lease's name in the Raft log (kv/leases/Leases.ts).
 */
export const whileHeld = (name: string, token: number, command: Uint8Array): Uint8Array =>
  Command.encode({ _tag: "Guarded", name, token, command })

/** A transaction that depends on the revision of one key. */
export const ifRevision = (
  key: Key.Key,
  revision: number,
  words: Command.Words
): Uint8Array => transaction([words], [{ key, revision }])
