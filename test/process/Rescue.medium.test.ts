/**
 * The commands that an operator needs in a disaster, one after the other on real processes. Each
 * also has a slow test of its own.
 */
import { createServer } from "node:net"
import { afterEach, assert, expect, it, onTestFinished } from "vitest"
import { cleanUp, Cluster, freePorts, Node, raftInfo, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const run = async (expectedCode: number, ...words: Array<string>) => {
  const program = new Program(words)
  assert.strictEqual((await program.ended).code, expectedCode, program.output)
  return program.output
}

const at = (
  ...nodes: Array<Node>
) => ["--at", nodes.map((it) => `127.0.0.1:${it.redisPort}`).join()]

const send = async (node: Node, ...commands: Array<string>) => {
  const client = await node.connect()
  const replies = []
  for (const each of commands) replies.push(await client.send(...each.split(" ")))
  client.close()
  return replies
}

const dataAt = (node: Node) =>
  send(node, "GET a", "HGET h f", "LRANGE l 0 -1", "EXPIRETIME a", "GET late")

const EARLY = ["1", "v", ["x", "y"], 9_000_000_000]

/** Starts a cluster of one node from the folder that the command makes. */
const startFrom = async (id: string, ...command: Array<string>) => {
  const [[port, redisPort], folder] = [await freePorts(2), temporaryFolder()]
  await run(0, ...command, folder, "--listen", `127.0.0.1:${port}`)
  const node = new Node(id, redisPort!, folder, ["--peers", `${id}=127.0.0.1:${port}`])
  await node.start()
  return node
}

it("rescues the data of a cluster that loses one node, and then its quorum", async () => {
  const cluster = await Cluster.start({ flags: ["--election-timeout", "1000"] })
  const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
  const [all, folder] = [at(n1, n2, n3), temporaryFolder()]
  await n2.raised()
  await send(n2, "SET a 1 EXAT 9000000000", "HSET h f v", "RPUSH l x y")

  await n1.end("SIGKILL")
  await cluster.agreed([n2, n3])
  expect(await run(1, "doctor", ...all)).toContain("is the leader, but n1 is down")
  expect(await run(0, "backup", `${folder}/backup`, ...all)).toContain("cannot serve the command")
  await run(0, "export", `${folder}/dump.rdb`, ...all)
  await send(n3, "SET late 2")

  await n2.end("SIGKILL")
  await eventually(async () => (await n3.ask(raftInfo))?.["leader_id"] === "" || undefined)
  expect(await run(1, "doctor", ...all)).toContain("no leader: n1 and n2 cannot be reached")
  const restored = await startFrom("r1", "restore", `${folder}/backup`, "--id", "r1", "--data")
  expect(await dataAt(restored)).toEqual([...EARLY, null])

  // The first of these nodes is down, and the second has no quorum.
  await send(restored, "FLUSHALL")
  await run(
    0,
    "import",
    "--ignore-cluster-mode",
    "--from",
    `${folder}/dump.rdb`,
    ...at(n1, n3, restored)
  )
  expect(await dataAt(restored)).toEqual([...EARLY, null])

  await n3.end("SIGTERM")
  const recovered = await startFrom("n3", "recover", "--force", "--data", n3.folder, "--to")
  expect(await dataAt(recovered)).toEqual([...EARLY, "2"])
  await run(
    0,
    "import",
    "--replace",
    "--from",
    `redis://127.0.0.1:${recovered.redisPort}`,
    ...at(restored)
  )
  expect(await dataAt(restored)).toEqual([...EARLY, "2"])
}, 240_000)

/** A stand-in for a node. It closes the connection if `reply` returns nothing. */
const serve = async (reply: (request: string) => string | void) => {
  const [port] = await freePorts(1)
  const server = createServer((socket) =>
    socket.on("error", () => {}).on("data", (request) => {
      const text = reply(String(request))
      if (text === undefined) socket.end()
      else socket.write(text)
    })
  ).listen(port, "127.0.0.1")
  onTestFinished(() => void server.close())
  return `127.0.0.1:${port}`
}

it("does not repeat a change at another node if its outcome is unknown", async () => {
  let changes = 0
  const node = await serve((request) => request.includes("TRANSFER") ? void changes++ : "+OK\r\n")
  await run(1, "transfer", "--at", `${node},redis://${node}`)
  expect(changes).toBe(1)
})

it("skips a node without a leader for a user who may not read", async () => {
  const nodes = await Promise.all(["", "n2"].map((leader) =>
    serve((request) => {
      if (request.includes("MEMBERS")) return `*2\r\n+leader_id\r\n+${leader}\r\n`
      return request.includes("TRANSFER") && leader ? "+n3\r\n" : "-NOPERM no\r\n"
    })
  ))
  expect(await run(0, "transfer", "--at", nodes.join())).toContain("it knows no leader")
})

it("reports a missing password rather than a node that is down", async () => {
  const nodes = [await serve(() => {}), await serve(() => "-NOAUTH Authentication required.\r\n")]
  expect(await run(1, "members", "--at", nodes.join())).toContain("--password-file")
})

it.each(["doctor", "members remove n4"])("%s fails if it is interrupted", async (command) => {
  const node = await serve(() => (void program.signal("SIGINT"), ""))
  const program: Program = new Program([...command.split(" "), "--at", node])
  expect((await program.ended).code).toBe(1)
  expect(program.output).toContain("interrupted")
})
