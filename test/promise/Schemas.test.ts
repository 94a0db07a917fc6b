/** What is read from a collection equals what was written, or the write is refused. */
import { assert, describe, expect, it } from "@effect/vitest"
import { afterAll, beforeAll } from "vitest"
import type { Collection, CollectionOptions, RaftCache, Schema } from "../../src/promise/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"

let cache: RaftCache
let made = 0

beforeAll(async () => void (cache = await openMemory()))
afterAll(() => cache.close())

type Fields = Readonly<Record<string, unknown>>

const schemaOf = (convert: (data: Fields) => unknown): Schema<unknown> => ({
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (data) => ({ value: convert(data as Fields) })
  }
})

const collectionOf = (schema: Schema<unknown> = json()): Collection<unknown> =>
  cache.collection(schema, { prefix: `${made++}:` })

const isRefused = (request: Promise<unknown>, text: string) =>
  expect(request).rejects.toMatchObject({ code: "Invalid", message: expect.stringContaining(text) })

class Row {
  readonly id = 1
}

describe("a value", () => {
  it.each<[unknown, string]>([
    [{ at: new Date(0) }, "the field at is a Date, which would not be read back from JSON"],
    [{ rows: [{ least: Infinity }] }, "the field rows.0.least is Infinity"],
    [NaN, "the value is NaN"],
    [undefined, "the value is undefined"],
    [[undefined], "the field 0 is undefined"],
    [new Map([[1, 2]]), "is a Map"],
    [{ tags: new Set([1]) }, "is a Set"],
    [Buffer.from("a"), "is a Uint8Array"],
    [new Error("failed"), "is an Error"],
    [{ of: Math }, "is a Math"],
    [Object.assign([NaN], { *[Symbol.iterator]() {} }), "the field 0 is NaN"],
    [() => 1, "is a function"],
    [{ id: 1n }, "cannot be converted to JSON"],
    [Promise.resolve(1), "is a promise"]
  ])("is refused if JSON would lose a part of it: %#", async (value, text) => {
    const values = collectionOf()
    await isRefused(values.set("a", value), text)
    await isRefused(values.setMany([["a", value]]), text)
    await isRefused(cache.messages.channel("values", json()).publish(value), text)
    if (!(value instanceof Promise)) await isRefused(values.getOrSet("a", () => value), text)
    assert.isUndefined(await values.get("a"))
  })

  it.each<[unknown, unknown]>([
    [null, null],
    ["\ud83d", "\ud83d"],
    [{ name: "ann", plan: undefined }, { name: "ann" }],
    [new Row(), { id: 1 }],
    [{ toJSON: () => ({ id: 1 }) }, { id: 1 }]
  ])("is stored if JSON keeps its data: %#", async (value, read) => {
    const values = collectionOf()
    await values.set("a", value)
    assert.deepStrictEqual(await values.get("a"), read)
  })

  it("is refused if its schema restores something else", async () => {
    const dates = collectionOf(schemaOf(({ at }) => ({ at: new Date(at as string) })))
    await isRefused(dates.set("a", { at: new Date(NaN) }), "the field at is a Date")
    const maps = collectionOf(schemaOf((data) => new Map(Object.entries(data))))
    await isRefused(maps.set("a", new Map([["a", 1]])), "the value is a Map")
  })
})

describe("a schema", () => {
  it("that changes a value at each reading is refused at the write", async () => {
    const prices = collectionOf(schemaOf(({ cents }) => ({ cents: Number(cents) * 100 })))
    await isRefused(prices.set("tea", { cents: 500 }), "changes the value again at each reading")
    assert.isUndefined(await prices.get("tea"))
  })

  it("may trim, drop fields and fill in defaults, and all readers get the same", async () => {
    let ids = 0
    const users = collectionOf(
      schemaOf(({ id = ids++, name }) => ({ id, name: String(name).trim() }))
    )
    await users.set("a", { name: " ann ", seen: new Date(0) })
    const ann = { id: 0, name: "ann" }
    assert.deepStrictEqual(await users.getMany(["a", "a"]), [ann, ann])
    assert.deepStrictEqual(await users.modify("a", () => ({ id: 0, name: "ann " })), ann)
    const computed = await users.getOrSet("b", () => ({ name: " bob ", password: "secret" }))
    assert.deepStrictEqual(computed, { id: 1, name: "bob" })
    assert.deepStrictEqual(await users.get("b"), computed)
  })
})

describe("a collection without types", () => {
  it("keeps its value if the function of modify returns a promise or nothing", async () => {
    const users = collectionOf()
    await users.set("a", { name: "ann" })
    await isRefused(users.modify("a", async (user) => user), "must be synchronous")
    await isRefused(users.modify("a", () => Promise.reject(new Error())), "must be synchronous")
    await isRefused(users.modify("a", () => {}), "the value is undefined")
    assert.deepStrictEqual(await users.get("a"), { name: "ann" })
  })

  it.each([[{ id: 1 }], [undefined], [null], [NaN], [["a", "b"]], [new Date(0)]])(
    "refuses the key %j",
    async (given) => {
      const [users, key] = [collectionOf(), given as unknown as string]
      await isRefused(users.set(key, 1), "not a string")
      await isRefused(users.getMany([key]), "not a string")
      await isRefused(users.getOrSet(key, () => 1), "not a string")
      await isRefused(cache.transaction((tx) => users.in(tx).delete(key)), "not a string")
    }
  )

  it.each([[7], [7n], [{ toString: () => "7" }]])("takes an id for its text: %#", async (id) => {
    const users = collectionOf()
    await users.set(id as unknown as string, "ann")
    assert.strictEqual(await users.get("7"), "ann")
  })

  it("refuses options that it would ignore, also if it has a TTL of its own", async () => {
    const users = cache.collection(json(), { prefix: "timed:", ttl: "1 hour" })
    await isRefused(users.set("a", 1, 60 as never), `Pass { ttl: "60 seconds" }`)
    await isRefused(users.setIfAbsent("a", 1, { EX: 60 } as never), "no option EX")
    await isRefused(users.getOrSet("a", () => 1, 60 as never), "not an object")
    await isRefused(users.setMany(["ab"] as never), "an entry is a string")
    await isRefused(users.getMany("ab" as never), "not a list")
  })

  it.each<[unknown, string]>([
    [{}, "the prefix is undefined"],
    [{ prefix: "a:", expires: 60 }, "no option expires"],
    [{ prefix: "a:", version: 1.5 }, "version: 1.5 is not a whole number"]
  ])(
    "refuses writes if it was made with %j",
    (options, text) =>
      isRefused(cache.collection(json(), options as CollectionOptions<unknown>).set("a", 1), text)
  )
})
