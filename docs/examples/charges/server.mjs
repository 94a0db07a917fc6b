/**
 * A service that charges the order ID at `POST /ID`. A client repeats a request that has failed.
 * With CARELESS=1 it has a bug, which server.test.mjs finds.
 */
import { createServer } from "node:http"
import { connect } from "raftcache/promise"

const { CACHE_AT = "127.0.0.1:6379", CARELESS, PORT = 3000 } = process.env

const cache = await connect({ at: CACHE_AT, wait: false })

/** The bug: if the process dies before the order is marked, the next request charges it again. */
const chargeThenMark = async (id) => {
  if (await cache.get(`paid:${id}`)) return
  await cache.increment(`charges:${id}`)
  await cache.set(`paid:${id}`, "yes")
}

/** The fix: one transaction does both. */
const chargeOnce = (id) =>
  cache.transaction((tx) => {
    if (tx.get(`paid:${id}`)) return
    tx.set(`charges:${id}`, String(Number(tx.get(`charges:${id}`) ?? 0) + 1))
    tx.set(`paid:${id}`, "yes")
  })

const charge = CARELESS ? chargeThenMark : chargeOnce

const server = createServer(({ method, url }, response) => {
  if (method !== "POST") return response.writeHead(405).end()
  charge(url.slice(1)).then(
    () => response.end("paid\n"),
    ({ message }) => response.writeHead(503, { "content-type": "text/plain" }).end(message)
  )
}).listen(PORT, "127.0.0.1")

process.on("SIGTERM", () => server.close(() => cache.close()))
