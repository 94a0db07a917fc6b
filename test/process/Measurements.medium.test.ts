/** What a node asks of the system beside its data folder. Measurements.cjs lists the calls. */
import { afterEach, describe, expect, it } from "@effect/vitest"
import { join } from "node:path"
import { cleanUp, Cluster } from "./Cluster.ts"
import { Refusal } from "./RespClient.ts"

afterEach(cleanUp)

const NODE_OPTIONS = `--require "${join(import.meta.dirname, "Measurements.cjs")}"`

const LONG_SCRIPT = "local t = {} for i = 1, 300000 do t[i] = 'v' .. i end return #t"

describe("a node", () => {
  it.each(["always", "later"])("serves if its calls of the system fail %s", async (FAILING) => {
    const program = { environment: { NODE_OPTIONS, FAILING } }
    const node = (await Cluster.start({ size: 1, program })).nodes[0]!
    void node.program.signal("SIGUSR2")
    await node.program.said(/the measurements fail/)
    const client = await node.connect()
    expect(await client.send("EVAL", LONG_SCRIPT, "0")).toBe(300_000)
    for (const line of ["INFO everything", "MEMORY STATS", "SET k v", "RAFT SNAPSHOT"]) {
      expect(await client.send(...line.split(" "))).not.toBeInstanceOf(Refusal)
    }
    client.close()
    expect((await node.end("SIGTERM")).code).toBe(0)
  })

  it("takes the size of its memory from --machine-memory, and logs that", async () => {
    const flags = ["--machine-memory", "256mb"]
    const node = (await Cluster.start({ size: 1, flags })).nodes[0]!
    await node.program.said(/has 256 MiB of memory, according to --machine-memory/)
    expect(await node.ask((client) => client.send("INFO", "memory")))
      .toContain(`maxmemory_effective:${32 << 20}`)
  })
})
