/** The default encoding of `cached`: msgpackr for plain rows, and devalue for everything else. */
import * as Devalue from "devalue"
import * as Check from "fast-check"
import { expect, it } from "vitest"
import * as Formats from "../../../src/cache/cached/formats/Formats.ts"

const { decode, encode } = Formats.of<unknown>({})

const times = <A>(length: number, make: (at: number) => A): Array<A> =>
  Array.from({ length }, (_, at) => make(at))

const text = Check.oneof(
  Check.string(),
  Check.string({ unit: "binary", maxLength: 80, size: "max" }),
  Check.string({ maxLength: 300, size: "max" })
)

const name = Check.oneof(
  Check.constantFrom("id", "a", "b", "0", "7", "", "a b", "1a", "class"),
  text
)

const { value } = Check.letrec((tie) => ({
  value: Check.oneof(
    { depthSize: "small" },
    Check.oneof(
      text,
      Check.maxSafeInteger(),
      Check.integer({ min: -200, max: 200 }),
      Check.double(),
      Check.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
      Check.date({ noInvalidDate: true }),
      Check.constantFrom(true, false, null, undefined, 2 ** 32, -(2 ** 31) - 1, 0n)
    ),
    Check.array(tie("value"), { maxLength: 4 }),
    Check.dictionary(name, tie("value"), { maxKeys: 5, noNullPrototype: true })
  )
}))

it("a value comes back as it does from devalue, also with hundreds of shapes of rows", async () => {
  const formats = new Set<string>()
  const rows = Check.array(value, { maxLength: 150, size: "max" })
  await Check.assert(
    Check.property(rows, (distinct) => {
      // A lone row is stored without records.
      for (const row of distinct) {
        expect(Devalue.stringify(decode(encode([row])))).toBe(Devalue.stringify([row]))
      }
      // Records get their quick reader only when they recur.
      const all = distinct.filter((each) => encode([each]).format === "rows")
      for (const given of [distinct, times(4, () => structuredClone(all)).flat()]) {
        const encoded = encode(given)
        formats.add(encoded.format)
        expect(Devalue.stringify(decode(encoded))).toBe(Devalue.stringify(given))
      }
    }),
    { seed: 1, numRuns: 60 }
  )
  expect(formats).toEqual(new Set(["rows", "devalue"]))
})

it("thousands of shapes that recur in any order keep their fields", () => {
  const given = times(6_000, (at) => ({
    [`f${at * 7 % 1_500}`]: at,
    inner: { [`g${at % 70}`]: [at] }
  }))
  expect(encode(given).format).toBe("rows")
  expect(decode(encode(given))).toStrictEqual(given)
})

it.each<[string, unknown]>([
  ["a lone number, which 0.11.0 can then still read,", 7],
  ["-0", { a: -0 }],
  ["a long text that begins with U+FEFF", { a: `\ufeff${"x".repeat(100)}` }],
  ["half of a surrogate pair", { a: "\ud83d" }],
  ["a bigint beyond 64 bits", { a: 2n ** 64n }],
  ["a field constructor", { constructor: 1 }],
  ["a field hasOwnProperty", { hasOwnProperty: 1 }],
  ["a field toJSON", { toJSON: 1 }],
  ["an object without a prototype", Object.assign(Object.create(null), { a: 1 })],
  ["a hole", Object.assign([], { 1: 1 })],
  ["an invalid date", new Date(NaN)],
  ["a map", new Map([[1, 2]])]
])("%s stays with devalue", (_, given) => {
  expect(encode(given).format).toBe("devalue")
  expect(Devalue.stringify(decode(encode(given)))).toBe(Devalue.stringify(given))
})

class Row {
  readonly id = 1
}

it.each<[string, unknown]>([
  ["a field __proto__", JSON.parse(`{ "__proto__": 1 }`)],
  ["an instance of a class", new Row()],
  ["a hidden field", Object.defineProperty({}, "a", { value: 1 })],
  ["an array with a property", Object.assign([1], { count: 1 })],
  ["a function", { a: () => {} }]
])("%s is refused", (_, given) => expect(() => encode([given])).toThrow(/value/))

it("the types of the application come first", () => {
  const own = Formats.of<unknown>({
    types: { Day: { class: Date, encode: () => 0, decode: () => "own" } }
  })
  expect(own.decode(own.encode({ at: new Date(0) }))).toEqual({ at: "own" })
})

it("a cycle is kept, and so are parts that occur exponentially often", () => {
  const cycle: Array<unknown> = []
  cycle.push(cycle, cycle, cycle)
  const back = decode(encode(cycle)) as Array<unknown>
  expect(back[2]).toBe(back)
  const doubled = times(30, String).reduce<unknown>((inner) => [inner, inner, inner], 1)
  expect(encode(doubled).payload.length).toBeLessThan(1_000)
})

it.each<[string, unknown]>([
  ["text", "x".repeat(5_000)],
  ["object", times(1_000, Number)]
])("a join that repeats a large %s in each row stays small", (_, shared) => {
  expect(encode(times(2_000, (id) => ({ id, shared }))).payload.length).toBeLessThan(100_000)
})

it("a value that fits only if its short texts are stored once is still stored", () => {
  expect(encode(times(300_000, () => "x".repeat(30))).payload.length).toBeLessThan(1_000_000)
})

it("a list that repeats a short text takes no more memory than with devalue", () => {
  const given = times(50_000, () => "x".repeat(30))
  expect(encode(given).payload.length).toBeLessThanOrEqual(Devalue.stringify(given).length)
})

it.each([
  ["short", times(5_000, () => ({ text: "字".repeat(30) }))],
  ["long", { own: "x".repeat(300_000), rows: times(60, () => "字".repeat(5_000)) }]
])("a repeated %s text counts with its size in UTF-8", (_, given) => {
  expect(encode(given).format).toBe("devalue")
})

it("a value that 0.11.0 has stored is still read", () => {
  const payload = Buffer.from(
    `[[1],{"id":2,"at":3,"cents":4,"photo":5},7,["Date","1970-01-01T00:00:00.000Z"],` +
      `["BigInt","12"],["Bytes",6],[7,8],true,"AQ=="]`
  )
  expect(decode({ format: "devalue", payload }))
    .toStrictEqual([{ id: 7, at: new Date(0), cents: 12n, photo: Buffer.of(1) }])
})
