/** The fixed loads that have budgets. Their requests arrive in the first second of a run. */
import { set } from "../node/TestCluster.ts"
import type { MeteredCluster } from "./MeteredCluster.ts"

const write = (cluster: MeteredCluster, count: number, bytes: number, micros?: number) =>
  cluster.offer(count, (node, answer) => node.write(set("key", "v".repeat(bytes)), answer), micros)

export const LOADS = {
  "no requests": () => {},
  "small writes": (cluster) => write(cluster, 2_000, 100),
  "large writes": (cluster) => write(cluster, 25, 200_000),
  "a burst of writes": (cluster) => write(cluster, 400, 2_000, 1_000),
  "reads": (cluster) => cluster.offer(2_000, (node, answer) => node.read(answer)),
  "a dead peer": (cluster) => {
    cluster.kill(cluster.followers[1])
    write(cluster, 200, 1_000)
  }
} satisfies Record<string, (cluster: MeteredCluster) => void>
