/**
 * A row of the table of metrics: its names, its meaning, and how it is read. `INFO` (InfoText.ts),
 * the metrics (Prometheus.ts) and docs/reference/metrics.md are all made from these rows.
 * NodeMetrics.ts has the rows of every node, and redis/metrics those that its Redis server adds.
 */
import type { Histogram } from "../../base/Histogram.ts"

/** The sections of `INFO`, in its order. */
export const SECTIONS = [
  "Server",
  "Clients",
  "Memory",
  "Persistence",
  "Stats",
  "Replication",
  "Leases",
  "CPU",
  "Raft",
  "Commandstats",
  "Errorstats",
  "Latencystats",
  "Cluster",
  "Keyspace"
] as const

export type Section = (typeof SECTIONS)[number]

/** Undefined: the metric does not apply at the moment, and is left out. */
export type Value = number | string | Histogram | undefined

/** One value, read from an `S`. */
export interface Metric<S> {
  /** A `text` is only for `INFO`. */
  readonly type: "counter" | "gauge" | "histogram" | "text"
  /** The metric's name in `INFO`; empty if `INFO` lacks it. */
  readonly field: string
  /** The metric's name for Prometheus, after `raftcache_`; empty if Prometheus lacks it. */
  readonly metric: string
  readonly help: string
  readonly read: (source: S) => Value
  /** Formats a number for `INFO`. */
  readonly format: (value: number) => string
}

/**
 * The same metrics about several things, such as members. `INFO` has a line for each thing,
 * `<prefix><name>:<field>=<value>,...`, and Prometheus has the name in a label.
 */
export interface Group<S> {
  readonly type: "group"
  readonly prefix: string
  readonly label: string
  readonly metrics: ReadonlyArray<Metric<never>>
  /** The name of each thing, and its value of each metric. Their number must be bounded. */
  readonly read: (source: S) => ReadonlyArray<readonly [string, ReadonlyArray<Value>]>
}

export type Row<S> = Metric<S> | Group<S>

export type Table<S> = Readonly<Partial<Record<Section, ReadonlyArray<Row<S>>>>>

const ofType =
  <V extends Value>(type: Metric<never>["type"]) =>
  <S>(
    field: string,
    metric: string,
    help: string,
    read: (source: S) => V | undefined,
    format: Metric<S>["format"] = String
  ): Metric<S> => ({ type, field, metric, help, read, format })

export const counter = ofType<number>("counter")
export const gauge = ofType<number>("gauge")
export const histogram = ofType<Histogram>("histogram")

export const text = <S>(
  field: string,
  help: string,
  read: (source: S) => string | number | undefined
): Metric<S> => ofType("text")(field, "", help, read)

export const group = <S, Thing>(
  prefix: string,
  label: string,
  things: (source: S) => Iterable<readonly [string, Thing]>,
  metrics: ReadonlyArray<Metric<Thing>>
): Group<S> => ({
  type: "group",
  prefix,
  label,
  metrics,
  read: (source) =>
    Array.from(things(source), ([name, thing]) => [name, metrics.map(({ read }) => read(thing))])
})

export const decimals = (digits: number) => (value: number): string => value.toFixed(digits)

/** A table together with its source: returns the rows of a section, ready to be read. */
export type Bound = (section: Section) => ReadonlyArray<Row<void>>

export const bind = <S>(table: Table<S>, source: S): Bound => (section) =>
  (table[section] ?? []).map((row) => ({ ...row, read: () => row.read(source) }) as Row<void>)

/** Reads only the row that has this metric. */
export const valuesOf = (tables: ReadonlyArray<Bound>, metric: string): ReadonlyArray<Value> =>
  tables.flatMap((rowsOf) => SECTIONS.flatMap(rowsOf)).flatMap((row) => {
    if (row.type !== "group") return row.metric === metric ? [row.read()] : []
    const at = row.metrics.findIndex((each) => each.metric === metric)
    return at < 0 ? [] : row.read().map(([, values]) => values[at])
  })
