/**
 * The faults: a table of functions. Each causes a fault, waits while clients are affected, and ends
 * the fault. Add new kinds of faults as rows.
 */
import { closeSync, openSync, rmSync, writeSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import type { Node } from "../process/Cluster.ts"
import type { Draw } from "./Draw.ts"
import type { FaultyCluster } from "./FaultyCluster.ts"
import { tool } from "./Namespaces.ts"

/** Longer than the longest election timeout, which is twice the default of 300 ms. */
const LONG_MILLIS = 1_200

/** Resolves when the fault has ended. Resolves to a reason if this machine cannot cause it. */
export type Fault = (cluster: FaultyCluster, draw: Draw) => Promise<string | undefined | void>

const any = ({ nodes }: FaultyCluster, draw: Draw): Node => nodes[draw(nodes.length)]!

const others = ({ nodes }: FaultyCluster, than: Node): ReadonlyArray<Node> =>
  nodes.filter((node) => node !== than)

const killed = async (nodes: ReadonlyArray<Node>): Promise<void> => {
  await Promise.all(nodes.map((node) => node.end("SIGKILL")))
  await setTimeout(LONG_MILLIS / 2)
  for (const node of nodes) node.launch()
}

export const paused = async (node: Node, millis = LONG_MILLIS): Promise<void> => {
  node.program.pause()
  await setTimeout(millis)
  node.program.resume()
}

type Link = readonly [from: Node, to: Node]

const cut = async (
  cluster: FaultyCluster,
  links: ReadonlyArray<Link>,
  meanwhile = () => setTimeout(LONG_MILLIS)
): Promise<void> => {
  const numbers = links.map(([from, to]) => [cluster.numberOf(from), cluster.numberOf(to)] as const)
  for (const [from, to] of numbers) cluster.network.cut(from, to)
  await meanwhile()
  for (const [from, to] of numbers) cluster.network.mend(from, to)
}

const bothWays = (ones: ReadonlyArray<Node>, twos: ReadonlyArray<Node>): ReadonlyArray<Link> =>
  ones.flatMap((one) => twos.flatMap((two): ReadonlyArray<Link> => [[one, two], [two, one]]))

export const isolated = (
  cluster: FaultyCluster,
  node: Node,
  meanwhile?: () => Promise<void>
): Promise<void> => cut(cluster, bothWays([node], others(cluster, node)), meanwhile)

const slowed = async (cluster: FaultyCluster, nodes: ReadonlyArray<Node>): Promise<void> => {
  for (const node of nodes) cluster.network.slow(cluster.numberOf(node))
  await setTimeout(2 * LONG_MILLIS)
  for (const node of nodes) cluster.network.quicken(cluster.numberOf(node))
}

const MEGABYTE = new Uint8Array(1024 * 1024)

/** Fills the disk. */
const fill = (path: string): void => {
  const file = openSync(path, "w")
  try {
    for (let bytes = MEGABYTE; bytes.length > 0;) {
      try {
        writeSync(file, bytes)
      } catch {
        bytes = bytes.subarray(0, bytes.length >> 1)
      }
    }
  } finally {
    closeSync(file)
  }
}

/** Less than the size of a log after its first write. */
const FILE_LIMIT_BYTES = 100

/**
 * For machines that cannot mount a small disk: a file size limit for this process, which the next
 * process does not have.
 */
const limited = async (node: Node): Promise<void> => {
  tool("prlimit", "--pid", String(node.program.pid), `--fsize=${FILE_LIMIT_BYTES}:`)
  await Promise.race([node.program.ended, setTimeout(2 * LONG_MILLIS)])
  await node.end("SIGKILL")
}

const filled = async (cluster: FaultyCluster, draw: Draw): Promise<void> => {
  if (cluster.smallDisk === undefined) return limited(any(cluster, draw))
  const small = cluster.nodes.at(-1)!
  const ballast = join(cluster.smallDisk, "ballast")
  fill(ballast)
  // The node stops by itself, unless it has still found space in an existing segment.
  await Promise.race([small.program.ended, setTimeout(2 * LONG_MILLIS)])
  rmSync(ballast)
  await small.end("SIGKILL")
}

/** A node that is lost with its disk is replaced by a new member, while the others continue. */
const replaced = async (cluster: FaultyCluster, draw: Draw): Promise<string | undefined> => {
  if (!await cluster.changesMembers()) return "RAFT MEMBERS is not understood"
  const node = any(cluster, draw)
  await node.end("SIGKILL")
  cluster.replace(node, others(cluster, node)[0]!).launch()
  return undefined
}

export const faults: Readonly<Record<string, Fault>> = {
  "kill -9 of the leader": async (cluster) => killed([await cluster.leader()]),
  "kill -9 of a node": (cluster, draw) => killed([any(cluster, draw)]),
  "kill -9 of all nodes": ({ nodes }) => killed(nodes),
  "SIGSTOP of the leader": async (cluster) => paused(await cluster.leader()),
  "SIGSTOP of a node": (cluster, draw) => paused(any(cluster, draw)),
  "leader cut off": async (cluster) => isolated(cluster, await cluster.leader()),
  "leader not heard": async (cluster) => {
    const leader = await cluster.leader()
    await cut(cluster, others(cluster, leader).map((other): Link => [leader, other]))
  },
  "leader deaf": async (cluster) => {
    const leader = await cluster.leader()
    await cut(cluster, others(cluster, leader).map((other): Link => [other, leader]))
  },
  "minority with the leader": async (cluster) => {
    const leader = await cluster.leader()
    const rest = others(cluster, leader)
    const minority = [leader, ...rest.slice(0, ((cluster.nodes.length - 1) >> 1) - 1)]
    await cut(cluster, bothWays(minority, rest.filter((node) => !minority.includes(node))))
  },
  "one link cut one way": async (cluster, draw) => {
    const from = any(cluster, draw)
    const rest = others(cluster, from)
    await cut(cluster, [[from, rest[draw(rest.length)]!]])
  },
  "leader slow and lossy": async (cluster) => slowed(cluster, [await cluster.leader()]),
  "all slow and lossy": (cluster) => slowed(cluster, cluster.nodes),
  "disk full": filled,
  "member replaced": replaced
}
