/** An application for Bun and Deno. Its arguments are a folder and six free ports. */
import assert from "node:assert/strict"
import { connect, open } from "raftcache/promise"

const [folder, ...ports] = process.argv.slice(2)
const IDS = ["n1", "n2", "n3"]
const LARGE = "x".repeat(3_000_000)

const optionsOf = (id, at) => ({
  id,
  peers: IDS.map((each, place) => `${each}=127.0.0.1:${ports[place]}`).join(),
  data: `${folder}/${id}`,
  redis: { port: ports[IDS.length + at], password: "pw" }
})

const nodes = await Promise.all(IDS.map((id, at) => open(optionsOf(id, at))))
const client = await connect({ at: `127.0.0.1:${ports[IDS.length]}`, password: "pw" })
await client.set("large", LARGE)
assert.equal(await nodes[1].command(["EVAL", "for _ = 1, 2e6 do end return 1", 0]), 1)

await nodes[0].close()
assert.equal(await client.increment("visits"), 1)
nodes[0] = await open(optionsOf(IDS[0], 0))
assert.deepEqual(await nodes[0].getMany(["large", "visits"]), [LARGE, "1"])

await assert.rejects(open({ ...optionsOf(IDS[0], 0), secret: "s".repeat(32) }), /needs Node\.js/)
await Promise.all([client, ...nodes].map((each) => each.close()))
console.log("works")
