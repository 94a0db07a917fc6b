/**
 * Counts durations in buckets of a typed array, so that adding one takes a few nanoseconds and
 * allocates nothing (docs/adr/0030-metrics.md). Each doubling of the duration has four buckets, so
 * a percentile is off by at most a quarter.
 */

/** Longer durations, of more than half an hour, count in the last bucket. */
const LONGEST_MICROS = 2 ** 31 - 1

/** The bucket of a duration: the position of its highest bit, and the two bits below that. */
const bucketOf = (micros: number): number => {
  const shift = 29 - Math.clz32(micros | 4)
  return 4 * shift + (micros >> shift)
}

/** The shortest duration in a bucket. */
const startOf = (bucket: number): number =>
  bucket < 4 ? bucket : (4 + bucket % 4) * 2 ** (Math.floor(bucket / 4) - 1)

const BUCKETS = bucketOf(LONGEST_MICROS) + 1

export class Histogram {
  /** The count of each bucket, and then the sum of all durations. */
  readonly #cells = new Float64Array(BUCKETS + 1)

  static sum(parts: ReadonlyArray<Histogram>): Histogram {
    const sum = new Histogram()
    for (const part of parts) part.#cells.forEach((cell, at) => sum.#cells[at]! += cell)
    return sum
  }

  /** The durations that `earlier` lacks. No count is negative, even after a reset between them. */
  since(earlier: Histogram): Histogram {
    const added = new Histogram()
    added.#cells.set(this.#cells.map((cell, at) => Math.max(0, cell - earlier.#cells[at]!)))
    return added
  }

  add(micros: number): void {
    const cells = this.#cells
    cells[bucketOf(micros < LONGEST_MICROS ? micros | 0 : LONGEST_MICROS)]! += 1
    cells[BUCKETS]! += micros
  }

  get count(): number {
    return this.#countBefore(BUCKETS)
  }

  get sumMicros(): number {
    return this.#cells[BUCKETS]!
  }

  /** How many durations were shorter than `micros`. Exact if a bucket begins there. */
  countBelow(micros: number): number {
    return this.#countBefore(bucketOf(micros))
  }

  /** The duration that `percent` of all did not exceed, rounded up. 0 if there are none. */
  percentileMicros(percent: number): number {
    let missing = this.count * percent / 100
    let bucket = 0
    while (missing > 0 && bucket < BUCKETS) missing -= this.#cells[bucket++]!
    return startOf(bucket)
  }

  #countBefore(bucket: number): number {
    return this.#cells.subarray(0, bucket).reduce((sum, count) => sum + count, 0)
  }
}
