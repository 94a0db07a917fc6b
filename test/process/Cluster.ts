/**
 * Nodes as processes on free ports of this machine, with data in temporary folders. Tests
 * wait for the output and the replies of the processes, never for a fixed time. The chaos test and
 * the benchmarks start their nodes with this, too, so nothing here may need vitest.
 */
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import * as Net from "node:net"
import { tmpdir } from "node:os"
import * as Path from "node:path"
import { setTimeout } from "node:timers/promises"
import type { ConnectionOptions } from "node:tls"
import { eventually } from "./Eventually.ts"
import * as Program from "./Program.ts"
import { Refusal, RespClient } from "./RespClient.ts"

const folders: Array<string> = []
const disks: Array<string> = []

/** An empty folder that is removed after the test. */
export const temporaryFolder = (within = tmpdir()): string => {
  const folder = mkdtempSync(Path.join(within, "raftcache-"))
  folders.push(folder)
  return folder
}

/** A folder on a small disk in memory, or the reason why this machine cannot create one. */
export const temporaryDisk = (
  megabytes: number,
  folder = temporaryFolder(),
  ...options: ReadonlyArray<string>
): { folder: string } | { why: string } => {
  const words = ["-t", "tmpfs", "-o", [`size=${megabytes}m`, ...options].join(), "tmpfs", folder]
  const { error, status, stderr } = spawnSync("mount", words, { encoding: "utf8" })
  if (status !== 0) return { why: error?.message ?? stderr.trim() }
  disks.push(folder)
  return { folder }
}

/** A lazy unmount and retries, because a process may still use them for a moment. */
const removeFolders = (): void => {
  for (const disk of disks.splice(0)) spawnSync("umount", ["--lazy", disk])
  for (const folder of folders.splice(0)) {
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }
}

// Clean up however the run ends.
process.once("exit", removeFolders)

/** Call this after each test. Ends all processes and removes all folders. */
export const cleanUp = async (): Promise<void> => {
  await Program.endAll()
  removeFolders()
}

/**
 * Below the range that the system uses for outgoing connections (`net.ipv4.ip_local_port_range`,
 * usually from 32,768 on). Such a connection could take the port of a node that is down.
 */
const PORTS_FROM = 10_000
/** The folders of earlier releases have their fixed ports above this one. */
const PORTS_TO = 17_000
const PORTS_PER_WORKER = 250

/** The Fetch standard blocks this one, and some tests send HTTP. */
const BLOCKED_PORT = 10_080

/**
 * A process owns a block of ports while it listens on the first one. So no other worker or test run
 * takes the port of a node that has not started yet, or is down.
 */
const claimBlock = async (): Promise<number> => {
  for (let first = PORTS_FROM; first < PORTS_TO; first += PORTS_PER_WORKER) {
    const claim = Net.createServer((socket) => socket.destroy()).unref().listen(first, "127.0.0.1")
    if (await once(claim, "listening").then(() => true, () => false)) return first
  }
  throw new Error("other test runs have all blocks of ports. Wait until one of them has ended")
}

let block: Promise<number> | undefined
let taken = 0

/** On macOS and Windows, listening succeeds beside a server that listens on all addresses. */
const isServed = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = Net.connect(port, "127.0.0.1", () => {
      socket.destroy()
      resolve(true)
    })
    socket.on("error", () => resolve(false))
  })

const canListen = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = Net.createServer()
    server.once("error", () => resolve(false))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)))
  })

/** Ports that no process listens on. */
export const freePorts = async (count: number): Promise<ReadonlyArray<number>> => {
  const firstPort = await (block ??= claimBlock())
  const ports: Array<number> = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORTS_PER_WORKER) throw new Error(`no ${count} ports are free at ${firstPort}`)
    const port = firstPort + taken++ % PORTS_PER_WORKER
    if (port !== BLOCKED_PORT && await canListen(port) && !await isServed(port)) ports.push(port)
  }
  return ports
}

export interface Address {
  readonly host: string
  readonly port: number
}

/** How all processes of a node are started. */
export interface Setting extends Program.Options {
  /** Where it serves clients. By default, the loopback interface. */
  readonly host?: string
}

const TIMEOUT_MILLIS = 1_000

export class Node {
  readonly id: string
  readonly redisPort: number
  /** The node's address for clients. */
  readonly address: Address
  readonly folder: string
  /** The program of its next process. By default, the built one. */
  script: string | undefined
  /** Makes the test's clients of this node use TLS. */
  tls: ConnectionOptions | undefined
  readonly #flags: ReadonlyArray<string>
  readonly #options: Program.Options
  #program: Program.Program | undefined
  /** Resolves when it serves clients. */
  #serves: Promise<void>
  #serving: () => void = () => {}

