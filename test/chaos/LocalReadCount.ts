/**
 * Counts the reads that nodes have answered from their own memory. The counter in `INFO` ends with
 * its process, so it is polled, and the last reads before a kill are missed.
 */
import { setTimeout } from "node:timers/promises"
import type { Cluster, Node } from "../process/Cluster.ts"
import { raftInfo } from "../process/Cluster.ts"
import type { Program } from "../process/Program.ts"

const POLL_MILLIS = 200

export class LocalReadCount {
  readonly #counts = { atLeader: 0, atFollowers: 0 }
  /** The last value of each process's counter. */
  readonly #seen = new Map<Program, number>()
  readonly #polling: Promise<void>
  #stopping = false

  constructor(cluster: Cluster) {
    this.#polling = this.#poll(cluster)
  }

  async stop(): Promise<{ readonly atLeader: number; readonly atFollowers: number }> {
    this.#stopping = true
    await this.#polling
    return this.#counts
  }

  async #poll(cluster: Cluster): Promise<void> {
    while (!this.#stopping) {
      await setTimeout(POLL_MILLIS)
      await Promise.all(cluster.nodes.map((node) => this.#ask(node)))
    }
  }

  async #ask(node: Node): Promise<void> {
    const program = node.running
    const info = await node.ask(raftInfo)
    if (info === undefined || program === undefined || program !== node.running) return
    const count = Number(info["local_reads_from_memory"])
    const where = info["state"] === "leader" ? "atLeader" : "atFollowers"
    this.#counts[where] += count - (this.#seen.get(program) ?? 0)
    this.#seen.set(program, count)
  }
}
