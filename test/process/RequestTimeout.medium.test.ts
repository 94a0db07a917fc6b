import { afterEach, expect, it } from "vitest"
import { cleanUp, Cluster } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"

afterEach(cleanUp)

it("--request-timeout ends ordinary requests first, and spares the others", async () => {
  const cluster = await Cluster.make({ flags: ["--request-timeout", "500ms"] })
  const node = cluster.nodes[0]!
  node.launch()
  const open = () => eventually(() => node.connect().catch(() => undefined), () => ["no port"])
  const [ordinary, operator, importer, bulk] = await Promise.all([open(), open(), open(), open()])
  await importer.send("HELLO", "2", "SETNAME", "raftcache-import")
  const ended: Array<string> = []
  const end = (name: string, reply: Promise<unknown>) => reply.then(() => ended.push(name))
  const spared = [
    operator.send("DBSIZE"),
    importer.send("SET", "a", "1"),
    Promise.race(Array.from({ length: 800 }, () => bulk.send("SET", "a", "1")))
  ].map((reply) => end("spared", reply))
  await end("write", ordinary.send("SET", "a", "1"))
  await end("read", ordinary.send("GET", "a"))
  await Promise.all(spared)
  expect(ended).toEqual(["write", "read", "spared", "spared", "spared"])
})
