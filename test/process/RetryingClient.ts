/**
 * A client that retries like real Redis clients. It has one connection to one node, and changes to
 * the next node if the request is refused or left unanswered. After a planned stop, both guarantee
 * that it had no effect. It does not repeat requests with an unknown outcome.
 */
import { setTimeout } from "node:timers/promises"
import type { Node } from "./Cluster.ts"
import type { Reply, RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"

/** The default of ioredis. */
const ATTEMPTS = 20

/**
 * The delay increases by this much with each attempt. The total is about the time after which a
 * node refuses a request.
 */
const BACKOFF_MILLIS = 20

const LOST = new Refusal("TRYAGAIN the connection was closed")

const isRefused = ({ message }: Refusal): boolean => /^(CLUSTERDOWN|TRYAGAIN) /.test(message)

export class RetryingClient {
  readonly #nodes: ReadonlyArray<Node>
  #at: number
  #client: RespClient | undefined
  /** Number of requests that were sent again after a refusal or a failed connection. */
  retries = 0

  /** Connects to node number `at` first. */
  constructor(nodes: ReadonlyArray<Node>, at: number) {
    this.#nodes = nodes
    this.#at = at % nodes.length
  }

  /** Returns the last refusal if all attempts fail. */
  async send(...words: ReadonlyArray<string>): Promise<Reply> {
    let refusal = new Refusal("nobody could be reached")
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      const client = await this.#connection()
      if (client !== undefined) {
        const reply = await client.send(...words).catch(() => LOST)
        if (!(reply instanceof Refusal) || !isRefused(reply)) return reply
        refusal = reply
      }
      this.#next()
      this.retries += 1
      await setTimeout(attempt * BACKOFF_MILLIS)
    }
    return refusal
  }

  close(): void {
    this.#client?.close()
  }

  #next(): void {
    this.#client?.close()
    this.#client = undefined
    this.#at = (this.#at + 1) % this.#nodes.length
  }

  /** Undefined if this node does not accept a connection. */
  async #connection(): Promise<RespClient | undefined> {
    if (this.#client?.isOpen === true) return this.#client
    try {
      this.#client = await this.#nodes[this.#at]!.connect()
      return this.#client
    } catch {
      return undefined
    }
  }
}
