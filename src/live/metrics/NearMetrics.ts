/** The metrics of a client's near cache. */
import type { NearCache } from "../../connect/client/NearCache.js"
import type { Table } from "./Metric.js"
import { bind, counter, gauge } from "./Metric.js"
import * as Prometheus from "./Prometheus.js"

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
