/**
 * Three servers and the processes that use them with `connect`, and the faults of those clients.
 * In the network, the clients have the numbers after those of the servers.
 */
import { setTimeout } from "node:timers/promises"
import { Program } from "../process/Program.ts"
import type { Draw } from "./Draw.ts"
import { FaultyCluster } from "./FaultyCluster.ts"
import { Proxies } from "./Proxies.ts"

const SERVERS = 3

export interface Plan {
  /** The program of the servers. */
  readonly main: string
  readonly flags?: ReadonlyArray<string> | undefined
  readonly folder: string
  /** The path of Redirect.mjs. */
  readonly redirect: string
  readonly clients: number
  /** The program of the clients. */
  readonly script: string
  /**
   * The arguments of a client's program. Clients are numbered from 0, and `at` has the addresses of
   * the servers.
   */
  readonly words: (client: number, at: string) => ReadonlyArray<string>
  /** What it prints when it has connected. */
  readonly ready: RegExp
}

export class Fleet {
  readonly servers: FaultyCluster
  /** The current process of each client. */
  readonly clients: Array<Program> = []
  /** All processes of clients, also those that have ended. */
  readonly launched: Array<Program> = []
  readonly #plan: Plan

  private constructor(plan: Plan, network: Proxies) {
    this.#plan = plan
    this.servers = new FaultyCluster(SERVERS, network, plan.main, plan.folder, plan.flags)
  }

  /** Starts no process. */
  static async make(plan: Plan): Promise<Fleet> {
    return new Fleet(plan, await Proxies.make(SERVERS, plan.redirect, plan.clients))
  }

  /** The option `at` of `connect`. */
  get at(): string {
    return this.servers.nodes.map(({ address }) => `${address.host}:${address.port}`).join()
  }

  /** Starts the servers and clients that are down, and waits until all are ready. */
  async heal(): Promise<void> {
    await this.servers.heal()
    const { clients, ready, script, words } = this.#plan
    for (let client = 0; client < clients; client++) {
      if (this.clients[client]?.hasEnded === false) continue
      const options = { ...this.servers.network.options(SERVERS + 1 + client), script }
      this.clients[client] = new Program(words(client, this.at), options)
      this.launched.push(this.clients[client]!)
    }
    await Promise.all(this.clients.map((program) => program.said(ready)))
  }

  /** Cuts a client off from all servers. */
  isolateClient(client: number, meanwhile: () => Promise<unknown>): Promise<void> {
    const servers = this.servers.nodes.map((node) => this.servers.numberOf(node))
    return this.#cut(bothWays([SERVERS + 1 + client], servers), meanwhile)
  }

  /** Faults between all clients and one server, which last for `millis`. */
  faults(millis: number): Readonly<Record<string, (draw: Draw) => Promise<void>>> {
    const clients = Array.from({ length: this.#plan.clients }, (_, at) => SERVERS + 1 + at)
    const wait = () => setTimeout(millis)
    return {
      "a server cut off from its clients": (draw) =>
        this.#cut(bothWays([1 + draw(SERVERS)], clients), wait),
      // The server applies the writes, and its clients send them to another one again.
      "the replies of a server lost": (draw) => {
        const server = 1 + draw(SERVERS)
        return this.#cut(clients.map((client) => [server, client]), wait)
      }
    }
  }

  async #cut(links: ReadonlyArray<Link>, meanwhile: () => Promise<unknown>): Promise<void> {
    for (const link of links) this.servers.network.cut(...link)
    await meanwhile()
    for (const link of links) this.servers.network.mend(...link)
  }
}

type Link = readonly [from: number, to: number]

const bothWays = (ones: ReadonlyArray<number>, twos: ReadonlyArray<number>): ReadonlyArray<Link> =>
  ones.flatMap((one) => twos.flatMap((two): ReadonlyArray<Link> => [[one, two], [two, one]]))
