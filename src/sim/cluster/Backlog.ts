/**
 * Decides whether a cluster makes progress towards being idle. Progress means that the number of
 * entries left to apply decreases, however slowly. There is one exception. Soon after the last
 * fault, nodes resend writes that are not in the log yet. During that time, a growing log also
 * counts as progress.
 */
import type { Index } from "../../raft/EntryId.ts"
import type { State } from "../../raft/State.ts"

export class Backlog {
  /** The last index of the longest log. */
  #last: Index = 0
  #leastBehind = Infinity

  /**
   * Whether fewer entries are left to apply than at any earlier call. If `mayGrow` is true and the
   * longest log has grown, forgets the earlier calls and returns true.
   */
  shrinks(states: ReadonlyArray<State | undefined>, mayGrow: boolean): boolean {
    const last = Math.max(...states.map((state) => state?.log.last ?? 0))
    if (last > this.#last && mayGrow) this.#leastBehind = Infinity
    this.#last = last
    let behind = 0
    for (const state of states) {
      // Received snapshot bytes count as progress, but their total is worth less than one entry.
      const received = state?.snapshots.incoming?.received ?? 0
      behind += last - (state?.applied ?? 0) - received / (received + 1)
    }
    if (behind >= this.#leastBehind) return false
    this.#leastBehind = behind
    return true
  }
}
