/**
 * Unmodified client libraries, in each of their three modes: for a single server, for a Redis
 * Cluster, and for servers monitored by Redis Sentinel. In each mode, the leader is killed while
 * they write.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import * as Io6 from "ioredis"
import * as Io5 from "ioredis-5"
import { setTimeout } from "node:timers/promises"
import * as NodeRedis6 from "redis"
import * as NodeRedis5 from "redis-5"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"

const HOST = "127.0.0.1"
const BEFORE = 20
const AFTER = 50
/** Delay between two attempts of the same write. */
const PAUSE_MILLIS = 50

const shared = Cluster.shared()

afterAll(cleanUp)

interface Client {
  readonly library: string
  readonly set: (key: string, value: string) => Promise<unknown>
  readonly get: (key: string) => Promise<unknown>
  readonly close: () => unknown
}

/** The common interface of all libraries. */
interface Connected {
  readonly set: Client["set"]
  readonly get: Client["get"]
  readonly on: (event: "error", listener: () => void) => unknown
}

type Connect = (nodes: ReadonlyArray<Node>) => Promise<Client>

const addresses = (nodes: ReadonlyArray<Node>) =>
  nodes.map(({ redisPort }) => ({ host: HOST, port: redisPort }))

const urlOf = ({ redisPort }: Node): string => `redis://${HOST}:${redisPort}`

const wrap = (library: string, client: Connected, close: Client["close"]): Client => {
  // The library reconnects after an error.
  client.on("error", () => {})
  return {
    library,
    set: (key, value) => client.set(key, value),
    get: (key) => client.get(key),
    close
  }
}

const io = (library: string, client: Connected & { disconnect: () => void }) =>
  wrap(library, client, () => client.disconnect())

const nodeRedis = async (
  library: string,
  client: Connected & { connect: () => Promise<unknown>; destroy: () => unknown }
) => {
  const wrapped = wrap(library, client, () => client.destroy())
  await client.connect()
  return wrapped
}

const GROUP = "raftcache"

/** Each client connects to the first node, which need not be the leader. */
const plain: ReadonlyArray<Connect> = [
  async ([node]) => io("ioredis 5", new Io5.Redis(urlOf(node!))),
  async ([node]) => io("ioredis 6", new Io6.Redis(urlOf(node!))),
  ([node]) => nodeRedis("node-redis 5", NodeRedis5.createClient({ url: urlOf(node!) })),
  ([node]) => nodeRedis("node-redis 6", NodeRedis6.createClient({ url: urlOf(node!) }))
]

const cluster5: Connect = (nodes) =>
  nodeRedis(
    "node-redis 5",
    NodeRedis5.createCluster({ rootNodes: nodes.map((node) => ({ url: urlOf(node) })) })
  )

const cluster: ReadonlyArray<Connect> = [
  async (nodes) => io("ioredis 5", new Io5.Cluster(addresses(nodes))),
  async (nodes) => io("ioredis 6", new Io6.Cluster(addresses(nodes))),
  (nodes) =>
    nodeRedis(
      "node-redis 6",
      NodeRedis6.createCluster({ rootNodes: nodes.map((node) => ({ url: urlOf(node) })) })
    )
]

const sentinel: ReadonlyArray<Connect> = [
  async (nodes) => io("ioredis 5", new Io5.Redis({ sentinels: addresses(nodes), name: GROUP })),
  async (nodes) => io("ioredis 6", new Io6.Redis({ sentinels: addresses(nodes), name: GROUP })),
  (nodes) =>
    nodeRedis(
      "node-redis 5",
      NodeRedis5.createSentinel({ sentinelRootNodes: addresses(nodes), name: GROUP })
    ),
  (nodes) =>
    nodeRedis(
      "node-redis 6",
      NodeRedis6.createSentinel({ sentinelRootNodes: addresses(nodes), name: GROUP })
    )
]

/** Writes `count` keys in sequence, and repeats each write until it is acknowledged. */
const write = async (client: Client, name: string, count: number): Promise<void> => {
  for (let at = 0; at < count;) {
    try {
      await client.set(`${client.library} ${name} ${at}`, String(at))
      at += 1
    } catch {
      // If the connection breaks, the outcome is unknown, so the write is repeated.
      await setTimeout(PAUSE_MILLIS)
    }
  }
}

const verify = async (client: Client, name: string, count: number): Promise<void> => {
  for (let at = 0; at < count; at++) {
    const key = `${client.library} ${name} ${at}`
    assert.strictEqual(await client.get(key), String(at), key)
  }
}

const all = (clients: ReadonlyArray<Client>, act: (client: Client) => Promise<void>) =>
  Promise.all(clients.map(act))

describe("clients of all libraries continue when the leader is killed", () => {
  it.each([
    ["one server, which is any node", plain],
    ["a Redis Cluster", cluster],
    ["servers that Redis Sentinel watches", sentinel]
  ])("in the mode for %s", async (mode, ways) => {
    const { leader, nodes } = await start()
    const clients = await Promise.all(ways.map((connect) => connect(nodes)))
    const [before, after] = [`${mode} before`, `${mode} after`]
    await all(clients, (client) => write(client, before, BEFORE))
    await leader.end("SIGKILL")
    await all(clients, (client) => write(client, after, AFTER))
    for (const [name, count] of [[before, BEFORE], [after, AFTER]] as const) {
      await all(clients, (client) => verify(client, name, count))
    }
    for (const client of clients) client.close()
  })

  // It reloads the slots only after MOVED, which the nodes do not send here.
  it("in the Redis Cluster mode of node-redis 5, once the node has restarted", async () => {
    const { leader, nodes } = await start()
    const client = await cluster5(nodes)
    await write(client, "before", BEFORE)
    await leader.end("SIGKILL")
    const after = write(client, "after", AFTER)
    await leader.start()
    await after
    await verify(client, "after", AFTER)
    client.close()
  })
})

/** The nodes of a cluster, the leader last. */
const start = async () => {
  const started = await shared()
  const leader = await started.leader()
  return { leader, nodes: [...started.others(leader), leader] }
}
