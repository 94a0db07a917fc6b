/**
 * A load balancer like the Service of deploy/kubernetes.yaml: a node that fails its readiness
 * probes gets no new connections, and keeps those that it has.
 */
import { once } from "node:events"
import { connect, createServer } from "node:net"

export const HTTP_PORT = 7_180

const PROBE_MILLIS = 2_000
const FAILURE_THRESHOLD = 3
/** A real Service does not accept connections itself, so the client's timeout would apply. */
const CONNECT_MILLIS = 2_000

const isReady = ({ host }) =>
  fetch(`http://${host}:${HTTP_PORT}/readyz`, { signal: AbortSignal.timeout(PROBE_MILLIS) })
    .then(({ ok }) => ok, () => false)

/** All connections go to the first node until `spread` is called. */
export const startService = async (nodes) => {
  const failures = nodes.map(() => 0)
  const probe = async (node, at) => failures[at] = await isReady(node) ? 0 : failures[at] + 1
  setInterval(() => nodes.forEach(probe), PROBE_MILLIS)
  let candidates = nodes.slice(0, 1)
  let turn = 0
  const server = createServer({ noDelay: true }, (near) => {
    const ready = candidates.filter((_, at) => failures[at] < FAILURE_THRESHOLD)
    if (ready.length === 0) return near.destroy()
    const far = connect({ ...ready[turn++ % ready.length], noDelay: true, timeout: CONNECT_MILLIS })
    far.on("timeout", () => far.connecting && far.destroy(new Error("no connection")))
    for (const [from, to] of [[near, far], [far, near]]) from.on("error", () => to.end()).pipe(to)
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return {
    address: { host: "127.0.0.1", port: server.address().port },
    spread: () => candidates = nodes
  }
}
