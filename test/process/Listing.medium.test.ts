/** `raftcache keys` and `raftcache locks`, against running nodes. */
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { hostname } from "node:os"
import { join } from "node:path"
import { afterEach, expect, it } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { HASH, PASSWORD } from "../redis/acl/Guarded.ts"
import type { Node, Options } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

interface Lock {
  readonly name: string
  readonly holder: string
  readonly token: number
  readonly age_ms: number
  readonly waiters: number
}

const start = async (options: Options = {}) => {
  const cluster = await Cluster.make({ size: 1, ...options })
  await cluster.heal()
  return { cluster, leader: await cluster.agreed() }
}

const connectTo = ({ redisPort }: Node, name?: string) =>
  connect({ at: `127.0.0.1:${redisPort}`, name, requestTimeout: "1 minute", log: () => {} })

const run = async ({ redisPort }: Node, ...words: ReadonlyArray<string>) => {
  const program = new Program([...words, "--at", `127.0.0.1:${redisPort}`])
  const { code } = await program.ended
  return { code, output: program.output }
}

const locksAt = async (node: Node): Promise<ReadonlyArray<Lock>> =>
  JSON.parse((await run(node, "locks", "--json")).output).locks

it("keys shows the prefixes, the largest first", async () => {
  const { leader } = await start({ flags: ["--evictable", "*:page:*"] })
  expect(await run(leader, "keys")).toEqual({ code: 0, output: "there are no keys\n" })
  await using cache = await connectTo(leader)
  await cache.setMany(Array.from({ length: 1_200 }, (_, at) => [`shop:row:${at}`, "1"]))
  await cache.set("größe:page:1", "x".repeat(2 ** 20), { ttl: "1h" })
  await cache.setMany([["\x1b[2J:1", "x".repeat(1_000)], ["plain", "1"]])
  const { output } = await run(leader, "keys")
  expect(output.split("\n").map((line) => line.split(/ {2,}/).slice(-3).join("|"))).toEqual([
    "KEYS|EVICTABLE|PREFIX",
    "1|100%|größe:",
    "1200|0%|shop:",
    String.raw`1|0%|"\x1b[2J:"`,
    "1|0%|(no further colon)",
    expect.stringMatching(/^1203\|\d\d%\|\(total\)$/),
    ""
  ])
  const { prefixes } = JSON.parse((await run(leader, "keys", "größe:", "--json")).output)
  const { bytes } = prefixes[0]
  expect(prefixes)
    .toEqual([{ prefix: "größe:page:", database: 0, keys: 1, bytes, evictable_bytes: bytes }])
})

it("locks finds a hung holder at a follower, and release ends only that grant", async () => {
  const { cluster, leader } = await start({ size: 3 })
  const [follower] = cluster.others(leader)
  await using one = await connectTo(leader, "worker")
  await using other = await connectTo(leader)
  const began = Date.now()
  const hung = await one.lease.acquire("größe\n", { ttl: "1h" })
  const granted = Date.now()
  const beside = await one.lease.acquire("beside", { ttl: "1h" })
  const next = other.lease.acquire("größe\n", { ttl: "1h" })
  await other.set("after", "the request")
  const asked = Date.now()
  const [listed] = await locksAt(follower)
  expect(listed).toMatchObject({ name: "größe\n", token: hung.token, waiters: 1 })
  expect(listed!.holder).toMatch(/^worker-[\da-f]{12}$/)
  expect(listed!.age_ms).toBeGreaterThan(asked - granted - 1_000)
  expect(listed!.age_ms).toBeLessThan(Date.now() - began + 1_000)
  const name = /"(.*)"/.exec((await run(follower, "locks")).output)![1]!
  const release = (token: number) => run(follower, "locks", "release", name, `${token}`)
  expect(await release(beside.token))
    .toEqual({ code: 1, output: expect.stringContaining("nothing was released") })
  const lost = once(hung.lost, "abort")
  expect(await release(hung.token))
    .toEqual({ code: 0, output: expect.stringMatching(/may still run.*fencing/) })
  const [{ token }] = await Promise.all([next, lost])
  await expect(one.transaction((tx) => tx.set("a", "1"), { lease: hung }))
    .rejects.toMatchObject({ code: "LeaseLost" })
  expect((await release(hung.token)).code).toBe(1)
  const holder = expect.stringContaining(`${hostname()}-${process.pid}-`)
  expect(await locksAt(follower))
    .toMatchObject([{ token: beside.token }, { token, holder, waiters: 0 }])
})

it("locks lists more than a page without claims, also after a snapshot", async () => {
  const { cluster, leader } = await start()
  await using cache = await connectTo(leader, "n".repeat(300))
  const began = Date.now()
  const held = await Promise.all(
    Array.from(
      { length: 1_001 },
      (_, at) => cache.lease.acquire(`${at % 7}`, { ttl: "1h", permits: 200 })
    )
  )
  const tokens = held.map(({ token }) => token).sort((one, other) => one - other)
  const during = await cache.cached({ prefix: "a:", ttl: "1h", load: () => locksAt(leader) }).get(1)
  expect(during.map(({ token }) => token)).toEqual(tokens)
  expect(during[0]!.holder).toMatch(/^n{243}-[\da-f]{12}$/)
  await leader.ask((client) => client.send("RAFT", "SNAPSHOT"))
  await leader.end("SIGKILL")
  await cluster.heal()
  const after = await locksAt(leader)
  expect(after).toHaveLength(1_001)
  expect(after[0]!.age_ms).toBeLessThan(Date.now() - began + 1_000)
})

it("both need an administrator's permission", async () => {
  const [users, password] = ["users", "password"].map((name) => join(temporaryFolder(), name))
  const rules = { default: "+@all ~*", app: "+@all -@admin ~*", ops: "+raft|keys +raft|leases" }
  writeFileSync(
    users!,
    Object.entries(rules).map(([name, text]) => `${name} ${HASH} ${text}\n`).join("")
  )
  writeFileSync(password!, PASSWORD)
  const { nodes: [node] } = await Cluster.make({ size: 1, flags: ["--users", users!] })
  await node!.launch().said(/serves requests/)
  const codes = (user: string) =>
    Promise.all([["keys"], ["locks"], ["locks", "release", "a", "1"]].map(async (words) => {
      const { output } = await run(node!, ...words, "--user", user, "--password-file", password!)
      return output.includes("NOPERM")
    }))
  expect(await codes("app")).toEqual([true, true, true])
  expect(await codes("ops")).toEqual([false, false, true])
  expect((await run(node!, "keys")).output).toContain("--password-file")
})

it("wrong arguments are refused", async () => {
  const { leader } = await start()
  for (const words of ["keys a b", "locks a", "locks release a", "locks release 1 a"]) {
    expect((await run(leader, ...words.split(" "))).code).toBe(2)
  }
  for (const cursor of ["-1", "1.5", "9".repeat(30)]) {
    const reply = await leader.ask((client) => client.send("RAFT", "KEYS", cursor, ""))
    expect(JSON.stringify(reply)).toContain("whole number")
  }
})
