import Database from "better-sqlite3"
import { eq } from "drizzle-orm"
import { drizzle } from "drizzle-orm/better-sqlite3"
import { integer, sqliteTable, text } from "drizzle-orm/sqlite-core"
import express from "express"
import { connect } from "raftcache/promise"
const table = sqliteTable("products", { id: integer().primaryKey(), name: text() })
const db = drizzle(
  new Database(":memory:").exec(
    "create table products (id integer primary key, name text); insert into products values (1, 'tea')"
  )
)
const cache = await connect({ at: process.env.REDIS_URL, wait: false })
const products = cache.cached({
  prefix: "p:",
  ttl: "2s",
  load: async (id) => db.select().from(table).where(eq(table.id, id)).get()
})
express().get("/", async (_, response) => response.json(await products.get(1))).listen(
  process.env.PORT,
  process.env.HOST
)
