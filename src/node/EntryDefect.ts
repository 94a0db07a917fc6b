/** A defect in applying an entry. Each replica may meet it, and again at each start. */
import { Predicate } from "effect"
import type { Index } from "../raft/EntryId.ts"

export class EntryDefect extends Error {
  override readonly name = "EntryDefect"
  /** Not the `cause`, which Effect would print again. */
  readonly #thrown: unknown

  /** The message has the stack of `thrown`, because Effect cuts a stack at the first generator. */
  constructor(index: Index, command: string | undefined, thrown: unknown) {
    super(
      `entry ${index} of the log${command === undefined ? "" : ` (${command})`} cannot be ` +
        "applied. If it stops every node, follow " +
        "docs/recovery.md#all-nodes-crash-on-the-same-log-entry\n" +
        String(Predicate.hasProperty(thrown, "stack") ? thrown.stack : thrown)
    )
    this.stack = `${this.name}: ${this.message}`
    this.#thrown = thrown
  }

  get thrown(): unknown {
    return this.#thrown
  }
}
