/** The commands that control transactions. The queued commands come from the other families. */
import type { Family } from "./Grammar.ts"
import { anyKey as key, phrase, some } from "./Grammar.ts"

export const commands: Family = () => ({
  multi: phrase("MULTI"),
  exec: phrase("EXEC"),
  discard: phrase("DISCARD"),
  watch: phrase("WATCH", some(key)),
  unwatch: phrase("UNWATCH")
})
