/** A service that counts its requests. */
import { createServer } from "node:http"
import { connect } from "raftcache/promise"

const cache = await connect({ at: "127.0.0.1:6379", requestTimeout: "2m" })

createServer(async (_, response) => {
  response.end(String(await cache.increment(process.env.COUNTER!)))
}).listen(3000)
