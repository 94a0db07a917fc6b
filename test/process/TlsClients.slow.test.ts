/**
 * Unmodified clients with TLS and a certificate of their own, set up as docs/security.md says,
 * while the leader is killed.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import * as Io6 from "ioredis"
import * as Io5 from "ioredis-5"
import { once } from "node:events"
import * as NodeRedis6 from "redis"
import * as NodeRedis5 from "redis-5"
import * as Certificates from "../live/Certificates.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import * as TlsCluster from "./TlsCluster.ts"
import * as Tool from "./Tool.ts"

afterEach(cleanUp)

const WRITES = 10

interface Client {
  readonly set: (key: string, value: string) => Promise<unknown>
  readonly get: (key: string) => Promise<unknown>
}

interface Library extends Client {
  readonly on: (event: "error", listener: () => void) => unknown
}

/** Each library in each mode. A client of a single server uses the first node. */
const libraries = (members: ReadonlyArray<Node>, tls: TlsCluster.Pem) => {
  const nodes = members.map(({ address }) => ({ ...address }))
  const name = "raftcache"
  const ioSentinel = {
    sentinels: nodes,
    name,
    tls,
    sentinelTLS: tls,
    enableTLSForSentinelMode: true
  }
  const socket = { tls: true, ...tls } as const
  const single = { url: `rediss://127.0.0.1:${nodes[0]!.port}`, socket }
  const rootNodes = nodes.map((node) => ({ socket: node }))
  const sentinel = {
    sentinelRootNodes: nodes,
    name,
    nodeClientOptions: { socket },
    sentinelClientOptions: { socket }
  }
  const io: ReadonlyArray<Library & { disconnect: () => void }> = [
    new Io5.Redis({ ...nodes[0], tls }),
    new Io5.Cluster(nodes, { redisOptions: { tls } }),
    new Io5.Redis(ioSentinel),
    new Io6.Redis({ ...nodes[0], tls }),
    new Io6.Cluster(nodes, { redisOptions: { tls } }),
    new Io6.Redis(ioSentinel)
  ]
  const nodeRedis: ReadonlyArray<Library & { connect: () => unknown; destroy: () => unknown }> = [
    NodeRedis5.createClient(single),
    NodeRedis5.createSentinel(sentinel),
    NodeRedis6.createClient(single),
    NodeRedis6.createCluster({ rootNodes, defaults: { socket } }),
    NodeRedis6.createSentinel(sentinel)
  ]
  // A library reconnects after an error.
  for (const client of [...io, ...nodeRedis]) client.on("error", () => {})
  return { io, nodeRedis }
}

/** Repeats each write until it is acknowledged. */
const write = async (client: Client, prefix: string): Promise<void> => {
  for (let at = 0; at < WRITES; at++) {
    await eventually(() => client.set(`${prefix} ${at}`, String(at)).catch(() => undefined))
  }
}

const verify = async (client: Client, prefix: string): Promise<void> => {
  for (let at = 0; at < WRITES; at++) {
    assert.strictEqual(await client.get(`${prefix} ${at}`), String(at), prefix)
  }
}

it.runIf(Certificates.hasOpenssl)("libraries without TLS report that it is required", async () => {
  const { address } = (await TlsCluster.start(1)).cluster.nodes[0]!
  for (const client of [new Io5.Redis({ ...address }), new Io6.Redis({ ...address })]) {
    const [error] = await once(client, "error").finally(() => client.disconnect())
    assert.match(error.message, /this port requires TLS/)
  }
  const socket = { ...address, reconnectStrategy: false } as const
  const nodeRedis: ReadonlyArray<Library & { connect: () => Promise<unknown> }> = [
    NodeRedis5.createClient({ socket }),
    NodeRedis6.createClient({ socket })
  ]
  for (const client of nodeRedis) {
    client.on("error", () => {})
    const outcome = await client.connect().then(() => client.get("key")).catch(String)
    assert.match(String(outcome), /this port requires TLS/)
  }
})

describe.runIf(Certificates.hasOpenssl)("with TLS, when the leader is killed", () => {
  it("ioredis and node-redis continue as clients of a server, a cluster and sentinels", async () => {
    const { cluster, pem } = await TlsCluster.start()
    const leader = await cluster.leader()
    const { io, nodeRedis } = libraries([...cluster.others(leader), leader], pem)
    const all = (act: typeof write, when: string) =>
      Promise.all([...io, ...nodeRedis].map((client, at) => act(client, `${when} ${at}`)))
    try {
      await Promise.all(nodeRedis.map((client) => client.connect()))
      await all(write, "before")
      await leader.end("SIGKILL")
      await all(write, "after")
      await all(verify, "before")
      await all(verify, "after")
    } finally {
      for (const client of io) client.disconnect()
      for (const client of nodeRedis) await client.destroy()
    }
  })

  it("redis-cli continues, and is told if it leaves out --tls", async (context) => {
    Tool.need(context, "redis-cli")
    const { caFile, client, cluster } = await TlsCluster.start()
    const leader = await cluster.leader()
    const port = ["-p", String(cluster.others(leader)[0].redisPort)]
    const tls = ["--tls", "--cacert", caFile, "--cert", client.certFile, "--key", client.keyFile]
    const cli = async (...words: ReadonlyArray<string>) =>
      (await Tool.run("redis-cli", [...port, ...words])).output
    assert.strictEqual(await cli(...tls, "set", "before", "1"), "OK\n")
    await leader.end("SIGKILL")
    await eventually(async () => await cli(...tls, "set", "after", "2") === "OK\n" || undefined)
    assert.strictEqual(await cli(...tls, "mget", "before", "after"), "1\n2\n")
    assert.match(await cli("get", "before"), /this port requires TLS/)
  })
})
