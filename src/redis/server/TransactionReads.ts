/**
 * The keys that a transaction has read, for client-side caching (Tracking.ts). Keys that a later
 * command of the same transaction may have changed are listed separately.
 */
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import * as CommandTable from "../../kv/CommandTable.ts"
import type { ScriptReads } from "../../kv/store/ScriptReads.ts"
import { keysOf } from "../commands/DataCommands.ts"
import type { ClientCaching } from "../state/ClientCaching.ts"

export class TransactionReads {
  readonly read = new Set<Key>()
  /** Keys that were read and later written. Whether the write has changed anything is not known. */
  readonly overwritten = new Set<Key>()
  /** The reads of all scripts count for the first one. At worst, that invalidates too much. */
  #ofScripts: ScriptReads | undefined

  constructor(ofScripts?: ScriptReads) {
    this.#ofScripts = ofScripts
  }

  /**
   * Records one command of the transaction, when its reply is written. A read adds its keys to
   * `read`. A write moves the keys that it may change from `read` to `overwritten`.
   */
  call(words: Words, caching: ClientCaching): void {
    const command = CommandTable.find(words)
    if (command === undefined) return
    const keys = keysOf(command, words)
    if (command.group === "scripting" && caching.isOptedIn) {
      for (const key of caching.keysOfScripts(this.#ofScripts)) {
        if (caching.mayCache(key)) this.read.add(key)
      }
      this.#ofScripts = undefined
    }
    if (command.flags.includes("write")) {
      // A write without keys among its arguments may change any key.
      for (const key of keys.length > 0 ? keys : this.read) this.#overwrite(key)
    } else if (command.flags.includes("readonly")) {
      for (const key of keys) if (caching.mayCache(key)) this.read.add(key)
    } else if (command.group === "scripting" && command.kind === "Write") {
      // A script may read the keys that it declares, and may change any key.
      for (const key of keys) if (caching.mayCache(key)) this.read.add(key)
      for (const key of this.read) this.#overwrite(key)
    }
  }

  #overwrite(key: Key): void {
    if (this.read.delete(key)) this.overwritten.add(key)
  }
}