  constructor(
    id: string,
    redisPort: number,
    folder: string,
    flags: ReadonlyArray<string>,
    { host = "127.0.0.1", ...options }: Setting = {}
  ) {
    this.id = id
    this.redisPort = redisPort
    this.address = { host, port: redisPort }
    this.folder = folder
    this.script = options.script
    this.#options = options
    this.#flags = ["--id", id, "--redis", `${host}:${redisPort}`, "--data", folder, ...flags]
    this.#serves = new Promise((resolve) => (this.#serving = resolve))
  }

  /** Where the other nodes reach it, if it joins the cluster. */
  get listen(): string | undefined {
    return this.#flags[this.#flags.indexOf("--listen") + 1]
  }

  /** The node's process. Undefined while it is down, and from when a test has begun to end it. */
  get running(): Program.Program | undefined {
    return this.#program
  }

  get serves(): Promise<void> {
    return this.#serves
  }

  /** Throws if the node is not running. */
  get program(): Program.Program {
    if (this.#program === undefined) throw new Error(`${this.id} does not run`)
    return this.#program
  }

  /** Starts a process for this node, which may fail. */
  launch(options: Program.Options = {}): Program.Program {
    const all = { ...this.#options, script: this.script, ...options }
    this.#program = new Program.Program(this.#flags, all)
    return this.#program
  }

  /** Resolves when it serves clients. */
  async start(options?: Program.Options): Promise<void> {
    await this.launch(options).said(/(listens|ready) for Redis clients/)
    this.#serving()
  }

  /**
   * Resolves when its new cluster has left the first feature level. That is later than the first
   * leader and the first read, and until then a client of `connect` is told to try again.
   */
  async raised(): Promise<void> {
    await this.program.said(/members are now .*feature level (?!1\))/)
  }

  /** The feature level that the node reports. */
  async featureLevel(): Promise<number> {
    const status = String(await this.ask((client) => client.send("RAFT", "STATUS")))
    return Number(/feature_level,(\d+)/.exec(status)?.[1])
  }

  /** Resolves when the node reports this feature level. */
  async reaches(level: number): Promise<void> {
    await eventually(async () => await this.featureLevel() === level || undefined)
  }

  /** Tells clients to expect a disconnection. Resolves when the process has ended by itself. */
  giveUp(): Promise<Program.Ending> {
    const { program } = this
    this.#program = undefined
    this.#serves = new Promise((resolve) => (this.#serving = resolve))
    return program.ended
  }

  /** Resolves when it has ended. */
  end(signal: "SIGKILL" | "SIGTERM"): Promise<Program.Ending> {
    const { program } = this
    void this.giveUp()
    return program.signal(signal)
  }

  connect(): Promise<RespClient> {
    return RespClient.connect(this.redisPort, this.address.host, this.tls)
  }

  /** Undefined if there is no reply within a short time. */
  async ask<A>(question: (client: RespClient) => Promise<A>): Promise<A | undefined> {
    const connected = this.connect()
    const late = setTimeout(TIMEOUT_MILLIS, undefined, { ref: false })
    const answer = await Promise.race([connected.then(question).catch(() => undefined), late])
    void connected.then((client) => client.close(), () => undefined)
    return answer
  }
}

export type Info = Readonly<Record<string, string>>

/** The Raft section of INFO. */
export const raftInfo = async (client: RespClient): Promise<Info> => {
  const text = String(await client.send("INFO", "raft"))
  return Object.fromEntries(text.split("\r\n").map((line) => line.split(/:(.*)/, 2)))
}

/** The id of the leader according to a node that has just served a linearizable read. */
const leaderAt = (node: Node): Promise<string | undefined> =>
  node.ask(async (client) => {
    // A linearizable read needs a leader that a majority has confirmed.
    if ((await client.send("GET", "leader?")) instanceof Refusal) return undefined
    return (await raftInfo(client))["leader_id"]
  })

/** Length of a node's output that an error shows, from its end. */
const OUTPUT_SHOWN = 600

export interface Options {
  /** The folders for the nodes' data, used in turn. By default, a temporary folder. */
  readonly parents?: ReadonlyArray<string>
  /** Flags for all nodes. */
  readonly flags?: ReadonlyArray<string>
  /** The number of nodes. By default, three. */
  readonly size?: number
  /** For the processes of these nodes. */
  readonly program?: Program.Options
}

export class Cluster {
  /** The nodes that are members, from the test's point of view. */
  nodes: ReadonlyArray<Node>
  readonly #parent: string
  readonly #flags: ReadonlyArray<string>

  protected constructor(
    nodes: ReadonlyArray<Node>,
    parent: string,
    flags: ReadonlyArray<string>
  ) {
    this.nodes = nodes
    this.#parent = parent
    this.#flags = flags
  }

