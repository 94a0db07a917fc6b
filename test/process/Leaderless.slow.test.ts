/** Real nodes that lose their leader, because their peers fall silent or are stopped. */
import { afterEach, assert, expect, it, onTestFinished } from "vitest"
import { connect, open } from "../../src/promise/index.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"
import { RespClient } from "./RespClient.ts"

afterEach(cleanUp)

const flags = ["--leaderless-timeout", "2s"]
const REFUSED = { message: expect.stringMatching(/^CLUSTERDOWN/) }

const closing = (client: RespClient) => eventually(async () => !client.isOpen || undefined)

it("keeps its clients while its peers refuse connections, but not once they are silent", async () => {
  // A peer counts as silent after 2 to 3 s, so only a longer timeout decides the delay by itself.
  const cluster = await Cluster.start({ flags: ["--leaderless-timeout", "3500ms"] })
  const [node, ...peers] = cluster.nodes
  const client = await node!.connect()
  await Promise.all(peers.map((peer) => peer.end("SIGKILL")))
  expect(await client.send("GET", "a")).toMatchObject(REFUSED)
  expect(await client.send("PING")).toBe("PONG")
  await cluster.complete()
  await cluster.agreed()
  expect(await client.send("SET", "a", "1")).toBe("OK")
  const spared = await connect({ at: `127.0.0.1:${node!.redisPort}`, log: () => {} })
  onTestFinished(() => spared.close())
  await spared.set("a", "2")
  for (const { program } of peers) program.pause()
  await closing(client)
  const [line] = await node!.program.said(/closing the Redis connections .*/)
  expect(line).toMatch(/\(1 now\).* no leader for 3\.5 s\./)
})

it.each(["source", "destination"])("an import survives a lost quorum of its %s", async (side) => {
  const [troubled, healthy] = [await Cluster.start({ flags }), await Cluster.start({ size: 1 })]
  const [node, ...peers] = troubled.nodes
  const [from, to] = side === "source" ? [node!, healthy.nodes[0]!] : [healthy.nodes[0]!, node!]
  const witness = await node!.connect()
  await witness.send("GET", "a")
  await from.ask((client) => client.send("SET", "before", "1"))
  const where = [
    "--from",
    `redis://127.0.0.1:${from.redisPort}`,
    "--at",
    `127.0.0.1:${to.redisPort}`
  ]
  const importer = new Program(["import", "--follow", ...where])
  await importer.said(/Following the source/)
  for (const { program } of peers) program.pause()
  await closing(witness)
  for (const { program } of peers) program.resume()
  await troubled.agreed()
  await (await from.connect()).send("SET", "after", "1")
  assert.strictEqual((await importer.signal("SIGINT")).code, 0, importer.output)
  expect(await to.ask((client) => client.send("MGET", "before", "after"))).toEqual(["1", "1"])
})

it("an embedded node takes the timeout from its options", async () => {
  const cluster = await Cluster.start()
  const [listen, port] = await freePorts(2)
  const logged: Array<string> = []
  const cache = await open({
    id: "n4",
    data: temporaryFolder(),
    join: { at: `127.0.0.1:${cluster.nodes[0]!.redisPort}`, listen: `127.0.0.1:${listen}` },
    redis: { port: port!, leaderlessTimeout: "3700ms" },
    log: (_, message) => logged.push(message)
  })
  onTestFinished(() => cache.close())
  const client = await RespClient.connect(port!)
  expect(await client.send("SET", "a", "1")).toBe("OK")
  for (const { program } of cluster.nodes) program.pause()
  await closing(client)
  const warning = await eventually(async () => logged.find((line) => line.startsWith("closing")))
  expect(warning).toContain("no leader for 3.7 s")
})
