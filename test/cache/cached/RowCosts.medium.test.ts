/** The memory and the bytes of the default encoding of `cached`, beside those of devalue. */
import * as Devalue from "devalue"
import { Result } from "effect"
import { expect, it } from "vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import * as Formats from "../../../src/cache/cached/formats/Formats.ts"
import { collect } from "../../Garbage.ts"
import { turn } from "../../Turn.ts"

const { decode, encode } = Formats.of<unknown>({})

const times = <A>(length: number, make: (at: number) => A): Array<A> =>
  Array.from({ length }, (_, at) => make(at))

const draw = PseudoRandom.from(1)

const uuid = (): string =>
  [8, 4, 4, 4, 12].map((length) => times(length, () => draw(16).toString(16)).join("")).join("-")

const NAMES = {
  ids: () => `${draw(1_000)}`,
  UUIDs: uuid,
  names: () => `name${draw(300)}`
}

const keyedBy = (name: () => string, fields: number): object =>
  Object.fromEntries(times(fields, () => [name(), draw(5)]))

/** The live bytes of the heap and of buffers. */
const heldBytes = async (): Promise<number> => {
  for (let round = 0; round < 2; round++) await turn().then(() => collect())
  const { arrayBuffers, heapUsed } = process.memoryUsage()
  return arrayBuffers + heapUsed
}

/** The live bytes when msgpackr reaches the end of `value`, beyond those before it began. */
const peakBytes = (value: unknown): number => {
  const liveBytes = (): number => (collect(), process.memoryUsage().heapUsed)
  const before = liveBytes()
  let peak = 0
  encode([value, {
    get last() {
      return peak = Math.max(peak, liveBytes() - before)
    }
  }])
  return peak
}

const TABLES = Object.entries(NAMES).flatMap(([kind, name]) =>
  [1, 5, 250].map((copies) => [kind, copies, name] as const)
)

it.each(TABLES)("objects keyed by %s, each %i times, cost little", (_, copies, name) => {
  const table = times(500 / copies, () => keyedBy(name, 40))
    .flatMap((scores) => times(copies, (user) => ({ user, scores: { ...scores } })))
  // First, so that no shapes of this table are left from an earlier call.
  const peak = peakBytes(table)
  const encoded = encode(table)
  const general = Devalue.stringify(table)
  expect(decode(encoded)).toEqual(table)
  expect(encoded.payload.length).toBeLessThanOrEqual(general.length)
  expect(peak).toBeLessThan(1e6 + 15 * general.length)
})

const widelyNumbered = (): object => Object.fromEntries(times(500, (at) => [500 + at, 1]))

it.each<[string, () => unknown, boolean]>([
  ["is large", () => ({ text: "x".repeat(3e6) }), true],
  ["is too large", () => times(12, (id) => ({ id, text: `${id}`.padEnd(1e6, "x") })), false],
  ["has a wide shape", () => times(250, widelyNumbered), true]
])("nothing is kept of a value that %s", async (_, make, isStored) => {
  const before = await heldBytes()
  expect(Result.isSuccess(Result.try(() => encode(make())))).toBe(isStored)
  expect(await heldBytes() - before).toBeLessThan(1e6)
})

it.each<[string, () => unknown]>([
  ["a list of UUIDs", () => times(100, uuid)],
  ["a list of ISO dates", () => times(100, (at) => new Date(at).toISOString())],
  ["a list of UUIDs beside a long text", () => [times(100, uuid), "x".repeat(50_000)]],
  ["an object keyed by UUIDs", () => keyedBy(uuid, 100)],
  ["a table of sentences", () => times(100, (at) => ({ text: `${at}`.padEnd(60, "x") }))]
])("%s stays with devalue, which reads it more quickly", (_, make) => {
  expect(encode(make()).format).toBe("devalue")
})

it.each<[string, (rows: Array<object>) => unknown]>([
  ["in a list", (rows) => rows],
  ["keyed by UUIDs", (rows) => Object.fromEntries(rows.map((row) => [uuid(), row]))],
  ["behind many rarer shapes", (rows) => [times(500, (at) => ({ [`f${at % 100}`]: 1 })), rows]]
])("rows with a UUID share their field names %s", (_, wrap) => {
  const rows = times(300, (at) => ({ id: uuid(), quantity: at, isPaid: true, note: null }))
  const { format, payload } = encode(wrap(rows))
  expect(format).toBe("rows")
  expect(Buffer.from(payload).toString().match(/quantity/g)).toHaveLength(1)
})

it("many rows with years as field names share them, too", () => {
  const { payload } = encode(times(300, () => ({ 2025: 1, 2026: 2 })))
  expect(Buffer.from(payload).toString().match(/2026/g)).toHaveLength(1)
})

it("no more shapes become records than msgpackr has ids for", () => {
  const { payload } = encode(times(1_000, (at) => ({ [`f${at % 100}`]: 1 })))
  const definitions = Buffer.from(payload).toString("hex").match(/d472/g)
  expect(definitions).toHaveLength(64)
})
