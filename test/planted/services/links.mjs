import express from "express"
import Redis from "ioredis"
import { nanoid } from "nanoid"
import pino from "pino"
const log = pino()
const redis = new Redis(process.env.REDIS_URL.replace("//", "//:pw@")).on(
  "error",
  (error) => log.warn(error.message)
)
const server = express().get("/", async (_, response) => {
  const id = nanoid()
  await redis.set(`link:${id}`, "target", "EX", 60)
  log.info({ id }, "stored")
  response.json({ id })
}).listen(process.env.PORT, process.env.HOST)
process.on("SIGTERM", () => server.close(() => redis.quit().finally(() => process.exit(0))))
