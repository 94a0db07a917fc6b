/**
 * The nodes of a cluster under faults: real processes of the built program, each in its own
 * network.
 */
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import type { Address } from "../process/Cluster.ts"
import { cleanUp, Cluster, Node, temporaryDisk } from "../process/Cluster.ts"
import { exitOnSignals } from "../process/Program.ts"
import { Refusal } from "../process/RespClient.ts"
import type { Network } from "./Network.ts"

/** Large enough for all data of a run, but small enough to be filled quickly. */
const SMALL_DISK_MEGABYTES = 256

exitOnSignals()

const text = ({ host, port }: Address): string => `${host}:${port}`

export class FaultyCluster extends Cluster {
  readonly network: Network
  /** The folder of the last node's small disk, if this machine can mount one. */
  readonly smallDisk: string | undefined
  readonly #main: string
  readonly #flags: ReadonlyArray<string>
  /** The folder around each node's data. */
  readonly #disks: ReadonlyArray<string>

  /** Nodes that are not started. All of them get `flags`. */
  constructor(
    count: number,
    network: Network,
    main: string,
    folder: string,
    flags: ReadonlyArray<string> = []
  ) {
    super([], folder, [])
    this.network = network
    this.#main = main
    this.#flags = flags
    const numbers = Array.from({ length: count }, (_, at) => at + 1)
    this.#disks = numbers.map((number) => join(folder, `${count}-${number}`))
    for (const disk of this.#disks) mkdirSync(disk)
    const small = temporaryDisk(SMALL_DISK_MEGABYTES, this.#disks.at(-1))
    this.smallDisk = "folder" in small ? small.folder : undefined
    const peers = numbers.map((each) => `n${each}=${text(network.meets(each))}`).join()
    this.nodes = numbers.map((number) => this.#node(number, `n${number}`, ["--peers", peers]))
  }

  /** The node's number in the network. */
  numberOf(node: Node): number {
    return this.nodes.indexOf(node) + 1
  }

  /** Puts a new member with an empty folder, not started, in the place of one that has ended. */
  replace(old: Node, witness: Node): Node {
    const number = this.numberOf(old)
    const [, generation = "1"] = old.id.split("-")
    const words = ["--listen", text(this.network.meets(number)), "--replaces", old.id]
    const flags = ["--join", text(witness.address), ...words]
    rmSync(old.folder, { recursive: true, force: true })
    const node = this.#node(number, `n${number}-${Number(generation) + 1}`, flags)
    this.nodes = this.nodes.with(number - 1, node)
    return node
  }

  /** Whether this version supports membership changes. */
  async changesMembers(): Promise<boolean> {
    const replies = await Promise.all(
      this.nodes.map((node) => node.ask((client) => client.send("RAFT", "MEMBERS")))
    )
    return replies.some((reply) => reply !== undefined && !(reply instanceof Refusal))
  }

  async close(): Promise<void> {
    await cleanUp()
    this.network.close()
  }

  #node(number: number, id: string, flags: ReadonlyArray<string>): Node {
    const { host, port } = this.network.listens(number)
    const setting = { ...this.network.options(number), host, script: this.#main }
    // There are no other clients in its network.
    const all = ["--protected-mode", "no", ...this.#flags, ...flags]
    return new Node(id, port, join(this.#disks[number - 1]!, "node"), all, setting)
  }
}
