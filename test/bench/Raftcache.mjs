/**
 * Starts three raftcache nodes on this machine, connects to them, and runs redis-benchmark.
 */
import { randomBytes } from "node:crypto"
import * as Net from "node:net"
import { setTimeout } from "node:timers/promises"
import * as Processes from "./Processes.mjs"

/** The length of a bulk string that stands for a missing value. */
const ABSENT = -1

/**
 * The end of the first reply in `text`, which is a line or a bulk string. Undefined if the reply is
 * incomplete.
 */
export const endOfReply = (text) => {
  const line = text.indexOf("\r\n")
  if (line === -1) return undefined
  const bytes = text[0] === "$" ? Number(text.slice(1, line)) : ABSENT
  const end = line + 2 + (bytes === ABSENT ? 0 : bytes + 2)
  return end <= text.length ? end : undefined
}

/** Opens a connection. `send` resolves with the raw reply, or with undefined if there is none. */
export const connect = (port) => {
  const waiting = []
  let received = ""
  const socket = Net.connect({ host: "127.0.0.1", port, noDelay: true })
  socket.setEncoding("latin1")
  socket.on("error", () => {})
  socket.on("close", () => {
    for (const resolve of waiting.splice(0)) resolve(undefined)
  })
  socket.on("data", (text) => {
    received += text
    for (let end = endOfReply(received); end !== undefined; end = endOfReply(received)) {
      waiting.shift()?.(received.slice(0, end).trimEnd())
      received = received.slice(end)
    }
  })
  return {
    close: () => socket.destroy(),
    send: (command) =>
      new Promise((resolve) => {
        if (socket.destroyed) return resolve(undefined)
        waiting.push(resolve)
        socket.write(`${command}\r\n`)
      })
  }
}

/** The reply to one command, or undefined if the node does not answer. */
export const sendTo = async (port, command) => {
  const client = connect(port)
  const reply = await client.send(command)
  client.close()
  return reply
}

/** A field of `INFO` on a node. Undefined if the node is down or does not know the value. */
export const ask = async (port, name, section = "raft") => {
  const text = await sendTo(port, `INFO ${section}`)
  return new RegExp(`^${name}:(\\S+)`, "m").exec(text ?? "")?.[1]
}

const CATCH_UP_MILLIS = 600_000
const POLL_MILLIS = 50

/** Waits until the node serves a linearizable read, which takes long with a large store. */
export const caughtUp = async ({ id, program, redisPort }) => {
  const deadline = performance.now() + CATCH_UP_MILLIS
  while (await sendTo(redisPort, "EXISTS absent") !== ":0") {
    if (program.hasEnded || performance.now() > deadline) throw new Error(`${id} does not serve`)
    await setTimeout(POLL_MILLIS)
  }
}

/** Ends the nodes with `kill -9`, and starts them. Returns the seconds until all serve reads. */
export const restart = async (cluster) => {
  await cluster.stop("SIGKILL")
  const beganAt = performance.now()
  for (const node of cluster.nodes) node.launch()
  await Promise.all(cluster.nodes.map(caughtUp))
  return (performance.now() - beganAt) / 1_000
}

/** Every cluster on several machines has a secret, so those of the benchmarks have one, too. */
export const SECRET = randomBytes(32).toString("hex")

/**
 * The options are those of the harness, but `flags` are names and values. Resolves when all nodes
 * serve clients.
 */
export const startCluster = async ({ flags, hasSecret = true, program, ...options } = {}) => {
  const secret = hasSecret ? { RAFTCACHE_CLUSTER_SECRET: SECRET } : {}
  const cluster = await Processes.Cluster.make({
    flags: Processes.flags({ "log-level": "error", ...flags }),
    program: { errors: "inherit", ...program, environment: { ...secret, ...program?.environment } },
    ...options
  })
  await cluster.heal()
  return cluster
}

export const startEmbedded = (api) => Processes.startEmbedded(api, { secret: SECRET })

/** Requests per second, and latencies in milliseconds. With `caFile`, the clients use TLS. */
export const load = async (options) => {
  const { connections, keys, operation, pipeline = 1, port, requests, valueBytes } = options
  const words = `-p ${port} -t ${operation} -n ${requests} -c ${connections} ` +
    `-d ${valueBytes} -r ${keys} -P ${pipeline} --csv`
  const tls = options.caFile === undefined ? [] : ["--tls", "--cacert", options.caFile]
  const output = await Processes.run("redis-benchmark", [...words.split(" "), ...tls])
  const [names, values] = output.trim().split("\n").map((line) =>
    line.split(",").map((cell) => cell.replaceAll("\"", ""))
  )
  const value = (name) => Number(values[names.indexOf(name)])
  return { rate: value("rps"), p50: value("p50_latency_ms"), p99: value("p99_latency_ms") }
}

const FILLING = { operation: "set", connections: 32, pipeline: 4, keys: 1e9, valueBytes: 4_000 }
const KEY_BYTES = FILLING.valueBytes + 60

/** Writes `mb` MiB of new keys. */
export const fillStore = (port, mb) =>
  load({ ...FILLING, port, requests: Math.round(mb * 2 ** 20 / KEY_BYTES) })
