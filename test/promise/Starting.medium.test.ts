/** Members that start alone, and the clients that an operator looks for. */
import { Effect } from "effect"
import { mkdtempSync, rmSync, symlinkSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import * as RedisClient from "../../src/live/RedisClient.ts"
import { connect, json, open, openMachine } from "../../src/promise/index.ts"
import { freePort } from "../live/tcp/RawPeer.ts"

const log = () => {}

const address = async () => `127.0.0.1:${await Effect.runPromise(Effect.scoped(freePort))}`

const folder = () => {
  const made = mkdtempSync(join(tmpdir(), "raftcache-"))
  onTestFinished(() => rmSync(made, { recursive: true }))
  return made
}

const kept = async <A extends { close(): Promise<void> }>(opening: Promise<A>) => {
  const opened = await opening
  onTestFinished(() => opened.close())
  return opened
}

it("with wait: false, a member without a quorum serves cached from its source", async () => {
  const peers = { n1: await address(), n2: await address() }
  const options = { peers, log, maxMemoryBytes: "100mb" }
  const cache = await kept(open({ ...options, id: "n1", data: folder(), wait: false }))
  const pages = cache.cached({ prefix: "page:", ttl: "5m", load: () => "a page" })
  expect(await pages.get("home")).toBe("a page")
  await expect(cache.get("a", { timeout: 10 })).rejects.toMatchObject({ reason: "NoLeader" })
  await kept(open({ ...options, id: "n2", data: folder() }))
  expect(await cache.increment("visits")).toBe(1)
})

it("with wait: false, a state machine opens without a quorum", async () => {
  const definition = {
    name: "counter",
    initial: 0,
    command: json<number>(),
    part: json<number>(),
    apply: (state: number, add: number) => [state + add, state + add] as const,
    snapshot: (state: number) => [state],
    restore: ([state]: Iterable<number>) => state!
  }
  const peers = [`n1=${await address()}`, `n2=${await address()}`]
  const counter = await kept(
    openMachine(definition, { id: "n1", peers, data: folder(), log, wait: false })
  )
  expect((await counter.status()).leader).toBeUndefined()
})

it("the holder of a lease is in CLIENT LIST, beside its name, and once in its own log", async () => {
  const at = await address()
  const port = Number(at.split(":")[1])
  await kept(open({ id: "n1", peers: "n1=127.0.0.1:0", data: folder(), redis: { port }, log }))
  const told = vi.fn<(line: unknown) => void>()
  const worker = await kept(connect({ at, name: "billing-7", log: told }))
  await worker.getOrSet("a", () => "a claim is no lock", { ttl: "1m" })
  expect(told).not.toHaveBeenCalled()
  await worker.lease.acquire("report")
  await worker.lease.acquire("other")
  const [holder] = await worker.lease.holders("report")
  const list = await Effect.runPromise(
    RedisClient.ask({ host: "127.0.0.1", port }, ["CLIENT", "LIST"])
  )
  expect(String(list).split("\n").filter((line) => line.includes("holder=")))
    .toEqual([expect.stringMatching(`name=billing-7 .* holder=${holder!.node}$`)])
  expect(told.mock.calls).toEqual([["info", `this client holds its leases as ${holder!.node}`]])
})

it("a data folder that is a link to nothing cannot be used, and does not count as lost", async () => {
  const data = join(folder(), "link")
  symlinkSync(join(folder(), "absent"), data)
  await expect(open({ id: "n1", peers: "n1=127.0.0.1:0", data, log })).rejects.toThrow(
    "cannot be used"
  )
})
