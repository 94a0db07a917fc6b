/**
 * A running cluster gets a secret, and then another one, by the rolling restarts of
 * docs/security.md. Requests of clients that retry must not fail, and no write may be lost.
 */
import { afterEach, assert, it } from "@effect/vitest"
import { randomBytes } from "node:crypto"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { cleanUp, Cluster, type Node, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"
import { Load } from "./RollingLoad.ts"

const A_WHILE = 10

/** Nineteen restarts under load take minutes on a busy machine. */
const TIMEOUT_MILLIS = 600_000

afterEach(cleanUp)

it("a cluster changes from the clear to a secret to a new one, and loses no write", async () => {
  const [old, next] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")]
  const rounds = [
    ["accept", [old]],
    ["send", [old]],
    ["require", [old]],
    ["require", [old, next]],
    ["require", [next, old]],
    ["require", [next]]
  ] as const
  const file = join(temporaryFolder(), "secret")
  const cluster = await Cluster.start()
  const load = new Load(cluster)
  await load.more(10 * A_WHILE)
  const modes = new Map<Node, string>()
  for (const [mode, lines] of rounds) {
    writeFileSync(file, `${lines.join("\n")}\n`)
    for (const node of cluster.nodes) {
      const { program } = node
      assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null })
      assert.notMatch(program.output, /refused a connection|ERROR/)
      await node.start({
        environment: { RAFTCACHE_CLUSTER_SECRET_FILE: file, RAFTCACHE_CLUSTER_TLS: mode }
      })
      await cluster.leader(node)
      await load.more(A_WHILE)
      const doctor = new Program(["doctor", "--wait", "60s", "--at", `127.0.0.1:${node.redisPort}`])
      assert.strictEqual((await doctor.ended).code, 0, doctor.output)
      modes.set(node, mode)
      const isOpen = modes.values().some((each) => each !== "require")
      assert.match(
        doctor.standardOutput,
        isOpen ? /^n\d is the leader, but .* peer port/ : /^all is well/
      )
    }
  }
  await load.stop()
  await load.verify()

  const [node] = cluster.nodes
  await node!.end("SIGTERM")
  await node!.start({ environment: { RAFTCACHE_CLUSTER_SECRET: old } })
  await node!.program.said(/does not accept this node's secret/)
}, TIMEOUT_MILLIS)
