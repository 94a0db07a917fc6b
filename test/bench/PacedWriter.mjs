/**
 * A process that writes at a steady pace to a Redis port: `node PacedWriter.mjs PORT PER-SECOND`.
 * At SIGTERM, it prints how many writes a second were acknowledged.
 */
import IoRedis from "ioredis"
import { VALUE } from "../process/EmbeddedApis.mjs"
import { KEYS } from "../process/Rate.mjs"

const [port, perSecond] = process.argv.slice(2).map(Number)
const client = new IoRedis(port, "127.0.0.1")
await client.ping()

const beganAt = performance.now()
const seconds = () => (performance.now() - beganAt) / 1_000
let [sent, done] = [0, 0]
// Timers are late, so it catches up.
setInterval(() => {
  while (sent < seconds() * perSecond) client.set(`other${sent++ % KEYS}`, VALUE).then(() => done++)
}, 1_000 / perSecond)

process.once("SIGTERM", () => {
  console.log(`${Math.round(done / seconds())} a second`)
  process.exit()
})
console.log("writes")
