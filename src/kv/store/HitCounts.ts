/**
 * `keyspace_hits` and `keyspace_misses` of INFO: how often commands read keys that exist, and keys
 * that do not. Every replica applies the commands in the log, but the reads of a command count only
 * on the node to which the client sent the command.
 */
export class HitCounts {
  hits = 0
  misses = 0
  /**
   * Index of the log entry that is being applied, or that was applied last. The next two fields
   * count the hits and misses of this entry.
   */
  #index = 0
  #loggedHits = 0
  #loggedMisses = 0
  #isLogged = false

  /** Whether reads belong to a log entry, and so are made by all replicas. */
  get isLogged(): boolean {
    return this.#isLogged
  }

  count(isThere: boolean): void {
    if (!this.#isLogged) this.countUnlogged(isThere)
    else if (isThere) this.#loggedHits++
    else this.#loggedMisses++
  }

  /** Counts a read that belongs to no log entry, even while one is being applied in steps. */
  countUnlogged(isThere: boolean): void {
    if (isThere) this.hits++
    else this.misses++
  }

  /**
   * Called before the log entry at `index` is applied. Until `end` is called, its reads are counted
   * separately. They are added to `hits` and `misses` only if `own` is called.
   */
  begin(index: number): void {
    this.#isLogged = true
    this.#index = index
    this.#loggedHits = 0
    this.#loggedMisses = 0
  }

  end(): void {
    this.#isLogged = false
  }

  /**
   * Adds the reads of the log entry at `index` to `hits` and `misses`, because a client of this
   * node has sent the command. Must be called before the next log entry is applied.
   */
  own(index: number): void {
    if (index !== this.#index) return
    this.hits += this.#loggedHits
    this.misses += this.#loggedMisses
  }

  reset(): void {
    this.hits = 0
    this.misses = 0
  }
}
