/** Writes metrics (Metric.ts) in the format of Redis's `INFO`. */
import type { Histogram } from "../../base/Histogram.ts"
import type { Bound, Metric, Row, Section, Value } from "./Metric.ts"
import { SECTIONS } from "./Metric.ts"

/** As in Redis, a plain `INFO` leaves out the sections that have a line for each command. */
const ON_REQUEST: ReadonlyArray<Section> = ["Commandstats", "Latencystats"]

/** Redis's default of `latency-tracking-info-percentiles`. */
const PERCENTILES = [50, 99, 99.9]

const percentilesOf = (durations: Histogram): string =>
  PERCENTILES.map((percent) => `p${percent}=${durations.percentileMicros(percent).toFixed(3)}`)
    .join(",")

const textOf = ({ format }: Metric<never>, value: NonNullable<Value>): string => {
  if (typeof value === "object") return percentilesOf(value)
  return typeof value === "number" ? format(value) : value
}

const linesOf = (row: Row<void>): ReadonlyArray<string> => {
  if (row.type !== "group") {
    const value = row.field === "" ? undefined : row.read()
    return value === undefined ? [] : [`${row.field}:${textOf(row, value)}\r\n`]
  }
  return row.read().map(([name, values]) => {
    const parts = row.metrics.flatMap((each, at) => {
      const value = values[at]
      if (value === undefined) return []
      return typeof value === "object"
        ? percentilesOf(value)
        : `${each.field}=${textOf(each, value)}`
    })
    return `${row.prefix}${name}:${parts.join(",")}\r\n`
  })
}

/** `requested` has names of sections in lower case, or words such as "all". */
export const render = (tables: ReadonlyArray<Bound>, requested: ReadonlyArray<string>): string => {
  const isAll = requested.includes("all") || requested.includes("everything")
  const isDefault = requested.length === 0 || requested.includes("default")
  return SECTIONS
    .filter((section) =>
      isAll || requested.includes(section.toLowerCase()) ||
      (isDefault && !ON_REQUEST.includes(section))
    )
    .map((section) =>
      `# ${section}\r\n${tables.flatMap((rowsOf) => rowsOf(section)).flatMap(linesOf).join("")}`
    )
    .join("\r\n")
}
