/**
 * `npm run bench -- threads`: estimates what a second thread for the sockets of clients would give
 * (docs/adr/0024-one-thread.md). This process plays that thread for a single node: it serves the
 * clients' sockets, and passes their requests to the node in batches, on one connection. Linux only.
 */
import { once } from "node:events"
import { connect, createServer } from "node:net"
import * as Resp from "../../src/wire/Resp.ts"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

const ROUNDS = 5
const LOAD = { connections: 256, keys: 10_000, requests: 50_000, valueBytes: 256 }

/** Accepts clients that wait for each reply, and returns the port. */
const startFront = async (port) => {
  const node = connect({ host: "127.0.0.1", port, noDelay: true }).setEncoding("latin1")
  const waiting = []
  let replies = ""
  node.on("data", (text) => {
    replies += text
    for (let end; (end = Raftcache.endOfReply(replies)) !== undefined;) {
      waiting.shift().write(replies.slice(0, end), "latin1")
      replies = replies.slice(end)
    }
  })
  const pass = (client, pieces) => {
    if (node.writableCorked === 0) {
      node.cork()
      setImmediate(() => node.uncork())
    }
    waiting.push(client)
    for (const piece of pieces) node.write(piece)
  }
  const server = createServer({ noDelay: true }, (client) => {
    const parser = new Resp.Parser()
    const pieces = []
    client.on("error", () => {})
    client.on("data", (piece) => {
      pieces.push(piece)
      parser.push(piece)
      while (parser.next() === "Request") {
        // redis-benchmark begins with CONFIG GET, and needs no settings.
        if (parser.request[0].length === "CONFIG".length) client.write("*2\r\n+\r\n+\r\n")
        else pass(client, pieces.splice(0))
      }
    })
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return server.address().port
}

const cluster = await Raftcache.startCluster({ size: 1 })
const node = await cluster.agreed()
const ports = { "one thread": node.redisPort, "two threads": await startFront(node.redisPort) }

/** Requests per second, and the processor time of each on the node and in this process. */
const measure = async (operation, port) => {
  const seconds = () => [node.program, process].map(Processes.processorSeconds)
  const before = seconds()
  const { rate } = await Raftcache.load({ ...LOAD, operation, port })
  return [rate, ...seconds().map((after, at) => 1e6 * (after - before[at]) / LOAD.requests)]
}

console.log(row("", ["requests/s", "node, µs", "second, µs"]))
for (const operation of ["set", "get"]) {
  const all = Object.entries(ports).map(([name, port]) => ({ name, port, runs: [] }))
  for (let round = 0; round < ROUNDS; round++) {
    for (const { port, runs } of all) runs.push(await measure(operation, port))
  }
  for (const { name, runs } of all) {
    const cells = runs[0].map((_, at) => median(runs.map((run) => run[at])).toFixed(0))
    console.log(row(`${operation}, ${name}`, cells))
  }
}
await cluster.stop()
process.exit(0)
