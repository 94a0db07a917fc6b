/**
 * The programs of docs/examples, which are written for Redis. They run unmodified against Redis,
 * and against a cluster whose leader is killed meanwhile. Each program checks itself, and the tests
 * also check what is visible from outside.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { once } from "node:events"
import { createServer } from "node:net"
import type { TestContext } from "vitest"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "./Cluster.ts"
import { Example, pathOf } from "./Example.ts"
import { Program } from "./Program.ts"
import { RespClient } from "./RespClient.ts"
import * as Tool from "./Tool.ts"

/** The limit in the example's rate limiter. */
const LIMIT = 50

afterAll(cleanUp)

interface Servers {
  readonly ports: ReadonlyArray<number>
  /** Connects to a server that is not disturbed. */
  readonly connect: () => Promise<RespClient>
  /** A disturbance that the programs should not notice. */
  readonly disturb: () => Promise<void>
}

const startRedis = async (context: TestContext, reserved?: number): Promise<Servers> => {
  Tool.need(context, "redis-server")
  const port = reserved ?? (await freePorts(1))[0]
  const words = ["--bind", "127.0.0.1", "--port", String(port), "--save", "", "--appendonly", "no"]
  const program = new Program(words, { command: "redis-server", workingFolder: temporaryFolder() })
  await program.said(/Ready to accept connections/)
  return { ports: [port!], connect: () => RespClient.connect(port!), disturb: async () => {} }
}

/** One cluster for all tests. Each test kills its leader. */
const shared: { cluster?: Promise<Cluster> } = {}

const startCluster = async (): Promise<Servers> => {
  const cluster = await (shared.cluster ??= Cluster.start())
  await Promise.all(cluster.nodes.map((node) => node.running === undefined ? node.start() : null))
  const leader = await cluster.leader()
  return {
    ports: cluster.nodes.map(({ redisPort }) => redisPort),
    connect: () => cluster.others(leader)[0].connect(),
    disturb: async () => void await leader.end("SIGKILL")
  }
}

/** Runs all programs at the same time with a disturbance in between, and returns their output. */
const run = async (
  { disturb, ports }: Servers,
  ...programs: ReadonlyArray<[string, ...string[]]>
) => {
  const examples = programs.map(([name, ...more]) => new Example(pathOf(name), ports, ...more))
  await Promise.all(examples.map((example) => example.more()))
  await disturb()
  await Promise.all(examples.map((example) => example.more()))
  return Promise.all(examples.map((example) => example.end()))
}

const numbersIn = (output: string, pattern: RegExp): ReadonlyArray<number> =>
  pattern.exec(output)!.slice(1).map(Number)

describe.each([
  ["Redis", startRedis, ["watch"]],
  ["a cluster whose leader is killed", startCluster, ["watch", "delex"]]
])("against %s", (_, start, forms) => {
  it("no saved session is lost, and no deleted one returns", async (context) => {
    const servers = await start(context)
    const [output] = await run(servers, ["sessions"])
    const [saved] = numbersIn(output!, /(\d+) sessions saved/)
    const client = await servers.connect()
    assert.lengthOf(await client.send("KEYS", "session:*") as ReadonlyArray<string>, saved!)
  })

  it("two rate limiters together admit no more requests than the limit", async (context) => {
    const outputs = await run(await start(context), ["limiter"], ["limiter"])
    const counts = new Map<string, number>()
    for (const [, window, count] of outputs.join("").matchAll(/^window (\d+): (\d+) let/gm)) {
      counts.set(window!, (counts.get(window!) ?? 0) + Number(count))
    }
    assert.isAbove(counts.size, 0)
    for (const [window, count] of counts) assert.isAtMost(count, LIMIT, window)
  })

  it.for(forms)("a lock that is released by %s never has two holders", async (form, context) => {
    const servers = await start(context)
    const [output] = await run(servers, ["lock", form])
    const [paid, unknown] = numbersIn(output!, /(\d+) paid, (\d+) unknown/)
    const balance = Number(await (await servers.connect()).send("GET", "balance"))
    assert.isAtLeast(balance, paid!)
    assert.isAtMost(balance, paid! + unknown!)
  })

  it("a near cache returns no stale values", async (context) => {
    const [output] = await run(await start(context), ["cache"])
    for (const hits of numbersIn(output!, /(\d+) and (\d+) answers/)) assert.isAbove(hits, 0)
  })
})

// A node closes connections while it starts, and during a failover.
it("the users of a lock try again if their first connections are closed", async (context) => {
  const [port] = await freePorts(1)
  const closing = createServer((socket) => socket.destroy()).listen(port, "127.0.0.1")
  await once(closing, "listening")
  const example = new Example(pathOf("lock"), [port!])
  await once(closing, "connection")
  await new Promise((resolve) => closing.close(resolve))
  await startRedis(context, port)
  await example.more()
  await example.end()
})
