/** Links with a delay, and a cluster that has only such links. */
import { once } from "node:events"
import * as Net from "node:net"
import { join } from "node:path"
import * as Processes from "./Processes.mjs"
import { SECRET } from "./Raftcache.mjs"

export const TRIP_MILLIS = 40
export const IDS = ["n1", "n2", "n3"]

export const local = (port) => `127.0.0.1:${port}`

const pass = (from, into, millis) =>
  from.setNoDelay()
    .on("error", () => {})
    .on("data", (bytes) => setTimeout(() => into.write(bytes), millis))
    .on("close", () => setTimeout(() => into.destroy(), millis))

/** Returns a port that leads to `port` with this round trip. */
export const delayed = async (port, tripMillis = TRIP_MILLIS) => {
  if (tripMillis === 0) return port
  const server = Net.createServer((near) => {
    const far = Net.connect(port, "127.0.0.1")
    pass(near, far, tripMillis / 2)
    pass(far, near, tripMillis / 2)
  })
  await once(server.listen(0, "127.0.0.1").unref(), "listening")
  return server.address().port
}

export const startNodes = async (folder, sync) => {
  const ports = await Processes.freePorts(2 * IDS.length)
  const far = await Promise.all(ports.map((port) => delayed(port)))
  const nodes = IDS.map((id, at) => {
    const flags = Processes.flags({
      peers: IDS.map((each, other) => `${each}=${local(far[other])}`).join(","),
      bind: local(ports[at]),
      announce: local(far[IDS.length + at]),
      "election-timeout": 3_000,
      sync
    })
    return new Processes.Node(id, ports[IDS.length + at], join(folder, id), flags, {
      environment: { RAFTCACHE_CLUSTER_SECRET: SECRET }
    })
  })
  await Promise.all(nodes.map((node) => node.start()))
  await Promise.all(nodes.map((node) => node.raised()))
  return nodes
}
