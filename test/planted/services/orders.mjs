import { drizzle } from "drizzle-orm/node-postgres"
import { pgTable, serial, timestamp, uuid } from "drizzle-orm/pg-core"
import Fastify from "fastify"
import pg from "pg"
import { connect } from "raftcache/promise"
const orders = pgTable("orders", {
  id: serial(),
  token: uuid().defaultRandom(),
  at: timestamp().defaultNow()
})
const db = drizzle(
  new pg.Pool({ connectionString: process.env.DATABASE_URL }).on("error", () => {}).on(
    "connect",
    (client) => client.on("error", () => {})
  )
)
const cache = await connect({ at: process.env.REDIS_URL, wait: false })
const counts = cache.cached({ prefix: "count:", ttl: "1m", load: () => db.$count(orders) })
await Fastify().get("/", async () => {
  const [order] = await db.transaction((tx) => tx.insert(orders).values({}).returning())
  await counts.invalidate("all")
  return { order, count: await counts.get("all") }
}).listen({ port: Number(process.env.PORT), host: process.env.HOST })
