/** A service that reads a template from a file, and sends a message for each request. */
import { readFile } from "node:fs/promises"
import { createServer } from "node:http"
import { connect } from "raftcache/promise"
import { outbox } from "./Outbox.js"

const cache = await connect({ at: "127.0.0.1:6379", requestTimeout: "2m" })

createServer(async (_, response) => {
  const template = await readFile("template.txt", "utf8")
  outbox.push(template.replace("NUMBER", String(await cache.increment("orders"))))
  response.end("sent")
}).listen(3000)
