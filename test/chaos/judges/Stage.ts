/** Where the application of a judge runs, and what can go wrong there. */
import { setTimeout } from "node:timers/promises"
import type { Cluster, Node } from "../../process/Cluster.ts"
import type { Program } from "../../process/Program.ts"
import type { Draw } from "../Draw.ts"
import { oneOf, shuffled } from "../Draw.ts"
import type { Fault } from "../Faults.ts"
import { faults, isolated, paused } from "../Faults.ts"
import { FaultyCluster } from "../FaultyCluster.ts"
import { Fleet } from "../Fleet.ts"
import { Proxies } from "../Proxies.ts"
import type { Trial } from "./Judges.ts"
import { CONNECTED, judges, OUTAGE_MILLIS, SIGNALS } from "./Judges.ts"

export interface Stage {
  readonly cluster: FaultyCluster
  readonly faults: Readonly<Record<string, Fault>>
  /** The processes that run the application. */
  readonly applications: () => ReadonlyArray<Program>
  /** Starts all processes that are down. */
  readonly heal: () => Promise<void>
}

export interface Files {
  /** The command `raftcache`. */
  readonly main: string
  /** The path of Member.ts. */
  readonly program: string
  /** Redirect.mjs. */
  readonly redirect: string
}

export const PROCESSES = 3
export const PEACE_MILLIS = 800
export const FLUSH = "FLUSHALL"

/** Together more than the log keeps before a snapshot. */
const FILLER = { count: 18, text: "x".repeat(2 * 1024 * 1024) }

const victim = async (cluster: Cluster, draw: Draw): Promise<Node> =>
  draw(2) === 0 ? cluster.leader() : oneOf(cluster.nodes, draw)

const send = (node: Node, ...words: ReadonlyArray<string>) =>
  node.ask((client) => client.send(...words))

const outage = (): Promise<void> => setTimeout(OUTAGE_MILLIS)

const blocked = (program: Program): Promise<void> => {
  void program.signal(SIGNALS.block)
  return outage()
}

/** The faults of Faults.ts that need no flags of the command, and faults that outlast a lease. */
const ofNodes: Readonly<Record<string, Fault>> = {
  ...Object.fromEntries(Object.entries(faults).filter(([name]) => name.startsWith("kill"))),
  "long SIGSTOP": async (cluster, draw) => paused(await victim(cluster, draw), OUTAGE_MILLIS),
  "long partition": async (cluster, draw) => isolated(cluster, await victim(cluster, draw), outage),
  "SIGTERM of a node": async (cluster, draw) => {
    const node = await victim(cluster, draw)
    await node.end("SIGTERM")
  },
  "snapshot sent to a node": async (cluster, draw) => {
    const [behind, ...others] = shuffled(cluster.nodes, draw)
    await isolated(cluster, behind!, async () => {
      await setTimeout(PEACE_MILLIS)
      for (let at = 0; at < FILLER.count; at++) {
        await send(others[0]!, "PUBLISH", "filler", FILLER.text)
      }
      await Promise.all(others.map((node) => send(node, "RAFT", "SNAPSHOT")))
    })
  },
  [FLUSH]: async (cluster, draw) => void await send(await victim(cluster, draw), FLUSH)
}

/** Each process embeds a node. */
export const embedded = async ({ folder }: Trial, { program, redirect }: Files): Promise<Stage> => {
  const network = await Proxies.make(PROCESSES, redirect)
  const cluster = new FaultyCluster(PROCESSES, network, program, folder)
  return {
    cluster,
    faults: {
      ...ofNodes,
      "event loop blocked": async (_, draw) => blocked((await victim(cluster, draw)).program)
    },
    applications: () => cluster.nodes.map((node) => node.program),
    heal: () => cluster.heal()
  }
}

/** Each process is a client of three servers. */
export const connected = async (
  { folder, judge }: Trial,
  { main, program, redirect }: Files
): Promise<Stage> => {
  const { maxMemoryBytes, maxMemoryPolicy = "noeviction" } = judges[judge]!.options ?? {}
  const fleet = await Fleet.make({
    main,
    flags: maxMemoryBytes === undefined
      ? []
      : ["--max-memory", String(maxMemoryBytes), "--max-memory-policy", maxMemoryPolicy],
    folder,
    redirect,
    clients: PROCESSES,
    script: program,
    words: (client, at) => ["--id", `c${client + 1}`, "--at", at],
    ready: new RegExp(CONNECTED)
  })
  const between = Object.entries(fleet.faults(OUTAGE_MILLIS))
  return {
    cluster: fleet.servers,
    faults: {
      ...ofNodes,
      ...Object.fromEntries(between.map(([name, fault]): [string, Fault] => [
        name,
        (_, draw) => fault(draw)
      ])),
      "kill -9 of a client": async (_, draw) =>
        void await oneOf(fleet.clients, draw).signal("SIGKILL"),
      "close() of a client": async (_, draw) =>
        void await oneOf(fleet.clients, draw).signal("SIGTERM"),
      "a client blocked": (_, draw) => blocked(oneOf(fleet.clients, draw)),
      "a client cut off": (_, draw) => fleet.isolateClient(draw(PROCESSES), outage)
    },
    applications: () => fleet.clients,
    heal: () => fleet.heal()
  }
}
