/** `connect` at real servers that are away, slow, or watched by an operator. */
import { afterEach, assert, expect, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import { readFileSync, writeFileSync } from "node:fs"
import * as Net from "node:net"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import { connect } from "../../src/promise/index.ts"
import * as Certificates from "../live/Certificates.ts"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "./Cluster.ts"

afterEach(cleanUp)

type Options = Exclude<Parameters<typeof connect>[0], string>

const GENEROUS_TIMEOUTS = { timeout: 60_000 }

const addressOf = ({ redisPort }: Node): string => `127.0.0.1:${redisPort}`

const connected = async (options: Options) => {
  const cache = await connect({ log: () => {}, ...options })
  onTestFinished(cache.close)
  return cache
}

const alone = async (...flags: Array<string>) => {
  const cluster = await Cluster.make({ size: 1, flags })
  const node = cluster.nodes[0]!
  await node.start()
  await node.raised()
  return { node, at: addressOf(node) }
}

const textAt = async (node: Node, ...words: Array<string>): Promise<string> =>
  String(await node.ask(async (client) => (await client.sendAll([words]))[0]))

it.runIf(spawnSync("unshare", ["-rn", "true"]).status === 0)(
  "a client with TLS and a host name fails, and its process lives, if the network is down",
  () => {
    const program = `require("./dist/bundle/promise.cjs")
      .connect({ at: "localhost:1", tls: true, requestTimeout: 500, log: () => {} })
      .catch(({ code }) => console.log(code))`
    const { status, stdout } = spawnSync("unshare", ["-rn", process.execPath, "-e", program])
    assert.deepStrictEqual([status, String(stdout)], [0, "RedisClientError\n"])
  }
)

it("a singleton, a subscription and the log outlast an outage", async () => {
  const { at, node } = await alone()
  const lines: Array<string> = []
  const cache = await connected({ at, requestTimeout: 2_000, log: (_, line) => lines.push(line) })
  const channel = cache.messages.channel("news")
  const next = (await channel.subscribe()).next()
  let starts = 0
  const job = cache.lease.singleton("job", async ({ lost }) => {
    if (++starts === 1) await once(lost, "abort")
    return starts
  }, { ttl: 2_000 })
  await expect.poll(() => starts, GENEROUS_TIMEOUTS).toBe(1)

  await node.end("SIGTERM")
  await expect.poll(() => lines.join("\n"), GENEROUS_TIMEOUTS).toMatch(/the singleton job waits/)
  await expect(cache.increment("n", 1, { timeout: 10 })).rejects
    .toMatchObject({ code: "Unavailable" })
  await node.start()

  assert.strictEqual(await job, 2)
  await channel.publish("after")
  assert.strictEqual((await next).value, "after")
  assert.isUndefined(await cache.get("n"))
  assert.match(lines[0]!, /^this client holds its leases as \S+-[\da-f]{12}/)
  assert.match(lines[1]!, new RegExp(`^disconnected from ${at}, reconnecting: .*${at}`))
  assert.include(lines, `connected to the node n1 at ${at}`)
})

it("clients get each message through a rolling restart, and spread again", async () => {
  const cluster = await Cluster.start()
  await Promise.all(cluster.nodes.map((node) => node.raised()))
  const at = cluster.nodes.map(addressOf)
  const clients = await Promise.all(
    Array.from(
      { length: 12 },
      (_, n) => connected({ at, name: `app-${n}`, requestTimeout: 60_000 })
    )
  )
  const spread = () =>
    Promise.all(
      cluster.nodes.map(async (node) =>
        (await textAt(node, "CLIENT", "LIST")).match(/name=app-\d+/g)?.sort() ?? []
      )
    )
  const before = await spread()
  assert.lengthOf(before.flat(), clients.length)
  const received = await Promise.all(clients.map(async ({ messages }) => {
    const [subscription, got] = [await messages.channel("news").subscribe(), [] as Array<string>]
    void (async () => {
      for await (const message of subscription) got.push(message)
    })().catch((error) => got.push(String(error)))
    return got
  }))
  const sent: Array<string> = []
  let isOver = false
  const publishing = (async () => {
    while (!isOver) {
      await clients[0]!.messages.channel("news").publish(`${sent.push(`${sent.length + 1}`)}`)
    }
  })()
  for (const node of cluster.nodes) {
    await node.end("SIGTERM")
    await cluster.complete()
  }
  await expect.poll(spread, GENEROUS_TIMEOUTS).toEqual(before)
  isOver = true
  await publishing
  await expect.poll(() => received, GENEROUS_TIMEOUTS).toEqual(clients.map(() => sent))
})

it("a long reply and a long request arrive on a slow link", async () => {
  const [BYTES_PER_TICK, TICK_MILLIS, VALUE] = [4_000, 20, "x".repeat(600_000)]
  const [port] = await freePorts(1)
  const { node } = await alone("--announce", `127.0.0.1:${port}`)
  let links = 0
  const relay = Net.createServer((near) => {
    links++
    const far = Net.connect(node.redisPort, "127.0.0.1")
    for (const [from, to] of [[near, far], [far, near]] as const) {
      const pass = () => to.write(from.read(Math.min(BYTES_PER_TICK, from.readableLength)) ?? "")
      const timer = setInterval(pass, TICK_MILLIS)
      from.on("error", () => {}).on("close", () => clearInterval(timer)).pause().read(0)
    }
    onTestFinished(() => void [near, far].forEach((socket) => socket.destroy()))
  })
  await once(relay.listen(port, "127.0.0.1"), "listening")
  onTestFinished(() => void relay.close())
  const cache = await connected({ at: `127.0.0.1:${port}`, requestTimeout: 60_000 })
  await cache.set("page", VALUE)
  assert.strictEqual(await cache.get("page"), VALUE)
  assert.strictEqual(links, 1)
})

it("operators see the calls of a client as commands", async () => {
  const { at, node } = await alone()
  const cache = await connected({ at, name: "shop-1" })
  await textAt(node, "CONFIG", "SET", "slowlog-log-slower-than", "0")
  await cache.command(["HSET", "h", "a", 1])
  await cache.set("k", "1")
  await cache.getMany(["k", "l"])
  await expect(cache.get("h")).rejects.toMatchObject({ code: "Invalid" })
  await expect(cache.command(["INCR", "h"])).rejects.toMatchObject({ code: "Invalid" })
  await expect(cache.command(["LLEN", "h"])).rejects.toMatchObject({ code: "Invalid" })
  const info = await textAt(node, "INFO", "everything")
  for (const name of ["hset", "set", "mget", "raft\\|link"]) {
    assert.match(info, new RegExp(`cmdstat_${name}:calls=1,.*failed_calls=0`))
  }
  for (const name of ["get", "incr", "llen"]) {
    assert.match(info, new RegExp(`cmdstat_${name}:calls=1,usec=[1-9].*failed_calls=1`))
  }
  assert.include(info, "errorstat_WRONGTYPE:count=3")
  assert.match(await textAt(node, "SLOWLOG", "GET", "100"), /MGET,k,l,[^,]+,shop-1/)
})

it("a refusal quotes a name as it was written, and any client may ask for the status", async () => {
  const users = join(temporaryFolder(), "users")
  writeFileSync(users, textOf({ bare: "+raft|link +get" }))
  const { at } = await alone("--users", users)
  const cache = await connected({ at, user: "bare", password: PASSWORD, name: "shop-1" })
  await expect(cache.get("größe")).rejects.toThrow("'größe'")
  assert.strictEqual((await cache.status()).id, "n1")
})

it.runIf(Certificates.hasOpenssl)("a client takes the options of tls.connect", async () => {
  const { caFile, issue } = Certificates.authority(temporaryFolder())
  const { certFile, keyFile } = issue("node")
  const { at } = await alone("--tls-cert", certFile, "--tls-key", keyFile, "--tls-ca", caFile)
  const tls = {
    ca: [readFileSync(caFile)],
    cert: readFileSync(certFile),
    key: readFileSync(keyFile, "utf8")
  }
  await (await connected({ at, tls: { ...tls, servername: "localhost" } })).set("k", "1")
  await expect(connected({ at, tls: { ...tls, servername: "other" } })).rejects.toThrow(/altnames/)
  await expect(connected({ at, tls: true })).rejects.toThrow(/CA certificate/)
  await expect(connected({ at, tls: { ca: caFile } })).rejects.toThrow(/use tls.caFile/)
})
