/** The keys that the scripts of one log entry have read, for client tracking. Not replicated. */
import type { Words } from "../../contract/Command.ts"
import * as Key from "../../contract/Key.ts"
import type { KeyPositions } from "../../contract/KeyPositions.ts"
import { indexesOf } from "../../contract/KeyPositions.ts"

export const LIMIT_BYTES = 1024 * 1024

/** About what V8 takes for a key in a set besides its name. */
export const KEY_BYTES = 64

export class ScriptReads {
  /** Undefined once they have exceeded the limit. */
  keys: Set<Key.Key> | undefined = new Set()
  bytes = 0

  add(command: KeyPositions, words: Words): void {
    for (const at of indexesOf(command, words)) {
      if (this.keys === undefined) return
      const key = Key.fromBytes(words[at]!)
      if (!this.keys.has(key)) this.bytes += KEY_BYTES + key.length
      this.keys.add(key)
      if (this.bytes > LIMIT_BYTES) [this.keys, this.bytes] = [undefined, 0]
    }
  }
}
