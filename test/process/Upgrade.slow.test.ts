/**
 * A rolling upgrade under load from each released version. Requests of clients
 * that retry must not fail, and no write may be lost. Features that the old version does not
 * support are refused until all members support them.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { join } from "node:path"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.js"
import type { Node } from "./Cluster.js"
import * as ReleasedProgram from "./ReleasedProgram.js"
import { Refusal } from "./RespClient.js"
import { Load } from "./RollingLoad.js"

const A_WHILE = 30

/** The test starts eleven processes. */
const LIMIT_MILLIS = 300_000

afterEach(cleanUp)

/** Sends a command that needs feature level 2. */
const tryNewCommand = async (node: Node): Promise<string> => {
  const client = await node.connect()
  const reply = await client.send("BITOP", "NOT", "inverted", "counter")
  client.close()
  return reply instanceof Refusal ? reply.message : "carried out"
}

describe(`a rolling upgrade from ${RELEASED}`, () => {
  it("loses no writes under load, and raises the feature level automatically", async (context) => {
    const built = ReleasedProgram.build(RELEASED, join(temporaryFolder(), RELEASED))
    if ("why" in built) return context.skip(built.why)
    const cluster = await Cluster.make()
    const [first, second, third] = cluster.nodes as [Node, Node, Node]
    for (const node of cluster.nodes) node.script = built.main
    await Promise.all(cluster.nodes.map((node) => node.start()))
    await cluster.leader()
    const load = new Load(cluster)
    const restart = async (node: Node, script: string | undefined) => {
      await load.more(A_WHILE)
      assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null })
      node.script = script
      await node.start()
      await cluster.leader(node)
      await load.more(A_WHILE)
    }

    await restart(first, undefined)
    assert.match(await tryNewCommand(first), /^ERR BITOP needs feature level 2 .*n[23]/)
    // The old version can still read data that the new one has written.
    await restart(first, built.main)
    await restart(first, undefined)
    await restart(second, undefined)
    assert.match(await tryNewCommand(second), /: n3 cannot execute the command\. Upgrade each/)
    await restart(third, undefined)
    while (await tryNewCommand(third) !== "carried out") await load.more(1)

    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
    const inverted = await Promise.all(cluster.nodes.map(async (node) => {
      const client = await node.connect()
      return client.send("GET", "inverted")
    }))
    assert.deepStrictEqual(inverted, [inverted[0], inverted[0], inverted[0]])

    // From now on, the old version refuses the folder without changing it.
    await second.end("SIGTERM")
    second.script = built.main
    const older = second.launch()
    assert.deepStrictEqual(await older.ended, { code: 1, signal: null }, older.output)
    assert.match(older.output, /format 4/)
    second.script = undefined
    await second.start()
    await cluster.leader(second)
  }, LIMIT_MILLIS)
})
