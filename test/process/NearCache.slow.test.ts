/** The near cache of the built package in a process of its own. The checks are in members/near.mjs. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const script = join(import.meta.dirname, "members/near.mjs")

const MAX_AGE_MILLIS = 300

let users: string
let nodes: ReadonlyArray<Node>

beforeAll(async () => {
  users = join(temporaryFolder(), "users")
  writeFileSync(users, textOf({ shop: "+@all ~*" }))
  nodes = (await Cluster.make({ flags: ["--users", users] })).nodes
  await Promise.all(nodes.map((node) => node.start()))
})

afterAll(cleanUp)

const urlOf = (user: string): string =>
  `redis://${user}:${PASSWORD}@127.0.0.1:${nodes[0]!.redisPort}`

const start = (...words: ReadonlyArray<string>): Program =>
  new Program([urlOf("admin"), ...words], { script })

const passes = async (program: Program): Promise<void> =>
  assert.strictEqual((await program.ended).code, 0, program.output)

const send = async (node: Node, ...words: ReadonlyArray<string>): Promise<void> => {
  const client = await node.connect()
  await client.send("AUTH", "admin", PASSWORD)
  assert.strictEqual(await client.send(...words), "OK")
  client.close()
}

describe("a near cache", () => {
  it.for([
    ["keeps values and absent keys until its client or another one writes them", "writes"],
    ["returns no value after its TTL", "ttl"],
    ["answers getMany, collections and getOrSet", "kinds"],
    ["leaves reads that name a mode, transactions and commands to the node", "modes"],
    ["returns values that the caller may change", "copies"],
    ["is emptied by a flush and by SWAPDB", "emptied"],
    ["stays within maxBytes under 200,000 keys, and keeps a key that is used", "limit"],
    ["hears of a write during a loop of hits", "loop"]
  ])("%s", ([, check]) => passes(start(check!)))

  it("is emptied when its user loses a right", async () => {
    const program = start("rights", urlOf("shop"))
    await program.said(/has read/)
    writeFileSync(users, textOf({ shop: "+@all ~other" }))
    for (const node of nodes) await send(node, "ACL", "LOAD")
    await passes(program)
  })

  it("returns no value from before a pause of its process", async () => {
    const program = start("pause", String(MAX_AGE_MILLIS))
    await program.said(/stops/)
    await send(nodes[0]!, "SET", "a", "1")
    await setTimeout(MAX_AGE_MILLIS)
    program.resume()
    await passes(program)
  })
})
