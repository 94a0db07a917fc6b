/**
 * Concurrent clients that record requests, replies and their times, by one monotonic clock. A
 * refused operation had no effect and is not part of the history. After a lost connection, a
 * timeout or an unknown outcome, the operation stays open.
 *
 * Every fourth client reads in the mode `local`. Some further clients do nothing else: a client
 * that also writes waits for a write at a node that is cut off, just when its reads matter most.
 */
import { setTimeout } from "node:timers/promises"
import type { Operation } from "../../src/sim/oracles/LinearizabilitySearch.ts"
import type { Cluster } from "../process/Cluster.ts"
import { connectLocal } from "../process/LocalReads.ts"
import type { Reply, RespClient } from "../process/RespClient.ts"
import { Refusal } from "../process/RespClient.ts"
import type { Draw } from "./Draw.ts"
import type { Answer, Words } from "./RedisKey.ts"
import { toRequest } from "./RedisKey.ts"

export const CLIENTS = 16
const READERS = 4
const VALUE_KEYS = 9
const COUNTER_KEYS = 2
const LISTS = ["l0", "l1"]

/** Less than the request timeout of the nodes, so that some clients time out. */
const TIMEOUT_MILLIS = 2_500

/** Delay after a refusal. */
const BACKOFF_MILLIS = 20

/** Delay between the requests of a client that only reads, so that they do not fill the history. */
const READER_PAUSE_MILLIS = 5

/** Number of operations after which a client connects to another node. */
const OPERATIONS_PER_CONNECTION = 200

/** Number of requests that a client pipelines half of the time. */
const AT_ONCE_LIMIT = 10

export const instant = (): number => Math.round(performance.now() * 1_000)

const isRefused = ({ message }: Refusal): boolean => /^(CLUSTERDOWN|TRYAGAIN) /.test(message)

const onlyReads = (number: number): boolean => number > CLIENTS

const isLocal = (number: number): boolean => onlyReads(number) || number % 4 === 1

const isRead = ([name]: Words): boolean => ["GET", "EXISTS", "LLEN"].includes(name)

export class Clients {
  readonly operations: Array<Operation<Words, Answer>> = []
  readonly #cluster: Cluster
  readonly #draw: Draw
  #running: ReadonlyArray<Promise<void>> = []
  #stopping = false
  #next = 0
  /** Number of acknowledged operations, without those of the clients that only read. */
  acknowledged = 0
  /** Number of answered reads in the mode `local`. */
  readsInLocalMode = 0
  refused = 0
  /** Undocumented errors by their texts. */
  readonly strange = new Map<string, number>()

  constructor(cluster: Cluster, draw: Draw) {
    this.#cluster = cluster
    this.#draw = draw
  }

  get unknown(): number {
    return this.operations.filter(({ returnedAt }) => returnedAt === undefined).length
  }

  start(): void {
    this.#running = Array.from({ length: CLIENTS + READERS }, (_, at) => this.#run(at + 1))
  }

  async stop(): Promise<void> {
    this.#stopping = true
    await Promise.all(this.#running)
  }

  /** Reads every key once more on every node. */
  async readAll(): Promise<void> {
    for (const node of this.#cluster.nodes) {
      const client = await node.connect()
      for (const key of keys) await this.#do(client, 0, ["GET", key])
      for (const key of LISTS) await this.#do(client, 0, ["LLEN", key])
      client.close()
    }
  }

  async #run(number: number): Promise<void> {
    while (!this.#stopping) {
      const { nodes } = this.#cluster
      const node = nodes[this.#draw(nodes.length)]!
      let client: RespClient | undefined
      try {
        client = await (isLocal(number) ? connectLocal(node) : node.connect())
        for (let left = OPERATIONS_PER_CONNECTION; left > 0 && !this.#stopping;) {
          const isAlone = onlyReads(number) || this.#draw(2) === 0
          const atOnce = isAlone ? 1 : 2 + this.#draw(AT_ONCE_LIMIT - 1)
          if (!await this.#doTogether(client, number, atOnce)) break
          left -= atOnce
          if (onlyReads(number)) await setTimeout(READER_PAUSE_MILLIS)
        }
      } catch {
        await setTimeout(BACKOFF_MILLIS)
      } finally {
        client?.close()
      }
    }
  }

  #request(number: number): Words {
    if (onlyReads(number)) return ["GET", keys[this.#draw(keys.length)]!]
    const value = `v${this.#next}`
    const kind = this.#draw(100)
    if (kind < 15) {
      const counter = `c${this.#draw(COUNTER_KEYS)}`
      return kind < 8 ? ["INCR", counter] : ["GET", counter]
    }
    if (kind < 24) {
      // More pops than pushes keep the lists short, and with them the search for an order.
      const list = LISTS[this.#draw(LISTS.length)]!
      return kind < 18 ? ["RPUSH", list, value] : [kind < 23 ? "LPOP" : "LLEN", list]
    }
    const key = `k${this.#draw(VALUE_KEYS)}`
    if (kind < 55) return ["GET", key]
    if (kind < 71) return ["SET", key, value]
    if (kind < 75) return ["SWAP", key, value]
    if (kind < 80) return ["SET", key, value, "GET"]
    if (kind < 86) return ["SET", key, value, "NX"]
    if (kind < 91) return ["SET", key, value, "XX", "GET"]
    return kind < 94 ? ["EXISTS", key] : ["DEL", key]
  }

  /**
   * Sends `count` requests without waiting for replies. Returns false if a new connection is
   * needed.
   */
  async #doTogether(client: RespClient, number: number, count: number): Promise<boolean> {
    const done = Array.from(
      { length: count },
      () => this.#do(client, number, this.#request(number))
    )
    return (await Promise.all(done)).every((isDone) => isDone)
  }

  /** Returns false if a new connection is needed. */
  async #do(client: RespClient, number: number, request: Words): Promise<boolean> {
    const id = this.#next++
    const calledAt = instant()
    const reply = await inTime(client.send(...toRequest(request)))
    const returnedAt = instant()
    const open = { id, client: number, request, calledAt, returnedAt: undefined, answer: undefined }
    if (reply === undefined) {
      this.operations.push(open)
      return false
    }
    if (!(reply instanceof Refusal)) {
      if (!onlyReads(number)) this.acknowledged += 1
      if (isLocal(number) && isRead(request)) this.readsInLocalMode += 1
      this.operations.push({ ...open, returnedAt, answer: reply as Answer })
      return true
    }
    if (isRefused(reply)) {
      this.refused += 1
      await setTimeout(BACKOFF_MILLIS)
      return false
    }
    this.operations.push(open)
    if (!reply.message.startsWith("UNKNOWN ")) {
      this.strange.set(reply.message, (this.strange.get(reply.message) ?? 0) + 1)
    }
    return true
  }
}

const keys = [
  ...Array.from({ length: VALUE_KEYS }, (_, at) => `k${at}`),
  ...Array.from({ length: COUNTER_KEYS }, (_, at) => `c${at}`)
]

/** Undefined if there is no reply in time. */
const inTime = async (reply: Promise<Reply>): Promise<Reply | undefined> => {
  const timer = new AbortController()
  const late = setTimeout(TIMEOUT_MILLIS, undefined, { signal: timer.signal })
  late.catch(() => undefined)
  try {
    return await Promise.race([reply, late])
  } catch {
    return undefined
  } finally {
    reply.catch(() => undefined)
    timer.abort()
  }
}