  /** Nodes that are not started. */
  static async make(
    { flags = [], parents = [temporaryFolder()], program, size = 3 }: Options = {}
  ): Promise<Cluster> {
    const ports = await freePorts(2 * size)
    const ids = Array.from({ length: size }, (_, at) => `n${at + 1}`)
    const peers = ids.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join(",")
    return new Cluster(
      ids.map((id, at) => {
        const folder = Path.join(parents[at % parents.length]!, id)
        return new Node(id, ports[size + at]!, folder, ["--peers", peers, ...flags], program)
      }),
      parents[0]!,
      flags
    )
  }

  /** A further node, not started, that joins the cluster through `member`. */
  joining(id: string, member: Node, ...more: ReadonlyArray<string>): Promise<Node> {
    return this.advised(
      id,
      member,
      ["--join HOST:REDIS-PORT --listen HOST:PEER-PORT", ...more].join(" ")
    )
  }

  /** The same with the flags of a command as messages print it, its words in capitals filled in. */
  async advised(id: string, member: Node, command: string): Promise<Node> {
    const [peerPort, redisPort] = await freePorts(2)
    const folder = Path.join(this.#parent, `joined-${id}-${redisPort}`)
    const flags = command
      .replace(/--id \S+|--data EMPTY/g, "")
      .replace("HOST:REDIS-PORT", `127.0.0.1:${member.redisPort}`)
      .replace("HOST:PEER-PORT", `127.0.0.1:${peerPort}`)
      .trim().split(/ +/)
    const node = new Node(id, redisPort!, folder, [...flags, ...this.#flags])
    this.nodes = [...this.nodes, node]
    return node
  }

  /** Removes the node from `nodes`. */
  forget(node: Node): void {
    this.nodes = this.nodes.filter((each) => each !== node)
  }

  /** Starts the nodes, and waits until they serve clients and have a leader. */
  static async start(options?: Options): Promise<Cluster> {
    const cluster = await Cluster.make(options)
    await cluster.complete()
    await cluster.agreed()
    return cluster
  }

  /**
   * One cluster for several tests, because its start takes longer than most tests. The returned
   * function starts it, or only the nodes that the previous test has ended.
   */
  static shared(options?: Options): () => Promise<Cluster> {
    let cluster: Promise<Cluster> | undefined
    return async () => {
      const started = await (cluster ??= Cluster.make(options))
      await started.complete()
      await started.agreed()
      return started
    }
  }

  /** Starts the nodes that do not run, and waits for a leader. */
  async complete(): Promise<void> {
    const down = this.nodes.filter((node) => node.running === undefined)
    await Promise.all(down.map((node) => node.start()))
    await this.leader()
  }

  /** Waits until a majority follows a leader, and returns it. Asks the node `witness`. */
  async leader(
    witness: Node | undefined = this.nodes.find((node) => node.running !== undefined)
  ): Promise<Node> {
    if (witness === undefined) throw new Error("no node runs")
    return this.agreed([witness])
  }

  /** Waits until all these nodes serve clients and follow the same leader, and returns it. */
  agreed(witnesses = this.nodes, limitMillis?: number): Promise<Node> {
    return eventually(async () => {
      const ids = await Promise.all(witnesses.map(leaderAt))
      return this.nodes.find((node) => ids.every((id) => id === node.id))
    }, () => [
      `${witnesses.map(({ id }) => id).join(", ")} did not serve clients under one leader`,
      ...this.nodes.map(({ id, running }) =>
        `${id}: ${running?.output.slice(-OUTPUT_SHOWN) ?? "down"}`
      )
    ], limitMillis)
  }

  /** Starts the nodes that are down, also by themselves, and waits until each serves clients. */
  async heal(): Promise<void> {
    for (const node of this.nodes) if (node.running?.hasEnded !== false) node.launch()
    for (const node of this.nodes) await this.leader(node)
  }

  /** Compares the data of all nodes, and throws unless they agree. */
  async compare(): Promise<void> {
    const leader = await this.agreed()
    const index = await eventually(async () => {
      const reply = await leader.ask((client) => client.send("RAFT", "COMPARE"))
      return typeof reply === "number" ? reply : undefined
    })
    let info: Info | undefined
    await eventually(async () => {
      info = await leader.ask(raftInfo)
      const isComplete = Number(info?.["comparison_index"]) >= index &&
        this.nodes.every(({ id }) => info!["comparison_members"]!.split(",").includes(id))
      return isComplete || undefined
    }, () => [JSON.stringify(info)])
    const alarmed = this.nodes.filter(({ program }) => program.output.includes("replicas-differ"))
    if (info!["comparison"] === "agree" && alarmed.length === 0) return
    throw new Error(`the replicas differ: ${JSON.stringify(info)}\n${alarmed[0]?.program.output}`)
  }

  /** Ends all nodes that run. */
  async stop(signal: "SIGKILL" | "SIGTERM" = "SIGTERM"): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.running && node.end(signal)))
  }

  others(than: Node): readonly [Node, Node] {
    const [one, other] = this.nodes.filter((node) => node !== than)
    return [one!, other!]
  }
}
