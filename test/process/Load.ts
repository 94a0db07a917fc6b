/**
 * Clients that constantly write through all nodes and record the replies. Each client has one
 * pending request at a time: it sets a new key, increments a shared counter, and reads that
 * counter. At the end, the state of the cluster is compared with all replies.
 */
import { assert } from "@effect/vitest"
import type { Cluster, Node } from "./Cluster.ts"
import type { Reply, RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"
import { rest } from "./Rest.ts"

/** The documented kinds of errors: the request had no effect, or its outcome is unknown. */
const isRefused = (reply: Reply): boolean =>
  reply instanceof Refusal && /^(CLUSTERDOWN|TRYAGAIN) /.test(reply.message)
const isUnknown = (reply: Reply): boolean =>
  reply instanceof Refusal && reply.message === "UNKNOWN write outcome unknown"

const text = (reply: Reply): string => JSON.stringify(reply)

const CLIENTS_PER_NODE = 4
const KEYS_PER_READ = 500

interface Waiting {
  readonly count: number
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

let loads = 0

export class Load {
  readonly #cluster: Cluster
  /** Begins the names of its keys, because several tests may use one cluster. */
  readonly #name = `load-${++loads}`
  readonly #counter = `${this.#name}-counter`
  readonly #clients: ReadonlyArray<Promise<void>>
  #stopping = false
  #stop: () => void = () => {}
  readonly #stopped = new Promise<void>((resolve) => (this.#stop = resolve))

  /** The written keys by outcome. The value of each key is its name. */
  readonly #acknowledged: Array<string> = []
  readonly #refused: Array<string> = []
  readonly #counts = new Set<number>()
  #highestCount = 0
  /** Number of increments with an unknown outcome. */
  #uncertain = 0
  /** Replies that no client should ever receive. */
  readonly #complaints: Array<string> = []
  #waiting: Array<Waiting> = []

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#clients = cluster.nodes.flatMap((node) =>
      Array.from(
        { length: CLIENTS_PER_NODE },
        (_, at) => this.#run(node, `${this.#name}-${node.id}-${at}`)
      )
    )
  }

  /**
   * Resolves when `count` more keys have been acknowledged. Rejects if a client receives a wrong
   * reply.
   */
  more(count: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ count: this.#acknowledged.length + count, resolve, reject })
    })
  }

  /** Resolves when each client has received its last reply, or has lost its connection. */
  async stop(): Promise<void> {
    this.#stopping = true
    this.#stop()
    await Promise.all(this.#clients)
  }

  /** Checks on every node that the state matches all replies. All nodes must be running. */
  async verify(): Promise<void> {
    assert.deepStrictEqual(this.#complaints, [])
    for (const node of this.#cluster.nodes) {
      const client = await node.connect()
      const missing = await keysWithout(client, this.#acknowledged, (key) => key)
      assert.deepStrictEqual(missing, [], `acknowledged, and not to be read at ${node.id}`)
      const done = await keysWithout(client, this.#refused, () => null)
      assert.deepStrictEqual(done, [], `refused, and yet to be read at ${node.id}`)
      const count = Number(await client.send("GET", this.#counter))
      const { size } = this.#counts
      assert.isAtLeast(count, size, "less was counted than acknowledged")
      assert.isAtMost(count, size + this.#uncertain, "something was counted twice")
      client.close()
    }
  }

  async #run(node: Node, name: string): Promise<void> {
    let next = 0
    while (!this.#stopping) {
      await Promise.race([node.serves, this.#stopped])
      if (this.#stopping) return
      const process = node.running
      let client: RespClient | undefined
      try {
        client = await node.connect()
        while (!this.#stopping) {
          await this.#set(client, `${name}-${next++}`)
          await this.#increment(client)
          await this.#readCounter(client)
          await rest()
        }
      } catch (error) {
        // A connection may fail only because its node has stopped.
        if (process !== undefined && node.running === process) {
          return this.#complain(`${node.id} cut off a client: ${error}`)
        }
      } finally {
        client?.close()
      }
    }
  }

  async #set(client: RespClient, key: string): Promise<void> {
    const reply = await client.send("SET", key, key)
    if (reply === "OK") {
      this.#acknowledged.push(key)
      this.#tell()
    } else if (isRefused(reply)) {
      this.#refused.push(key)
    } else if (!isUnknown(reply)) {
      this.#complain(`SET: ${text(reply)}`)
    }
  }

  async #increment(client: RespClient): Promise<void> {
    this.#uncertain += 1
    const reply = await client.send("INCR", this.#counter)
    if (isUnknown(reply)) return
    this.#uncertain -= 1
    if (typeof reply === "number") {
      if (this.#counts.has(reply)) this.#complain(`two were told that they are ${reply}`)
      this.#counts.add(reply)
      this.#highestCount = Math.max(this.#highestCount, reply)
    } else if (!isRefused(reply)) {
      this.#complain(`INCR: ${text(reply)}`)
    }
  }

  /** A read must show at least the highest value that any client had received before it. */
  async #readCounter(client: RespClient): Promise<void> {
    const least = this.#highestCount
    const reply = await client.send("GET", this.#counter)
    if (isRefused(reply)) return
    if (reply instanceof Refusal) this.#complain(`GET: ${text(reply)}`)
    else if (Number(reply) < least) this.#complain(`read ${reply} after ${least}`)
  }

  #complain(complaint: string): void {
    this.#complaints.push(complaint)
    for (const { reject } of this.#waiting.splice(0)) reject(new Error(complaint))
  }

  #tell(): void {
    const { length } = this.#acknowledged
    for (const { resolve } of this.#waiting.filter(({ count }) => count <= length)) resolve()
    this.#waiting = this.#waiting.filter(({ count }) => count > length)
  }
}

/** The keys with a wrong value. */
const keysWithout = async (
  client: RespClient,
  keys: ReadonlyArray<string>,
  value: (key: string) => string | null
): Promise<ReadonlyArray<string>> => {
  const wrong: Array<string> = []
  for (let at = 0; at < keys.length; at += KEYS_PER_READ) {
    const some = keys.slice(at, at + KEYS_PER_READ)
    const values = await client.send("MGET", ...some)
    if (!Array.isArray(values)) throw new Error(`MGET: ${text(values)}`)
    wrong.push(...some.filter((key, index) => values[index] !== value(key)))
  }
  return wrong
}
