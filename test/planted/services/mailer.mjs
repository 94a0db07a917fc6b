import { Queue, Worker } from "bullmq"
import Redis from "ioredis"
import pino from "pino"
const log = pino()
const connection = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null }).on(
  "error",
  () => {}
)
await new Queue("mail", { connection }).on("error", () => {}).upsertJobScheduler("digest", {
  every: 1000
})
const worker = new Worker("mail", async (job) => {
  log.info({ job: job.id })
  await connection.incr("done")
}, { connection }).on("error", () => {})
process.on("SIGTERM", async () => {
  await worker.close()
  process.exit(0)
})
