import Fastify from "fastify"
import { createClient } from "redis"
import { v7 } from "uuid"
const app = Fastify({ logger: true })
const redis = await createClient({ url: process.env.REDIS_URL }).on(
  "error",
  (error) => app.log.warn(error.message)
).connect()
app.get("/", async () => {
  const id = v7()
  await redis.hSet("carts", id, "{}")
  return { id }
})
await app.listen({ port: Number(process.env.PORT), host: process.env.HOST })
