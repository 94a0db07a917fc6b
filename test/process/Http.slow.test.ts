/** `--http`: the routes for probes, on real processes. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { once } from "node:events"
import * as Net from "node:net"
import { CONNECTIONS_LIMIT } from "../../src/cli/http/HttpPort.ts"
import { cleanUp, Cluster, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { answers, ANY_PORT, get, urlOf } from "./Http.ts"

afterEach(cleanUp)

const connect = async (node: Node): Promise<Net.Socket> => {
  const socket = Net.connect(Number(new URL(await urlOf(node)).port), "127.0.0.1")
  await once(socket, "connect")
  return socket.on("error", () => {}).resume()
}

describe("a node with --http", () => {
  it("is alive without a majority, and ready only with one", async () => {
    const cluster = await Cluster.make({ flags: ANY_PORT, size: 2 })
    const [first, second] = cluster.nodes as [Node, Node]
    await first.start()
    assert.deepStrictEqual(await get(first, "/livez"), [200, "ok\n"])
    assert.deepStrictEqual(await get(first, "/readyz"), [503, "there is no leader\n"])
    await second.start()
    assert.deepStrictEqual(await answers(first, "/readyz", "ok\n"), [200, "ok\n"])
    await second.end("SIGKILL")
    assert.strictEqual((await get(first, "/readyz"))[0], 503)
    assert.deepStrictEqual(await get(first, "/livez"), [200, "ok\n"])
  })

  it("passes /leaderz only while it leads and is ready", async () => {
    const cluster = await Cluster.start({ flags: [...ANY_PORT, "--election-timeout", "5s"] })
    const first = await cluster.leader()
    const [next, third] = cluster.others(first) as [Node, Node]
    const NOT_LEADER = [503, "this node is not the leader\n"] as const
    await Promise.all([answers(first, "/leaderz", "ok\n"), answers(next, "/readyz", "ok\n")])
    assert.deepStrictEqual(await get(next, "/leaderz"), NOT_LEADER)
    await first.ask((client) => client.send("RAFT", "TRANSFER", next.id))
    assert.deepStrictEqual(await answers(next, "/leaderz", "ok\n"), [200, "ok\n"])
    assert.deepStrictEqual(await get(first, "/leaderz"), NOT_LEADER)
    // It remains the leader for an election timeout, but cannot confirm a read.
    for (const { program } of [first, third]) program.pause()
    assert.strictEqual((await get(next, "/leaderz"))[0], 503)
  })

  it("waits for a voter that only the leader reaches, unless that voter is dead", async () => {
    const ports = await freePorts(6)
    const peers = [0, 1, 2].map((at) => `n${at}=n${at}.test:${ports[at]}`).join()
    const nodes = [0, 1, 2].map((at) => {
      // For a follower, the name of the other follower leads to an address without a node.
      const resolver = `import dns from "node:dns"; const { lookup } = dns
        dns.lookup = (host, ...rest) => lookup(host === "n${
          3 - at
        }.test" ? "127.0.0.2" : "127.0.0.1", ...rest)
        process.getBuiltinModule("node:module").syncBuiltinESMExports()`
      const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(resolver)}`
      const flags = [
        ...ANY_PORT,
        "--protected-mode",
        "no",
        "--peers",
        peers,
        "--election-timeout",
        at === 0 ? "1000" : "8000"
      ]
      return new Node(`n${at}`, ports[3 + at]!, temporaryFolder(), flags, {
        environment: { NODE_OPTIONS }
      })
    })
    const [leader, old, fresh] = nodes as [Node, Node, Node]
    // Only n0 reaches all members, so it wins the first election.
    await Promise.all(nodes.map((node) => node.start()))
    await leader.raised()
    await fresh.end("SIGKILL")
    await answers(old, "/readyz", "ok\n")
    await fresh.start()
    await answers(fresh, "/readyz", "waits for a connection to n1, which the leader reaches")
    assert.deepStrictEqual(await get(old, "/readyz"), [200, "ok\n"])
    await old.end("SIGKILL")
    await answers(fresh, "/readyz", "ok\n")
  })

  it("is alive but not ready while it starts", async () => {
    const cluster = await Cluster.start({ flags: ANY_PORT, size: 1 })
    const joining = await cluster.joining("n2", cluster.nodes[0]!)
    cluster.nodes[0]!.program.pause()
    joining.launch()
    assert.deepStrictEqual(await get(joining, "/livez"), [200, "ok\n"])
    assert.deepStrictEqual(await get(joining, "/readyz"), [503, "this node is starting\n"])
    cluster.nodes[0]!.program.resume()
    await answers(joining, "/readyz", "ok\n")
  })

  it("outlives bad requests, and stops although a client has sent half of one", async () => {
    const node = (await Cluster.start({ flags: ANY_PORT, size: 1 })).nodes[0]!
    const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n"
    for (
      const start of ["PING\r\n", "GET /%zz HTTP/1.1\r\n", `GET /readyz HTTP/1.1\r\n${upgrade}`]
    ) {
      const socket = await connect(node)
      await once(socket.end(`${start}Host: a\r\n\r\n`), "close")
    }
    assert.strictEqual((await get(node, "/nothing"))[0], 404)
    assert.strictEqual((await fetch(`${await urlOf(node)}/livez`, { method: "POST" })).status, 404)
    const slow = await connect(node)
    slow.write("GET /livez HTTP/1.1\r\n")
    assert.deepStrictEqual(await get(node, "/livez"), [200, "ok\n"])
    const { program } = node
    assert.strictEqual((await node.end("SIGTERM")).code, 0)
    assert.notMatch(program.output, /level=(WARN|ERROR)/)
  })

  it("answers a probe while idle connections fill its port, and closes the oldest", async () => {
    const node = (await Cluster.start({ flags: ANY_PORT, size: 1 })).nodes[0]!
    const idle: Array<Net.Socket> = []
    while (idle.length < CONNECTIONS_LIMIT) idle.push(await connect(node))
    const closed = once(idle[0]!, "close")
    assert.deepStrictEqual(await get(node, "/livez"), [200, "ok\n"])
    await closed
    assert.strictEqual(idle.filter((socket) => socket.closed).length, 1)
  })

  it("does not start if the port is taken", async () => {
    const [port] = await freePorts(1)
    const other = Net.createServer().listen(port, "127.0.0.1")
    const cluster = await Cluster.make({ flags: ["--http", `127.0.0.1:${port}`], size: 1 })
    const program = cluster.nodes[0]!.launch()
    assert.strictEqual((await program.ended.finally(() => other.close())).code, 1)
    assert.include(
      program.output,
      `raftcache: port ${port} of 127.0.0.1 is already in use (EADDRINUSE)`
    )
  })
})
