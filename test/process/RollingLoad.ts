/**
 * Clients that continue while nodes are restarted, and record the replies.
 */
import { assert } from "@effect/vitest"
import type { Cluster } from "./Cluster.ts"
import { rest } from "./Rest.ts"
import { RetryingClient } from "./RetryingClient.ts"

const CLIENTS = 9
const COUNTER = "counter"

/**
 * Each client has one pending request at a time: it sets a new key, increments a shared counter,
 * and reads both.
 */
export class Load {
  readonly #nodes: Cluster["nodes"]
  readonly #clients: ReadonlyArray<RetryingClient>
  readonly #running: Promise<ReadonlyArray<void>>
  readonly #keys: Array<string> = []
  #counted = 0
  #isOver = false
  #waiting: Array<{ readonly keys: number; readonly resolve: () => void }> = []

  constructor({ nodes }: Cluster) {
    this.#nodes = nodes
    this.#clients = Array.from({ length: CLIENTS }, (_, at) => new RetryingClient(nodes, at))
    this.#running = Promise.all(this.#clients.map((client, at) => this.#run(client, `client${at}`)))
  }

  get retries(): number {
    return this.#clients.reduce((sum, { retries }) => sum + retries, 0)
  }

  /** Resolves when `count` more keys are written. Rejects as soon as a request fails. */
  more(keys: number): Promise<unknown> {
    const enough = new Promise<void>((resolve) => {
      this.#waiting.push({ keys: this.#keys.length + keys, resolve })
    })
    return Promise.race([enough, this.#running])
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#running
  }

  async verify(): Promise<void> {
    for (const node of this.#nodes) {
      const client = await node.connect()
      assert.strictEqual(await client.send("GET", COUNTER), String(this.#counted), node.id)
      const values = await client.sendAll(this.#keys.map((key) => ["GET", key]))
      for (const [at, key] of this.#keys.entries()) assert.strictEqual(values[at], key, node.id)
      client.close()
    }
  }

  async #run(client: RetryingClient, name: string): Promise<void> {
    for (let at = 0; !this.#isOver; at++) {
      const key = `${name}-${at}`
      assert.strictEqual(await client.send("SET", key, key), "OK")
      const least = this.#counted
      assert.isAbove(Number(await client.send("INCR", COUNTER)), least)
      this.#counted += 1
      assert.strictEqual(await client.send("GET", key), key)
      assert.isAbove(Number(await client.send("GET", COUNTER)), least)
      this.#wrote(key)
      await rest()
    }
    client.close()
  }

  #wrote(key: string): void {
    this.#keys.push(key)
    const isDue = ({ keys }: { readonly keys: number }): boolean => keys <= this.#keys.length
    for (const { resolve } of this.#waiting.filter(isDue)) resolve()
    this.#waiting = this.#waiting.filter((each) => !isDue(each))
  }
}
