/**
 * Data folders of released versions (test/folders, one cluster for each commit that
 * docs/upgrades.md lists under "Releases"). This version must open them and find all data.
 */
import { assert } from "@effect/vitest"
import { cpSync } from "node:fs"
import { join } from "node:path"
import { Cluster } from "./Cluster.js"
import type { Node } from "./Cluster.js"
import type { Reply } from "./RespClient.js"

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
