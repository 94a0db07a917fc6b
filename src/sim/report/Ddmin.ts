/**
 * Delta debugging (Zeller and Hildebrandt, 2002): finds out which items of a list can be left out.
 * It tries to remove large parts first, then smaller ones, so that a few tests remove many items.
 */

/**
 * Returns a subsequence of `items` for which `holds` is true. `holds(items)` must be true. Tries to
 * remove blocks of items: first the whole list, then halves, quarters and so on. The block size is
 * halved at most `halvings` times. The result is minimal if the block size has reached 1 and
 * `holds` is monotonic (adding items never makes it false).
 *
 * Removes items from the end first, because late items matter least for the rest of a run.
 */
export const ddmin = <A>(
  items: ReadonlyArray<A>,
  halvings: number,
  holds: (kept: ReadonlyArray<A>) => boolean
): ReadonlyArray<A> => {
  let kept = items
  let size = items.length
  for (let halving = 0; halving <= halvings && kept.length > 0; halving++) {
    for (let to = kept.length; to > 0; to -= size) {
      const rest = [...kept.slice(0, Math.max(0, to - size)), ...kept.slice(to)]
      if (holds(rest)) kept = rest
    }
    if (size === 1) break
    size = Math.ceil(Math.min(size, kept.length) / 2)
  }
  return kept
}
