/** The rows of Drizzle and Mongoose in `cached`, by the recipes of docs/caching.md. */
import { bigint, jsonb, numeric, pgTable, text, timestamp } from "drizzle-orm/pg-core"
import { drizzle } from "drizzle-orm/pg-proxy"
import { model, Schema, Types } from "mongoose"
import { openMemory } from "raftcache/promise"
import { expect, it, onTestFinished } from "vitest"

/** What the first and the second caller get. */
const twice = async (value, types) => {
  const cache = await openMemory()
  onTestFinished(cache.close)
  const errors = []
  let loads = 0
  const load = () => (loads++, value)
  const onError = ({ message }) => errors.push(message)
  const { get } = cache.cached({ prefix: "row:", ttl: "5m", load, types, onError })
  return { values: [await get(1), await get(1)], loads, errors }
}

it("rows of Drizzle are stored as they are", async () => {
  const products = pgTable("products", {
    id: bigint({ mode: "bigint" }),
    price: numeric(),
    added: timestamp(),
    details: jsonb(),
    note: text()
  })
  const row = ["9007199254740993", "4.50", "2026-01-02 03:04:05", `{"sizes":[1]}`, null]
  const rows = await drizzle(async () => ({ rows: [row] })).select().from(products)
  expect(rows).toMatchObject([{ id: 9007199254740993n, added: expect.any(Date) }])
  expect(await twice(rows)).toStrictEqual({ values: [rows, rows], loads: 1, errors: [] })
})

const User = model(
  "User",
  new Schema(
    { credit: "Decimal128", strikes: [{ at: Date }] },
    {
      virtuals: {
        isBanned: {
          get() {
            return this.strikes.length > 0
          }
        }
      }
    }
  )
)

const user = User.hydrate({
  _id: new Types.ObjectId(),
  credit: Types.Decimal128.fromString("4.50"),
  strikes: [{ _id: new Types.ObjectId(), at: new Date(5) }]
})

it("a plain row of Mongoose is stored, and becomes a document again", async () => {
  const { values, ...rest } = await twice(user.toObject(), {
    ObjectId: { class: Types.ObjectId, encode: String, decode: (hex) => new Types.ObjectId(hex) },
    Decimal128: { class: Types.Decimal128, encode: String, decode: Types.Decimal128.fromString }
  })
  expect(rest).toEqual({ loads: 1, errors: [] })
  expect(values).toStrictEqual([user.toObject(), user.toObject()])
  expect(User.hydrate(values[1]).isBanned).toBe(true)
})

it("a document of Mongoose is returned whole, and reported", async () => {
  const { errors, loads, values } = await twice({ user, strikes: user.strikes })
  expect([values[1].user.isBanned, values[1].strikes[0].at, loads]).toEqual([true, new Date(5), 2])
  expect(errors[0]).toMatch(/value\.user.*Load plain data/)
})
