/** "Expired bitmaps" of docs/older-versions.md, for a cluster of 0.7.0 that has diverged. */
import { afterEach, assert, expect, it } from "@effect/vitest"
import { renameSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { TestContext } from "vitest"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.js"
import type { Node } from "./Cluster.js"
import { eventually } from "./Eventually.js"
import { Program } from "./Program.js"
import * as ReleasedProgram from "./ReleasedProgram.js"

const COMMIT = "c4e1350b"

/** On a busy machine, no election may interrupt the writes. */
const FLAGS = ["--election-timeout", "3000"]

const LIMIT_MILLIS = 300_000

/** Each bitmap is named after the nodes on which its old content comes back. */
const BITMAPS = ["minority", "majority", "all"]

/** The numbers of bits at n1, n2 and n3. The right number is 1. */
const DIVERGED = { minority: [3, 1, 1], majority: [3, 3, 1], all: [3, 3, 3] }

const run = async (line: string, script?: string) => {
  const program = new Program(line.split(" "), { script })
  return { ...await program.ended, text: program.output }
}

const at = ({ redisPort }: Node) => `--at 127.0.0.1:${redisPort}`

const send = async (node: Node, ...words: ReadonlyArray<string | number>) => {
  const client = await node.connect()
  return client.send(...words.map(String)).finally(() => client.close())
}

const bitCounts = async ({ nodes }: Cluster) => {
  const counts: Record<string, unknown> = {}
  for (const key of BITMAPS) {
    counts[key] = await Promise.all(nodes.map((node) => send(node, "BITCOUNT", key)))
  }
  return counts
}

/** The wall clock of all nodes. Expired keys wait for removal as long as it stands still. */
const stoppedClock = (millis: number) => {
  const file = join(temporaryFolder(), "clock")
  const set = (time: number | "running"): void => {
    writeFileSync(`${file}.new`, String(time))
    renameSync(`${file}.new`, file)
  }
  set(millis)
  const preload = join(import.meta.dirname, "StoppedClock.cjs")
  return { set, environment: { CLOCK_FILE: file, NODE_OPTIONS: `--require "${preload}"` } }
}

const divergedCluster = async (context: TestContext): Promise<Cluster> => {
  const script = ReleasedProgram.build(context, COMMIT)
  const start = Date.now()
  const { environment, set: setClock } = stoppedClock(start)
  const cluster = await Cluster.start({ flags: FLAGS, program: { environment, script } })
  const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
  // A comparison reads all strings. So the one that follows a start must be over before the edits.
  await cluster.compare()
  const fill = "for key = 1, 5000 do redis.call('set', key, 1, 'pxat', ARGV[1]) end return 1"
  expect(await send(n1, "EVAL", fill, 0, start + 1)).toBe(1)
  // Two seconds of applying cause a snapshot, which also reads all strings. On a busy machine, the
  // script takes most of that time. A snapshot after the script starts the count again.
  for (const node of cluster.nodes) {
    expect(await send(node, "EXISTS", 1)).toBe(1)
    await snapshot(node)
  }
  for (const key of BITMAPS) {
    await send(n1, "SETBIT", key, 800_000, 1)
    await send(n1, "PEXPIREAT", key, start + 2)
    await send(n1, "SETBIT", key, 0, 1)
  }
  for (const node of [n2, n3]) await send(node, "BITCOUNT", "minority")
  await send(n3, "BITCOUNT", "majority")
  setClock(start + 2)
  for (const key of BITMAPS) await send(n1, "SETBIT", key, 1, 1)
  setClock("running")
  expect(await bitCounts(cluster)).toEqual(DIVERGED)
  return cluster
}

/** Returns the index of the snapshot. */
const snapshot = async (node: Node): Promise<number> => {
  const { code, text } = await run(`snapshot ${at(node)}`, node.script)
  assert.strictEqual(code, 0, text)
  return Number(/(?:entry|index) (\d+)/.exec(text)![1])
}

const upgrade = async (cluster: Cluster, node: Node): Promise<void> => {
  await node.end("SIGTERM")
  expect(await run(`wal verify --data ${node.folder}`)).toMatchObject({ code: 0 })
  node.script = undefined
  await node.start()
  await cluster.agreed()
}

/** Steps 1 and 2 of "Replicas differ" in docs/operations.md. */
const differingKeys = async (...nodes: [Node, Node]) => {
  const index = Math.max(await snapshot(nodes[0]), await snapshot(nodes[1]))
  const [ours, theirs] = await Promise.all(nodes.map(async ({ folder }) => {
    const { code, text } = await run(`wal keys --data ${folder} --to ${index}`)
    assert.strictEqual(code, 0, text)
    return text.split("\n")
  }))
  return ours!.filter((line) => !theirs!.includes(line)).map((line) => line.split("\"")[1])
}

afterEach(cleanUp)

it("the advice keeps, finds and repairs the bitmaps that differ", async (context) => {
  const cluster = await divergedCluster(context)
  const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
  const leader = await cluster.agreed()
  for (const node of [...cluster.others(leader), leader]) {
    await snapshot(node)
    await upgrade(cluster, node)
  }
  expect(await bitCounts(cluster)).toEqual(DIVERGED)

  const compare = () => run(`doctor --compare ${at(n1)}`)
  const differs = { code: 1, text: expect.stringMatching(/the data of .* differ/) }
  expect(await compare()).toMatchObject(differs)
  expect(await differingKeys(n1, n2)).toEqual(["minority"])
  expect(await differingKeys(n2, n3)).toEqual(["majority"])

  expect(await send(n1, "DEL", "minority")).toBe(1)
  // Only n3 has the right value, and the comparison blames n3.
  expect((await compare()).text).toMatch("the data of n3 differ")
  await eventually(async () => await cluster.agreed() !== n3 || undefined)
  expect(await send(n1, "SET", "majority", "\x40")).toBe("OK")
  expect((await compare()).text).toMatch(/n1, n2, n3 .* the data agree/)
  expect(await bitCounts(cluster))
    .toEqual({ minority: [0, 0, 0], majority: [1, 1, 1], all: DIVERGED.all })
}, LIMIT_MILLIS)

it("without a snapshot, the upgrade of a node changes its bitmaps", async (context) => {
  const cluster = await divergedCluster(context)
  await upgrade(cluster, cluster.nodes[0]!)
  expect(await bitCounts(cluster))
    .toEqual({ minority: [1, 1, 1], majority: [1, 3, 1], all: [1, 3, 3] })
}, LIMIT_MILLIS)
