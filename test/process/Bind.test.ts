/**
 * Nodes behind address translation, as in containers. Each listens on an address that the others
 * cannot reach. They connect to it through a relay on another address, like in Docker.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { join } from "node:path"
import { cleanUp, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { relay } from "./Relay.ts"

afterEach(cleanUp)

/** macOS has only one address for loopback. There, only the ports are translated. */
const INNER_HOST = process.platform === "darwin" ? "127.0.0.1" : "127.0.0.2"

/** On a busy machine, a shorter timeout would start an election in the middle of a write. */
const GENEROUS_TIMEOUTS = ["--election-timeout", "3000"]

describe("a node behind address translation", () => {
  it("listens on the address of --bind, and is a member with the address of --peers", async () => {
    const ids = ["n1", "n2", "n3"]
    const ports = await freePorts(9)
    const peers = ids.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join(",")
    const folder = temporaryFolder()
    const nodes = ids.map((id, at) => {
      const bind = ["--peers", peers, "--bind", `${INNER_HOST}:${ports[6 + at]}`]
      return new Node(id, ports[3 + at]!, join(folder, id), [...bind, ...GENEROUS_TIMEOUTS])
    })
    await Promise.all(
      ids.map((_, at) => relay(ports[at]!, { host: INNER_HOST, port: ports[6 + at]! }))
    )
    await Promise.all(nodes.map((node) => node.start()))
    await Promise.all(nodes.map((node) => node.program.said(/serves requests/)))
    const clients = await Promise.all(nodes.map((node) => node.connect()))
    for (const [at, client] of clients.entries()) {
      assert.strictEqual(await client.send("SET", "by", ids[at]!), "OK")
      for (const other of clients) assert.strictEqual(await other.send("GET", "by"), ids[at])
    }
  })
})
