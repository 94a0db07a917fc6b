/** An operator starts copies of production's folders at other addresses. */
import { cpSync } from "node:fs"
import { afterEach, expect, it } from "vitest"
import { cleanUp, Cluster, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const send = async (node: Node, ...words: ReadonlyArray<string>) => {
  const client = await node.connect()
  return await client.send(...words).finally(() => client.close())
}

const sites = async (environment = {}) => {
  const options = { flags: ["--election-timeout", "1000"], program: { environment } }
  const [production, staging] = [await Cluster.start(options), await Cluster.make(options)]
  expect(await send(production.nodes[0]!, "SET", "key", "old")).toBe("OK")
  production.nodes.forEach(({ folder }, at) =>
    cpSync(folder, staging.nodes[at]!.folder, {
      recursive: true,
      filter: (path) => !/lock-|\.tmp$/.test(path)
    })
  )
  return { production, staging }
}

it("the copies do not start, and production survives its next restart", async () => {
  const { production, staging } = await sites({ RAFTCACHE_CLUSTER_SECRET: "a".repeat(64) })
  for (const node of staging.nodes) {
    const program = node.launch()
    await program.said(/ready for Redis|raftcache: /)
    expect(program.output).toContain(`${node.id} already runs at`)
    expect(await program.ended).toMatchObject({ code: 1 })
  }
  await production.stop("SIGKILL")
  await production.complete()
  expect(await send(await production.agreed(), "GET", "key")).toBe("old")
})

it("the copy of a cluster of one node starts beside its original", async () => {
  const [production, staging] = [await Cluster.start({ size: 1 }), await Cluster.make({ size: 1 })]
  const [[original], [copy]] = [production.nodes as [Node], staging.nodes as [Node]]
  await send(original, "SET", "key", "old")
  await production.stop()
  cpSync(original.folder, copy.folder, { recursive: true })
  await production.complete()
  await send(original, "SET", "key", "new")
  await staging.complete()
  expect([await send(copy, "GET", "key"), await send(original, "GET", "key")])
    .toEqual(["old", "new"])
})

it("a single member that its copy has locked out is replaced", async () => {
  const { production, staging } = await sites()
  const [[n1, n2, n3], copy] = [production.nodes as [Node, Node, Node], staging.nodes[2]!]
  await production.stop()
  await Promise.all([n1.start(), copy.start()])
  await production.leader(n1)
  await n3.start()
  await n3.program.said(/went back in time/)
  const at = [n1, n3].map(({ redisPort }) => `127.0.0.1:${redisPort}`).join()
  await new Program(["doctor", "--at", at]).said(/n3 runs both at/)
  await copy.end("SIGTERM")
  await n3.end("SIGKILL")
  await n2.start()
  production.forget(n3)
  await (await production.joining("n4", n1, "--replaces n3")).start()
  expect(await send(await production.agreed(), "GET", "key")).toBe("old")
})

it("production is recovered after the copies have locked it out", async () => {
  const { production, staging } = await sites()
  const [n1, n2, n3] = production.nodes as [Node, Node, Node]
  expect(await send(n1, "SET", "key", "new")).toBe("OK")
  expect(await send(n1, "GET", "key")).toBe("new")
  await production.stop()
  await n1.start()
  // A copy cannot find an original that is down.
  for (const copy of staging.nodes.slice(1)) {
    await copy.start()
    await production.leader(n1)
    await copy.end("SIGTERM")
  }
  for (const original of [n2, n3]) {
    await original.launch().said(/went back in time.*keep all folders.*#locked-out-by-a-copy/)
  }

  await production.stop()
  const [[peerPort], to] = [await freePorts(1), temporaryFolder()]
  const listen = `127.0.0.1:${peerPort}`
  const words = ["recover", "--data", n1.folder, "--to", to, "--listen", listen, "--force"]
  expect(await new Program(words).ended).toMatchObject({ code: 0 })
  const first = new Node("n1", n1.redisPort, to, ["--peers", `n1=${listen}`])
  production.nodes = [first]
  await first.start()
  for (const { id } of [n2, n3]) await (await production.joining(id, first)).start()
  expect(await send(await production.agreed(), "GET", "key")).toBe("new")
})
