/** The table of docs/reference/metrics.md, from the rows that INFO and the metrics use. */
import type { Metric, Row } from "../../src/live/metrics/Metric.ts"
import { SECTIONS } from "../../src/live/metrics/Metric.ts"
import * as NodeMetrics from "../../src/live/metrics/NodeMetrics.ts"
import * as ServerMetrics from "../../src/redis/metrics/ServerMetrics.ts"

const code = (name: string): string => name === "" ? "" : `\`${name}\``

const line = (field: string, labels: string, { help, metric, type }: Metric<never>): string =>
  `| ${code(field)} | ${metric === "" ? "" : `${code(metric + labels)}, ${type}`} | ${help} |`

const linesOf = (row: Row<never>): ReadonlyArray<string> =>
  row.type !== "group" ? [line(row.field, "", row)] : row.metrics.map((metric) => {
    const field = `${row.prefix}<${row.label}>${metric.field === "" ? "" : `:${metric.field}`}`
    return line(field, `{${row.label}}`, metric)
  })

export const metrics = (): string =>
  [
    "| `INFO` | metric, after `raftcache_` | meaning |",
    "|---|---|---|",
    ...SECTIONS.flatMap((section) => [
      `| **${section}** | | |`,
      ...[...ServerMetrics.table[section] ?? [], ...NodeMetrics.table[section] ?? []]
        .flatMap(linesOf)
    ])
  ].join("\n")
