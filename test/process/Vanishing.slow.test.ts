/** What a cluster keeps for clients that end without `close()`. */
import { afterEach, assert, expect, it } from "@effect/vitest"
import { join } from "node:path"
import { IDLE_MILLIS } from "../../src/contract/ClientCommand.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { Program } from "./Program.ts"

const script = join(import.meta.dirname, "VanishingClients.mjs")

/** A process with all clients at once would need most of a core to keep them alive. */
const PROCESSES = 10
const CLIENTS_EACH = 100
const CLIENTS = PROCESSES * CLIENTS_EACH

/** The figures of `INFO` that count what is kept for clients, when only the asker is connected. */
const NOTHING_KEPT = {
  connected_clients: 1,
  registered_clients: 0,
  client_outcomes_bytes: 0,
  leases_held: 0,
  pubsub_channels: 0
}

const figuresOf = async (node: Node): Promise<Record<string, number>> => {
  const client = await node.connect()
  const text = String(await client.send("INFO", "everything"))
  client.close()
  const valueOf = (name: string) =>
    new RegExp(`^${name}:(\\d+)`, "m").exec(text) ?? assert.fail(name)
  const names = Object.keys(NOTHING_KEPT)
  return Object.fromEntries(names.map((name) => [name, Number(valueOf(name)[1])]))
}

afterEach(cleanUp)

it("a thousand clients that work and vanish leave nothing but their writes", async () => {
  const cluster = await Cluster.start()
  const all = () => Promise.all(cluster.nodes.map(figuresOf))
  const at = `127.0.0.1:${cluster.nodes[0]!.redisPort}`
  const served = cluster.nodes.map(() => 0)
  for (let started = 0; started < PROCESSES; started++) {
    const clients = new Program([at, `process-${started}`, String(CLIENTS_EACH)], { script })
    await clients.said(/all are at work/)
    for (const [node, figures] of (await all()).entries()) {
      // The rows of earlier processes may have expired already.
      assert.isAtLeast(figures["registered_clients"]!, CLIENTS_EACH)
      assert.isAtMost(figures["registered_clients"]!, (started + 1) * CLIENTS_EACH)
      served[node]! += figures["connected_clients"]!
    }
    await clients.signal("SIGKILL")
  }
  // The clients have learned the other members, and have spread over them.
  assert.isAbove(Math.min(...served), CLIENTS / 6)
  await expect.poll(all, { timeout: 2 * IDLE_MILLIS, interval: 500 })
    .toEqual(cluster.nodes.map(() => NOTHING_KEPT))
  const left = await cluster.nodes[0]!.ask((client) =>
    client.sendAll([["KEYS", "*"], ["GET", "visits"]])
  )
  assert.deepStrictEqual(left, [["visits"], String(CLIENTS)])
}, 5 * IDLE_MILLIS)
