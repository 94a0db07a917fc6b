/**
 * Nodes of a release and of this version in one cluster. Each leader has a follower of each
 * version, so writes are forwarded and replicated between all pairs of versions.
 */
import { afterEach, assert, it } from "@effect/vitest"
import type { TestContext } from "vitest"
import * as Levels from "../../src/contract/Levels.js"
import { cleanUp, Cluster } from "./Cluster.js"
import type { Node } from "./Cluster.js"
import { eventually } from "./Eventually.js"
import { Program } from "./Program.js"
import * as ReleasedProgram from "./ReleasedProgram.js"

const LAST_RELEASE = "726266f5"

/** The last release that lacks the feature level `Levels.EXAMINED_WORK`. */
const OLD_WORK_RELEASE = "c4e1350b"

const CLIENTS_PER_NODE = 3
const PIPELINES = 4

/** The lengths of the values of one pipeline. Large values occur alone and in a row. */
const LENGTHS = Array.from({ length: 30 }, (_, at) => [5, 20, 21].includes(at) ? 100_000 : 20)

/** On a busy machine, no election may replace the chosen leader. */
const FLAGS = ["--election-timeout", "3000"]

const LIMIT_MILLIS = 300_000

const pipelinesOf = (name: string) =>
  Array.from({ length: PIPELINES }, (_, pipeline) =>
    LENGTHS.map((length, at) => {
      const key = `${name}:${pipeline}:${at}`
      return { key, value: key.padEnd(length, key) }
    }))

/** Counts the writes in the key `name`. The count shows a lost, repeated or reordered request. */
const write = async (node: Node, name: string): Promise<void> => {
  const client = await node.connect()
  let count = 0
  for (const writes of pipelinesOf(name)) {
    const requests = writes.flatMap(({ key, value }) => [["SET", key, value, "NX"], ["INCR", name]])
    const expected = writes.flatMap(() => ["OK", ++count])
    assert.deepStrictEqual(await client.sendAll(requests), expected, name)
  }
  client.close()
}

const assertWritten = async (node: Node, name: string): Promise<void> => {
  const client = await node.connect()
  const writes = pipelinesOf(name).flat()
  const found = await client.sendAll(writes.map(({ key }) => ["GET", key]))
  const wrong = writes.filter(({ value }, at) => found[at] !== value).map(({ key }) => key)
  assert.deepStrictEqual(wrong, [], node.id)
  assert.strictEqual(await client.send("GET", name), String(writes.length))
  client.close()
}

/** `version` is the version of the leader. */
const mixedCluster = async (context: TestContext, commit: string, version: string) => {
  const released = ReleasedProgram.build(context, commit)
  const cluster = await Cluster.make({ flags: FLAGS })
  const [leader, oldFollower] = cluster.nodes as [Node, Node, Node]
  oldFollower.script = released
  if (version === commit) leader.script = released
  await cluster.complete()
  await leader.raised()
  const operator = await leader.connect()
  await eventually(async () => {
    await operator.send("RAFT", "TRANSFER", leader.id)
    return await cluster.agreed() === leader || undefined
  })
  return { cluster, leader }
}

const LARGE_KEYS = `redis.call("setbit", "seen", 19200000, 0)
  for job = 1000000, 1120000 do redis.call("rpush", "waiting", job) end
  for field = 1, 2000 do redis.call("hset", "counts", field, 0) end
  return 1`

/** These scripts are long below feature level 11, and short from that level on. */
const SCRIPTS = [
  "for k = 1, 7 do redis.call('setbit', 'seen', k * ARGV[1], 1) end return 1",
  "return redis.call('lrem', 'waiting', 1, ARGV[1])",
  "for field = 1, 300 do redis.call('hincrby', 'counts', field, 1) end return 1",
  "return redis.call('bitpos', 'seen', 0) + 1"
]

/** Runs the scripts at each node, and compares the replicas. */
const runScripts = async ({ nodes }: Cluster, firstJob: number): Promise<void> => {
  for (const [at, node] of nodes.entries()) {
    const client = await node.connect()
    const requests = SCRIPTS.map((script) => ["EVAL", script, "0", String(firstJob + at)])
    assert.deepStrictEqual(await client.sendAll(requests), SCRIPTS.map(() => 1), node.id)
    client.close()
  }
  const doctor = new Program(["doctor", "--compare", "--at", `127.0.0.1:${nodes[0]!.redisPort}`])
  await doctor.ended
  assert.match(doctor.output, /n1, n2, n3 .* the data agree/)
}

const levelAt = async (node: Node): Promise<number> => {
  const status = await eventually(() => node.ask((client) => client.send("RAFT", "STATUS")))
  return Number(/feature_level\W+(\d+)/.exec(String(status))![1])
}

afterEach(cleanUp)

it.for([LAST_RELEASE, "this version"])(
  "a mixed cluster with a leader of %s loses no pipelined write of any node",
  { timeout: LIMIT_MILLIS },
  async (version, context) => {
    const { cluster, leader } = await mixedCluster(context, LAST_RELEASE, version)
    const writers = cluster.nodes.flatMap((node) =>
      Array.from({ length: CLIENTS_PER_NODE }, (_, at) => ({ node, name: `${node.id}:${at}` }))
    )
    await Promise.all(writers.map(({ name, node }) => write(node, name)))

    assert.strictEqual((await cluster.agreed()).id, leader.id)
    for (const node of cluster.nodes) {
      for (const { name } of writers) await assertWritten(node, name)
    }
    await cluster.compare()
  }
)

it.for([OLD_WORK_RELEASE, "this version"])(
  "a mixed cluster with a leader of %s agrees on short scripts on large keys",
  { timeout: LIMIT_MILLIS },
  async (version, context) => {
    const { cluster, leader } = await mixedCluster(context, OLD_WORK_RELEASE, version)
    const client = await leader.connect()
    assert.strictEqual(await client.send("EVAL", LARGE_KEYS, "0"), 1)
    client.close()
    await runScripts(cluster, 1_000_000)
    assert.strictEqual((await cluster.agreed()).id, leader.id)
    assert.isBelow(await levelAt(leader), Levels.EXAMINED_WORK)

    // The upgraded nodes replay these scripts, and must count them by the old level.
    for (const node of cluster.nodes.filter(({ script }) => script !== undefined).toReversed()) {
      await node.end("SIGTERM")
      node.script = undefined
      await node.start()
      await cluster.agreed()
    }
    await eventually(async () => await levelAt(leader) >= Levels.EXAMINED_WORK || undefined)
    await runScripts(cluster, 1_000_010)
  }
)
