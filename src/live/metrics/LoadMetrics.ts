/** The metrics of the loading caches of a process, by their prefixes. */
import type { Measure, Meter } from "../../api/Loading.ts"
import { metrics } from "../../api/Loading.ts"
import { Histogram } from "../../base/Histogram.ts"
import type { Table } from "./Metric.ts"
import { bind, counter, group, histogram } from "./Metric.ts"
import * as Prometheus from "./Prometheus.ts"

/** Further prefixes are counted together, as `OTHERS`. */
const PREFIXES_LIMIT = 1_000
const OTHERS = "*"

interface Counts {
  readonly sums: Record<string, number>
  readonly durations: Histogram
}

const rows = Object.entries(metrics).map(([measure, [name, help]]) =>
  measure === "loadSeconds"
    ? histogram<Counts>("", name, help, ({ durations }) => durations)
    : counter<Counts>("", name, help, ({ sums }) => sums[measure] ?? 0)
)

const table: Table<ReadonlyMap<string, Counts>> = {
  Stats: [group("", "prefix", (counts) => counts, rows)]
}

export class LoadMetrics {
  readonly #counts = new Map<string, Counts>()

  labelOf(prefix: string): string {
    return this.#counts.size < PREFIXES_LIMIT || this.#counts.has(prefix) ? prefix : OTHERS
  }

  meterOf(label: string): Meter {
    if (!this.#counts.has(label)) this.#counts.set(label, { sums: {}, durations: new Histogram() })
    const { durations, sums } = this.#counts.get(label)!
    return (measure: Measure, amount) => {
      if (measure === "loadSeconds") durations.add(Math.max(0, 1e6 * amount))
      else sums[measure] = (sums[measure] ?? 0) + amount
    }
  }

  metrics(): string {
    return Prometheus.render([bind(table, this.#counts)])
  }
}
