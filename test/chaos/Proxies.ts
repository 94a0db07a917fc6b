/**
 * For machines that do not permit namespaces. All nodes use the loopback interface, with a proxy
 * for each direction of connection between two nodes. A cut proxy holds back the bytes in one
 * direction, like TCP with lost packets, and sends them when it is repaired.
 */
import * as Net from "node:net"
import { pathToFileURL } from "node:url"
import type { Address } from "../process/Cluster.ts"
import { freePorts } from "../process/Cluster.ts"
import type { Options } from "../process/Program.ts"
import type { Network } from "./Network.ts"

const HOST = "127.0.0.1"
const SLOW_MILLIS = 40

/** One direction between two nodes, for all connections. */
interface Line {
  isCut: boolean
  delayMillis: number
  /** The bytes that are held back, in order. */
  readonly held: Array<() => void>
}

export class Proxies implements Network {
  readonly slowness = `${SLOW_MILLIS} ms more in proxies, and no loss`
  readonly #peerPorts: ReadonlyArray<number>
  readonly #redisPorts: ReadonlyArray<number>
  readonly #proxyPorts = new Map<string, number>()
  readonly #lines = new Map<string, Line>()
  readonly #servers: Array<Net.Server> = []
  readonly #sockets = new Set<Net.Socket>()

  readonly #redirect: string

  private constructor(ports: ReadonlyArray<number>, redirect: string) {
    this.#redirect = redirect
    this.#peerPorts = ports.slice(0, ports.length / 2)
    this.#redisPorts = ports.slice(ports.length / 2)
  }

  /**
   * `redirect` is the path of Redirect.mjs. `clients` is the number of further processes, which
   * reach the Redis ports through proxies. Their numbers follow those of the nodes.
   */
  static async make(nodes: number, redirect: string, clients = 0): Promise<Proxies> {
    const proxies = new Proxies(await freePorts(2 * nodes), redirect)
    for (let from = 1; from <= nodes + clients; from++) {
      for (let to = 1; to <= nodes; to++) if (to !== from) await proxies.#listen(from, to)
    }
    return proxies
  }

  options(node: number): Options {
    const ports = this.#portsFor(node).flatMap((port, at) => {
      const proxy = this.#proxyPorts.get(`${node}-${at + 1}`)
      return proxy === undefined ? [] : [`${port}:${proxy}`]
    })
    const preload = `${process.env["NODE_OPTIONS"] ?? ""} --import=${pathToFileURL(this.#redirect)}`
    return { environment: { CHAOS_PORTS: ports.join(), NODE_OPTIONS: preload } }
  }

  listens(node: number): Address {
    return { host: HOST, port: this.#redisPorts[node - 1]! }
  }

  meets(node: number): Address {
    return { host: HOST, port: this.#peerPorts[node - 1]! }
  }

  cut(from: number, to: number): void {
    this.#line(from, to).isCut = true
  }

  mend(from: number, to: number): void {
    const line = this.#line(from, to)
    line.isCut = false
    for (const pass of line.held.splice(0)) pass()
  }

  slow(node: number): void {
    this.#delay(node, SLOW_MILLIS)
  }

  quicken(node: number): void {
    this.#delay(node, 0)
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** The ports of the nodes to which a process connects. */
  #portsFor(from: number): ReadonlyArray<number> {
    return from > this.#peerPorts.length ? this.#redisPorts : this.#peerPorts
  }

  #delay(node: number, millis: number): void {
    for (const [at] of this.#peerPorts.entries()) this.#line(node, at + 1).delayMillis = millis
  }

  #line(from: number, to: number): Line {
    const name = `${from}-${to}`
    const known = this.#lines.get(name)
    if (known !== undefined) return known
    const line = { isCut: false, delayMillis: 0, held: [] }
    this.#lines.set(name, line)
    return line
  }

  /** The proxy for connections from `from`. The replies use the link of the other direction. */
  #listen(from: number, to: number): Promise<void> {
    const server = Net.createServer((near) => {
      const far = Net.connect({ host: HOST, port: this.#portsFor(from)[to - 1]!, noDelay: true })
      near.setNoDelay(true)
      this.#join(near, far, this.#line(from, to))
      this.#join(far, near, this.#line(to, from))
    })
    this.#servers.push(server)
    return new Promise((resolve) =>
      server.listen(0, HOST, () => {
        this.#proxyPorts.set(`${from}-${to}`, (server.address() as Net.AddressInfo).port)
        resolve()
      })
    )
  }

  /**
   * The end of a connection is held back like bytes, because an isolated node does not notice it,
   * either.
   */
  #join(source: Net.Socket, target: Net.Socket, line: Line): void {
    this.#sockets.add(source)
    let last = Promise.resolve()
    const pass = (what: () => void): void => {
      last = last.then(() => this.#wait(line)).then(what)
    }
    source.on("data", (bytes) => pass(() => void (target.destroyed || target.write(bytes))))
    source.on("error", () => undefined)
    source.on("close", () => {
      this.#sockets.delete(source)
      pass(() => void target.destroy())
    })
  }

  async #wait(line: Line): Promise<void> {
    const { delayMillis } = line
    if (delayMillis > 0) await new Promise((resolve) => setTimeout(resolve, delayMillis))
    while (line.isCut) await new Promise<void>((resolve) => line.held.push(resolve))
  }
}
