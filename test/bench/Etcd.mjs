/**
 * Starts three etcd nodes on this machine, with TLS between them, and runs the load generator
 * (EtcdLoad.c) on one of them.
 */
import { once } from "node:events"
import * as Http2 from "node:http2"
import { join } from "node:path"
import * as Processes from "./Processes.mjs"

const SOURCE = join(import.meta.dirname, "EtcdLoad.c")

/** Compiles the load generator. Returns undefined if there is no compiler. */
export const compile = async (folder) => {
  const program = join(folder, "EtcdLoad")
  const output = await Processes.ask("cc", ["-O2", "-o", program, SOURCE])
  return output === undefined ? undefined : program
}

/** For the benchmarks that also run without etcd. */
export const isCompared = () => {
  if (!Processes.comparesWith("etcd")) return false
  Processes.need("etcdctl")
  return true
}

const statusAt = async (port) => {
  const words = ["--endpoints", `127.0.0.1:${port}`, "endpoint", "status", "--write-out", "json"]
  const output = await Processes.ask("env", ["ETCDCTL_API=3", "etcdctl", ...words])
  const [{ Status: status }] = JSON.parse(output ?? "[{}]")
  return status
}

/** `flags` are names and values. */
export const startCluster = async (folder, flags = {}) => {
  const ids = ["e1", "e2", "e3"]
  const ports = await Processes.freePorts(6)
  const peerUrlOf = (at) => `https://127.0.0.1:${ports[at]}`
  const peers = ids.map((id, at) => `${id}=${peerUrlOf(at)}`).join(",")
  const nodes = ids.map((id, at) => {
    const [peerUrl, clientUrl] = [peerUrlOf(at), `http://127.0.0.1:${ports[3 + at]}`]
    const words = Processes.flags({
      name: id,
      "data-dir": join(folder, id),
      "initial-cluster": peers,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "listen-client-urls": clientUrl,
      "advertise-client-urls": clientUrl,
      "quota-backend-bytes": 8 * 2 ** 30,
      ...flags
    })
    // etcd logs a lot even without errors.
    return {
      id,
      port: ports[3 + at],
      program: Processes.start("etcd", ["--peer-auto-tls", ...words], "ignore")
    }
  })
  const leader = await Processes.eventually(async () => {
    const all = await Promise.all(nodes.map(({ port }) => statusAt(port)))
    return nodes.find((_, at) => all[at]?.leader && all[at].leader === all[at].header.member_id)
  })
  return {
    nodes,
    leader,
    stop: () => Promise.all(nodes.map((node) => node.program.signal("SIGTERM")))
  }
}

/** Requests per second, and latencies in milliseconds. A get is linearizable. */
export const load = async (program, options) => {
  const { connections, keys, operation, port, seconds, valueBytes } = options
  const words = [port, operation, connections, seconds, valueBytes, keys]
  const measured = JSON.parse(await Processes.run(program, words))
  if (measured.failed > 0) throw new Error(`etcd failed ${measured.failed} requests`)
  return measured
}

const PUT = {
  ":method": "POST",
  ":path": "/etcdserverpb.KV/Put",
  "content-type": "application/grpc",
  te: "trailers"
}

const varInt = (value) => value < 128 ? [value] : [value & 127 | 128, ...varInt(value >> 7)]

/** The beginning of a gRPC message, up to the bytes of the value. */
const headOf = (key, valueBytes) => {
  const fields = [0x0a, key.length, ...Buffer.from(key), 0x12, ...varInt(valueBytes)]
  const head = Buffer.from([0, 0, 0, 0, 0, ...fields])
  head.writeUInt32BE(fields.length + valueBytes, 1)
  return head
}

/** Opens a connection. `put` resolves with whether it has succeeded. */
export const connect = (port) => {
  const session = Http2.connect(`http://127.0.0.1:${port}`)
  const put = async (key, value) => {
    const stream = session.request(PUT)
    let status
    stream.on("trailers", (trailers) => status = trailers["grpc-status"])
    stream.write(headOf(key, value.length))
    await once(stream.end(value).resume(), "close")
    return status === "0"
  }
  return { put, close: () => session.destroy() }
}

/** Like `load`, for values that need the flow control of HTTP/2, which EtcdLoad.c lacks. */
export const putLarge = async ({ connections, keys, port, requests, valueBytes }) => {
  const value = Buffer.alloc(valueBytes, "x")
  const beganAt = performance.now()
  let left = requests
  await Promise.all(Array.from({ length: connections }, async () => {
    const { close, put } = connect(port)
    while (left-- > 0) {
      if (!await put(`key:${left % keys}`, value)) throw new Error("etcd failed a request")
    }
    close()
  }))
  return { rate: 1_000 * requests / (performance.now() - beganAt) }
}
