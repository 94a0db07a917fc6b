/** The metrics of a client's near cache. */
import type { NearCache } from "../../connect/client/NearCache.ts"
import type { Table } from "./Metric.ts"
import { bind, counter, gauge } from "./Metric.ts"
import * as Prometheus from "./Prometheus.ts"

const table: Table<NearCache> = {
  Stats: [
    counter("", "near_hits_total", "Near cache hits.", ({ hits }) => hits),
    counter("", "near_misses_total", "Near cache misses.", ({ misses }) => misses),
    gauge("", "near_keys", "Keys in the near cache.", ({ entries }) => entries.size),
    gauge(
      "",
      "near_bytes",
      "Estimated memory usage of the near cache.",
      ({ entries }) => entries.sizeBytes
    )
  ]
}

export const metrics = (near: NearCache): string => Prometheus.render([bind(table, near)])
