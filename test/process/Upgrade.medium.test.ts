/** A rolling upgrade under load, while clients of both versions share values of `cached`. */
import { afterEach, assert, it } from "@effect/vitest"
import type { TestContext } from "vitest"
import { onTestFinished } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { contentOf, someOfEachType } from "./Contents.ts"
import { watchLocalReads } from "./LocalReads.ts"
import * as ReleasedProgram from "./ReleasedProgram.ts"
import { Load } from "./RollingLoad.ts"

const { LEVEL } = ReleasedProgram

const A_WHILE = 30

/** The test starts up to ten processes. */
const LIMIT_MILLIS = 300_000

/** With `isHeld`, the last node keeps the cluster at the feature level of the release. */
const upgrade = async (isHeld: boolean, context: TestContext): Promise<void> => {
  const { load: loadOld, main: released } = await ReleasedProgram.build(context)
  const cluster = await Cluster.make()
  const [first, second, third] = cluster.nodes as [Node, Node, Node]
  for (const node of cluster.nodes) node.script = released
  await cluster.complete()
  await first.raised()
  await (await first.connect()).sendAll(someOfEachType(4))

  const at = `127.0.0.1:${first.redisPort}`
  const old = loadOld("raftcache/promise") as { connect: typeof connect }
  let loads = 0
  const clientOf = async (open: typeof connect) => {
    const cache = await open({ at, requestTimeout: "1 minute", log: () => {} })
    onTestFinished(cache.close)
    const { getMany } = cache.cached({
      prefix: "value:",
      ttl: "1h",
      ifUnavailable: "fail",
      load: () => ++loads,
      tags: () => ["all"]
    })
    await cache.setMany([["plain:a", "A"], ["plain:b", "B"]])
    // The lookups share a request, and the write gets a dry run.
    const callTogether = async () => [
      ...await Promise.all(["a", "missing", "b"].map((name) => cache.get(`plain:${name}`))),
      await cache.setIfAbsent("plain:a", "other")
    ]
    return {
      get: () => getMany([1, 2]),
      invalidate: () => cache.invalidateTags(["all"]),
      callTogether
    }
  }
  const users = await Promise.all([connect, old.connect].map(clientOf))

  const load = new Load(cluster)
  const localReads = watchLocalReads(cluster.nodes)
  onTestFinished(async () => void await localReads.stop())
  const restart = async (node: Node, script: string | undefined, environment = {}) => {
    const before = await users[0]!.get()
    await load.more(A_WHILE)
    assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null })
    node.script = script
    await node.start({ environment })
    await cluster.compare()
    // Each version gets what the other has stored, until the other invalidates it.
    let stored = before
    for (const [one, other] of [users, users.toReversed()]) {
      assert.deepStrictEqual(await one!.callTogether(), ["A", undefined, "B", false])
      assert.deepStrictEqual(await other!.get(), stored)
      await one!.invalidate()
      const loaded = await other!.get()
      assert.isAbove(Math.min(...loaded), Math.max(...stored))
      stored = loaded
    }
  }
  await restart(first, undefined)
  await restart(first, released)
  for (const node of [first, second]) await restart(node, undefined)
  await restart(third, undefined, isHeld ? { RAFTCACHE_FEATURE_LEVEL: `${LEVEL}` } : {})
  for (const node of cluster.nodes) await node.reaches(isHeld ? LEVEL : NEWEST)

  await load.more(A_WHILE)
  // The load's clients repeat a write whose reply is lost, so they would count twice after a kill.
  await load.stop()
  const leader = await cluster.agreed()
  await leader.end("SIGKILL")
  leader.script = released
  if (!isHeld) {
    const refused = leader.launch()
    assert.strictEqual((await refused.ended).code, 1)
    assert.include(refused.output, `is at feature level ${NEWEST}`)
    leader.script = undefined
  }
  await leader.start()
  await cluster.agreed()
  const { outdated, reads } = await localReads.stop()
  assert.deepStrictEqual(outdated, [])
  assert.isAbove(reads, A_WHILE)
  await load.verify()
  const clients = await Promise.all(cluster.nodes.map((node) => node.connect()))
  const [content, ...others] = await Promise.all(clients.map(contentOf))
  assert.deepStrictEqual(others, [content, content])
}

afterEach(cleanUp)

it.for([["rises", false], ["is held back", true]] as const)(
  "a rolling upgrade from the last release loses no write, and shows no outdated value, if the " +
    "feature level %s",
  { timeout: LIMIT_MILLIS },
  ([, isHeld], context) => upgrade(isHeld, context)
)
