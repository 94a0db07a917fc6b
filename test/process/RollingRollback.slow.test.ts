/** All nodes return to the last release, at whose feature level the cluster was kept. */
import { afterEach, assert, it } from "@effect/vitest"
import { cleanUp, Cluster } from "./Cluster.ts"
import { contentOf, someOfEachType } from "./Contents.ts"
import * as ReleasedProgram from "./ReleasedProgram.ts"
import { Load } from "./RollingLoad.ts"

const A_WHILE = 30

/** The test starts up to nine processes. */
const LIMIT_MILLIS = 300_000

afterEach(cleanUp)

it.for(["upgraded", "created"])(
  "a rollback under load loses nothing of a cluster that this version has %s",
  { timeout: LIMIT_MILLIS },
  async (origin, context) => {
    const { main: released } = await ReleasedProgram.build(context)
    const cluster = await Cluster.make({ flags: ["--feature-level", `${ReleasedProgram.LEVEL}`] })
    for (const node of cluster.nodes) node.script = origin === "upgraded" ? released : undefined
    await cluster.complete()
    await cluster.nodes[0]!.raised()
    const load = new Load(cluster)
    const restartAll = async (script: string | undefined) => {
      for (const node of cluster.nodes) {
        await load.more(A_WHILE)
        assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null })
        node.script = script
        await node.start()
        await cluster.compare()
      }
    }
    if (origin === "upgraded") await restartAll(undefined)

    // The release must read a snapshot of this version, and the log after that snapshot.
    const writer = await cluster.nodes[0]!.connect()
    await writer.sendAll([["SELECT", "1"], ...someOfEachType(200)])
    const written = await contentOf(writer)
    assert.lengthOf(written, 6)
    for (const node of cluster.nodes) {
      assert.isNumber(await node.ask((client) => client.send("RAFT", "SNAPSHOT")))
    }
    await restartAll(released)

    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
    for (const node of cluster.nodes) {
      const client = await node.connect()
      assert.include(
        String(await client.send("INFO", "server")),
        `raftcache_version:${ReleasedProgram.VERSION}`
      )
      await client.send("SELECT", "1")
      assert.deepStrictEqual(await contentOf(client), written, node.id)
    }
  }
)
