/**
 * As many clients as a node accepts, almost all of them idle. `npm run bench -- connections`
 * measures their cost.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { CONNECTIONS_LIMIT } from "../../src/redis/server/Server.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import type { RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"

/** Number of open files of this process, or of a node, besides connections. */
const RESERVED_FILES = 200

/** Less than the length of the queue of unaccepted connections. */
const AT_ONCE = 250

/** Generous, because the test only checks that the memory is limited. */
const BYTES_PER_CONNECTION = 32 * 1024

/** The election timeout is long enough that a busy machine does not cause an election. */
const slowElections = { flags: ["--election-timeout", "1000"] }

afterEach(cleanUp)

interface Report {
  readonly userLimits: { readonly open_files: { readonly soft: number | "unlimited" } }
}

/** Warns if this machine allows fewer connections. */
const connectionsHere = (): number => {
  const { userLimits } = process.report.getReport() as unknown as Report
  const files = userLimits.open_files.soft
  if (files === "unlimited" || files >= CONNECTIONS_LIMIT + RESERVED_FILES) return CONNECTIONS_LIMIT
  console.warn(`REDUCED: ${CONNECTIONS_LIMIT} connections: a process may open ${files} files here`)
  return files - RESERVED_FILES
}

const infoOf = async (client: RespClient, name: string): Promise<number> =>
  Number(new RegExp(`^${name}:(\\d+)`, "m").exec(String(await client.send("INFO")))![1])

const connectAll = async (node: Node, count: number): Promise<ReadonlyArray<RespClient>> => {
  const clients: Array<RespClient> = []
  while (clients.length < count) {
    const some = Math.min(AT_ONCE, count - clients.length)
    clients.push(...await Promise.all(Array.from({ length: some }, () => node.connect())))
  }
  return clients
}

describe("a client of a node with the maximum number of idle clients", () => {
  it("is always served, while the idle clients need little memory and stay connected", async () => {
    const cluster = await Cluster.start(slowElections)
    const node = await cluster.leader()
    const active = await node.connect()
    const count = connectionsHere()
    const before = await infoOf(active, "used_memory_rss")

    let isOver = false
    let written = 0
    const serving = (async () => {
      while (!isOver) {
        written += 1
        assert.strictEqual(await active.send("SET", "k", String(written)), "OK")
        assert.strictEqual(await active.send("GET", "k"), String(written))
      }
    })()
    const idle = await connectAll(node, count - 1)
    isOver = true
    await serving
    // The last connections may not be accepted yet.
    while (await infoOf(active, "connected_clients") < count);
    const bytes = await infoOf(active, "used_memory_rss") - before
    assert.isBelow(bytes / count, BYTES_PER_CONNECTION)

    if (count === CONNECTIONS_LIMIT) {
      const [beyond] = await connectAll(node, 1)
      assert.deepStrictEqual(
        await beyond!.send("PING").catch(({ message }: Error) => message),
        new Refusal("ERR max number of clients reached")
      )
    }
    for (const client of [idle[0]!, idle.at(-1)!]) {
      assert.strictEqual(await client.send("GET", "k"), String(written))
    }
    assert.isTrue(idle.every((client) => client.isOpen))
    for (const client of idle) client.close()
    while (await infoOf(active, "connected_clients") > 1);
  })
})
