/**
 * Writes metrics (Metric.ts) in the text format of Prometheus, version 0.0.4
 * (https://prometheus.io/docs/instrumenting/exposition_formats/).
 */
import type { Histogram } from "../../base/Histogram.ts"
import type { Bound, Metric, Row, Value } from "./Metric.ts"
import { SECTIONS } from "./Metric.ts"

export const PREFIX = "raftcache_"

/**
 * The alerts for 100 ms need a bound there. This is the nearest that `Histogram` counts exactly.
 */
const ALERT_MICROS = 98_304

/** The bounds of a histogram's buckets: that one, and the powers of two from 64 µs to about 8 s. */
const BOUNDS_MICROS = [ALERT_MICROS, ...Array.from({ length: 18 }, (_, at) => 2 ** (at + 6))]
  .toSorted((one, other) => one - other)

/** The labels of a value, each as `name="text"`, and the value. */
type Sample = readonly [labels: ReadonlyArray<string>, value: Value]

const labelOf = (name: string, text: string): string =>
  `${name}="${text.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n")}"`

const lineOf = (name: string, labels: ReadonlyArray<string>, value: number | string): string =>
  `${name}${labels.length === 0 ? "" : `{${labels.join(",")}}`} ${value}\n`

const histogramOf = (name: string, labels: ReadonlyArray<string>, durations: Histogram): string => {
  const bucket = (seconds: number | string, count: number): string =>
    lineOf(`${name}_bucket`, [...labels, `le="${seconds}"`], count)
  return BOUNDS_MICROS.map((micros) => bucket(micros / 1e6, durations.countBelow(micros)))
    .join("") +
    bucket("+Inf", durations.count) +
    lineOf(`${name}_sum`, labels, durations.sumMicros / 1e6) +
    lineOf(`${name}_count`, labels, durations.count)
}

const familyOf = (
  { help, metric, type }: Metric<never>,
  samples: ReadonlyArray<Sample>
): string => {
  const name = PREFIX + metric
  const lines = samples.map(([labels, value]) => {
    if (typeof value === "object") return histogramOf(name, labels, value)
    return value === undefined ? "" : lineOf(name, labels, value)
  }).join("")
  return lines === "" ? "" : `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines}`
}

const familiesOf = (row: Row<void>): ReadonlyArray<string> => {
  if (row.type !== "group") return row.metric === "" ? [] : [familyOf(row, [[[], row.read()]])]
  const things = row.read()
  return row.metrics.flatMap((each, at) =>
    each.metric === ""
      ? []
      : familyOf(each, things.map(([name, values]) => [[labelOf(row.label, name)], values[at]]))
  )
}

export const render = (tables: ReadonlyArray<Bound>): string =>
  SECTIONS.flatMap((section) => tables.flatMap((rowsOf) => rowsOf(section)))
    .flatMap(familiesOf)
    .join("")
