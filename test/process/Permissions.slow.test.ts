/** The rules that docs/permissions.md gives to clients, operators and nodes that join. */
import { afterEach, assert, describe, expect, it } from "@effect/vitest"
import { Redis } from "ioredis"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { createCluster, createSentinel } from "redis"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const HOST = "127.0.0.1"
const APPLICATION = "+@all -@dangerous +info ~shop:*"

const USERS = {
  shop: APPLICATION,
  watcher: `${APPLICATION} +sentinel +role &+switch-master &switch-master &[-+]sdown &[-+]odown ` +
    "&+slave &+sentinel &+slave-reconf-done",
  joiner: "+raft|members +raft|add",
  operator: "+raft|status +raft|members",
  archivist: "+ping +raft|backup %R~*",
  partial: "+@all ~shop:*"
}

const as = (user: string, ...argv: ReadonlyArray<string>): Program =>
  new Program([...argv, "--user", user], { environment: { RAFTCACHE_PASSWORD: PASSWORD } })

const prepare = async (text: string) => {
  const folder = temporaryFolder()
  const users = Path.join(folder, "users")
  writeFileSync(users, text)
  const ports = await freePorts(4)
  const [redis1, redis2, peer1, peer2] = ports.map((port) => `${HOST}:${port}`)
  const node = (
    id: string,
    redis: string
  ) => ["--id", id, "--redis", redis, "--data", Path.join(folder, id), "--users", users]
  return {
    folder,
    at: redis1!,
    nodes: ports.slice(0, 2).map((port) => ({ host: HOST, port })),
    first: [...node("n1", redis1!), "--peers", `n1=${peer1}`],
    second: [...node("n2", redis2!), "--join", redis1!, "--listen", peer2!]
  }
}

const useLibraries = async (nodes: Array<{ host: string; port: number }>): Promise<void> => {
  const shop = { username: "shop", password: PASSWORD }
  const watcher = { username: "watcher", password: PASSWORD }
  const sentinels = { sentinels: nodes, sentinelUsername: "watcher", sentinelPassword: PASSWORD }
  const makers = [
    () => new Redis({ ...nodes[1], ...shop }),
    () => new Redis.Cluster(nodes, { redisOptions: shop }),
    () => new Redis({ name: "raftcache", ...sentinels, ...watcher })
  ]
  const check = async (client: { get: (key: string) => Promise<unknown> }) => {
    expect(await client.get("shop:1")).toBeNull()
    await expect(client.get("other")).rejects.toThrow(/^NOPERM/)
  }
  for (const make of makers) {
    const client = make()
    await check(client).finally(() => client.disconnect())
  }
  const cluster = createCluster({ rootNodes: nodes.map((socket) => ({ socket })), defaults: shop })
  await check(await cluster.connect()).finally(() => cluster.destroy())
  const sentinel = createSentinel({
    name: "raftcache",
    sentinelRootNodes: nodes,
    sentinelClientOptions: watcher,
    nodeClientOptions: watcher
  })
  await check(await sentinel.connect()).finally(() => sentinel.destroy())
}

describe("a node with a users file", () => {
  it("does not start if a rule is wrong, and names the line", async () => {
    const program = new Program((await prepare(textOf({ ann: "+@reed" }))).first)
    assert.strictEqual((await program.ended).code, 2)
    assert.match(program.output, /--users: .*users: line 2: the rule \+@reed names no category/)
  })

  it("serves libraries, operators and a joining node with the documented rules", async () => {
    const { at, first, folder, nodes, second } = await prepare(textOf(USERS))
    await new Program(first).said(/ready for Redis clients/)
    await as("joiner", ...second).said(/ready for Redis clients/)
    await useLibraries(nodes)
    const run = async (code: number, user: string, ...argv: ReadonlyArray<string>) => {
      const program = as(user, ...argv, "--at", at)
      assert.strictEqual((await program.ended).code, code, program.output)
      return program.output
    }
    await run(0, "operator", "status")
    assert.include(await run(1, "shop", "transfer"), "NOPERM")
    assert.include(await run(1, "partial", "backup", Path.join(folder, "backup")), "NOPERM")
    await run(0, "archivist", "backup", Path.join(folder, "backup"))
  })
})
