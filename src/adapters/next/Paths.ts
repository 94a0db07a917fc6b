/** The paths that a process knows to be invalidated, also while the marks are lost. */

/** Next.js gives each page tags for its path and its layouts, which begin so. */
export const PATH_TAG = "_N_T_"

/** Maximum number of path tags that the process remembers. It forgets the oldest first. */
const REMEMBERED = 10_000

export class Paths {
  readonly #tags = new Set<string>()

  /** Ignores other tags. */
  add(tag: string): void {
    if (!tag.startsWith(PATH_TAG) || this.#tags.add(tag).size <= REMEMBERED) return
    const [oldest] = this.#tags
    this.#tags.delete(oldest!)
  }

  hasAny(tags: ReadonlyArray<string>): boolean {
    return tags.some((tag) => this.#tags.has(tag))
  }
}
