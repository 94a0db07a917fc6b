/**
 * The last minutes of a node's metrics, for the plots of the status page. The node keeps them, so
 * that a page that is opened after an incident shows it.
 */
import { Histogram } from "../../base/Histogram.ts"
import type { Value } from "../../live/metrics/Metric.ts"

export const SAMPLE_MILLIS = 1_000
export const SAMPLES_LIMIT = 180

/** Rates and latencies are those since the previous sample. */
export interface Sample {
  /** By a monotonic clock. */
  readonly atMillis: number
  readonly commandsPerSecond: number
  readonly errorsPerSecond: number
  /** Undefined if no request was answered. */
  readonly medianMicros: number | undefined
  readonly p99Micros: number | undefined
  /** Undefined if no key was looked up. */
  readonly hitPercent: number | undefined
  readonly keys: number
  readonly evictionsPerSecond: number
  readonly usedBytes: number
  readonly residentBytes: number
  /** The leader, if the latest one that the node knew before was another. */
  readonly newLeader: string | undefined
}

/** Returns the values of a metric: one for each label, or the only one. */
export type Read = (metric: string) => ReadonlyArray<Value>

export class History {
  readonly samples: Array<Sample> = []
  #atMillis: number
  /** The counters at the previous sample, by metric. */
  readonly #counts = new Map<string, number>()
  #durations = new Histogram()
  #leader: string | undefined

  constructor(nowMillis: number) {
    this.#atMillis = nowMillis
  }

  add(atMillis: number, leader: string | undefined, read: Read): void {
    const numberOf = (metric: string): number => Number(read(metric)[0])
    const rate = (metric: string): number => {
      const [now, before] = [numberOf(metric), this.#counts.get(metric) ?? 0]
      this.#counts.set(metric, now)
      // CONFIG RESETSTAT sets the counters back.
      return (now < before ? now : now - before) * 1_000 / (atMillis - this.#atMillis)
    }
    const [hits, misses] = [rate("keyspace_hits_total"), rate("keyspace_misses_total")]
    const durations = Histogram.sum(read("command_duration_seconds") as ReadonlyArray<Histogram>)
    const recent = durations.since(this.#durations)
    this.samples.push({
      atMillis,
      commandsPerSecond: rate("commands_processed_total"),
      errorsPerSecond: rate("error_replies_total"),
      hitPercent: hits + misses > 0 ? 100 * hits / (hits + misses) : undefined,
      keys: numberOf("keys"),
      evictionsPerSecond: rate("evicted_keys_total"),
      medianMicros: recent.count === 0 ? undefined : recent.percentileMicros(50),
      p99Micros: recent.count === 0 ? undefined : recent.percentileMicros(99),
      usedBytes: numberOf("memory_used_bytes"),
      residentBytes: numberOf("memory_rss_bytes"),
      newLeader: leader === this.#leader ? undefined : leader
    })
    if (this.samples.length > SAMPLES_LIMIT) this.samples.shift()
    this.#atMillis = atMillis
    this.#durations = durations
    this.#leader = leader ?? this.#leader
  }
}
