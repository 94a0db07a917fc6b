/** Values of each type, on both sides of the thresholds that twins/Requests.ts lists. */
import * as Layout from "../../../src/kv/memory/Layout.ts"
import type { Request } from "../twins/Requests.ts"
import { many } from "../types/Reading.ts"
import type { BY_TYPE } from "./DryRequests.ts"
import { requestsIn } from "./DryRequests.ts"

export interface Value {
  readonly type: keyof typeof BY_TYPE
  readonly size: number
  readonly layout: Layout.Layout
  /** The requests that make the value. */
  readonly writes: (key: string) => ReadonlyArray<Request>
}

/** The thresholds of production, with fewer tables and smaller pages, which are faster to make. */
const STANDARD: Layout.Layout = { ...Layout.standard, tables: 4, pageBytes: 65_536 }

const items = (size: number, form: string): string =>
  many(size, (at) => form.replaceAll("#", String(at))).join(" ")

/** The first size is also made in the small layout, where it needs a tree or its own memory. */
const sized = (
  type: Value["type"],
  sizes: ReadonlyArray<number>,
  lines: (key: string, size: number) => string
): Array<Value> =>
  [sizes[0]!, ...sizes].map((size, at) => ({
    type,
    size,
    layout: at === 0 ? Layout.small : STANDARD,
    writes: (key) => requestsIn(lines(key, size))
  }))

const stream = (key: string, size: number): string =>
  [
    ...many(Math.min(size, 9), (at) => `xadd ${key} ${at + 1} ${items(size, "m# #")}`),
    `xgroup create ${key} g 0, xgroup create ${key} done $`,
    `xreadgroup group g c0 count 2 streams ${key} >`
  ].join(", ")

export const VALUES: ReadonlyArray<Value> = [
  // The last edit leaves a copy that the next edit may change in place.
  ...sized(
    "string",
    [20, 1, 16_384, 16_385, 70_000],
    (key, size) => `set ${key} ${"1".repeat(size)}, setbit ${key} 0 0`
  ),
  ...sized("hyperLogLog", [9, 2_500], (key, size) => `pfadd ${key} ${items(size, "m#")}`),
  ...sized("hash", [9, 512, 513], (key, size) => `hset ${key} ${items(size, "m# #")}`),
  ...sized("hash", [8_192], (key, size) => `hset ${key} m0 0 m1 1 m2 ${"v".repeat(size)}`),
  ...sized("list", [30, 300, 1_100], (key, size) => `rpush ${key} ${items(size, "m#")}`),
  ...sized("set", [30, 300, 900], (key, size) => `sadd ${key} ${items(size, "m#")}`),
  ...sized("sortedSet", [20, 60, 400], (key, size) => `zadd ${key} ${items(size, "# m#")}`),
  ...sized("stream", [4, 20, 70], stream)
]
