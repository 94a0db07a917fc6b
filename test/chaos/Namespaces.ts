/**
 * A network for each node, all connected to one bridge, inside the namespaces of chaos.mjs. To cut
 * a link in one direction, the sender gets an unused hardware address for the receiver. Its packets
 * are lost silently, while the other direction still works.
 */
import { spawnSync } from "node:child_process"
import { mkdirSync } from "node:fs"
import type { Address } from "../process/Cluster.ts"
import type { Options } from "../process/Program.ts"
import type { Network } from "./Network.ts"

const PEER_PORT = 7_000
const REDIS_PORT = 6_379

const HUB = "10.77.255.254"
const NOBODY = "02:00:00:00:00:01"

/** Runs a tool. Throws with its output if it fails. */
export const tool = (program: string, ...words: ReadonlyArray<string>): void => {
  const { error, status, stderr } = spawnSync(program, words, { encoding: "utf8" })
  if (status === 0) return
  throw new Error(`${program} ${words.join(" ")}: ${error?.message ?? stderr.trim()}`)
}

const ip = (...words: ReadonlyArray<string>): void => tool("ip", ...words)

export class Namespaces implements Network {
  readonly #nodes: number
  /** The best way to make a link slow and lossy that this kernel supports. */
  readonly slowness: string

  constructor(nodes: number) {
    this.#nodes = nodes
    for (let node = 1; node <= nodes; node++) {
      const [name, end] = [this.#name(node), `v${nodes}-${node}`]
      ip("netns", "add", name)
      ip("link", "add", end, "type", "veth", "peer", "name", "eth0", "netns", name)
      ip("link", "set", end, "master", "hub", "up")
      ip("-n", name, "addr", "add", `${this.#address(node)}/16`, "dev", "eth0")
      ip("-n", name, "link", "set", "eth0", "up")
      ip("-n", name, "link", "set", "lo", "up")
    }
    this.slowness = this.#trySlowness()
  }

  /** Called once, before the first network is created. */
  static prepare(): void {
    tool("mount", "-t", "tmpfs", "tmpfs", "/run")
    mkdirSync("/run/netns")
    ip("link", "set", "lo", "up")
    ip("link", "add", "hub", "type", "bridge")
    ip("link", "set", "hub", "up")
    ip("addr", "add", `${HUB}/16`, "dev", "hub")
  }

  options(node: number): Options {
    return { before: ["ip", "netns", "exec", this.#name(node)] }
  }

  listens(node: number): Address {
    return { host: this.#address(node), port: REDIS_PORT }
  }

  meets(node: number): Address {
    return { host: this.#address(node), port: PEER_PORT }
  }

  /** The kernel removes the networks when the first process of the namespace ends. */
  close(): void {}

  cut(from: number, to: number): void {
    this.#drop(from, this.#address(to))
  }

  /** Drops everything that the node sends to the processes outside the nodes' networks. */
  cutFromClients(node: number): void {
    this.#drop(node, HUB)
  }

  mend(from: number, to: number): void {
    ip("-n", this.#name(from), "neigh", "del", this.#address(to), "dev", "eth0")
  }

  slow(node: number): void {
    this.#shape(node, "add", ...this.slowness.split(" "))
  }

  quicken(node: number): void {
    this.#shape(node, "del")
  }

  #drop(from: number, address: string): void {
    const words = ["replace", address, "lladdr", NOBODY, "dev", "eth0", "nud", "permanent"]
    ip("-n", this.#name(from), "neigh", ...words)
  }

  #name(node: number): string {
    return `c${this.#nodes}n${node}`
  }

  #address(node: number): string {
    return `10.77.${this.#nodes}.${node}`
  }

  #shape(node: number, ...[verb, ...how]: readonly [string, ...ReadonlyArray<string>]): void {
    tool(
      "ip",
      "netns",
      "exec",
      this.#name(node),
      "tc",
      "qdisc",
      verb,
      "dev",
      "eth0",
      "root",
      ...how
    )
  }

  /** A link with low bandwidth delays queued packets, and loses packets when the queue is full. */
  #trySlowness(): string {
    const netem = "netem delay 40ms 20ms loss 5%"
    try {
      this.#shape(1, "add", ...netem.split(" "))
      this.quicken(1)
      return netem
    } catch {
      return "tbf rate 800kbit burst 3000 latency 60ms"
    }
  }
}
