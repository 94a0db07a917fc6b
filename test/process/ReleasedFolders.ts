/**
 * Data folders of released versions (test/folders, one cluster for each commit that
 * docs/reference/upgrades.md lists). This version must open them and find all data.
 */
import { assert, describe, it } from "@effect/vitest"
import { cpSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { restore } from "./Backups.ts"
import type { Node } from "./Cluster.ts"
import { Cluster } from "./Cluster.ts"
import { Program } from "./Program.ts"
import type { Reply } from "./RespClient.ts"

/** The logs have long scripts, which each node runs again before it serves clients. */
const REPLAY_MILLIS = 100_000

/** The data that each node must return. */
export type Held = ReadonlyArray<readonly [request: string, reply: Reply]>

export const pathOf = (commit: string, name: string): string =>
  join(import.meta.dirname, "../folders", commit, name)

/** Nodes that are not started, with copies of the folders of a release. */
export const clusterOf = async (commit: string): Promise<Cluster> => {
  const cluster = await Cluster.make()
  for (const { folder, id } of cluster.nodes) {
    cpSync(pathOf(commit, id), folder, { recursive: true })
  }
  return cluster
}

export const assertHolds = async (node: Node, held: Held): Promise<void> => {
  const client = await node.connect()
  const replies = await client.sendAll(held.map(([request]) => request.split(" ")))
  const found: Held = held.map(([request], at) => [request, replies[at]!])
  assert.deepStrictEqual(found, held, node.id)
}

/** For a release with a backup and digests. `assertCached` asks through the typed API. */
export const testDataOf = (
  commit: string,
  held: Held,
  assertCached: (node: Node) => Promise<void>
): void => {
  describe(`the data of ${commit}`, { timeout: 2 * REPLAY_MILLIS }, () => {
    it("is whole in its folders, and raises no alarm", async () => {
      const cluster = await clusterOf(commit)
      await Promise.all(cluster.nodes.map((node) => node.start()))
      await cluster.agreed(cluster.nodes, REPLAY_MILLIS)
      for (const node of cluster.nodes) await assertHolds(node, held)
      await assertCached(cluster.nodes[0]!)
      await cluster.compare()
    })

    it("is whole in its backup", async () => {
      const node = await restore(pathOf(commit, "backup"))
      await assertHolds(node, held)
      await assertCached(node)
    })

    it("has the same digests, which nodes of both versions compare during an upgrade", async () => {
      const { nodes } = await clusterOf(commit)
      for (const { folder } of nodes.slice(0, 2)) {
        const program = new Program(["wal", "keys", "--data", folder])
        await program.ended
        assert.strictEqual(program.output, readFileSync(pathOf(commit, "digests"), "utf8"))
      }
    })
  })
}
