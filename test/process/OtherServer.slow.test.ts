/** Redis has the port at which a command expects a node. */
import { join } from "node:path"
import { afterEach, describe, expect, it } from "vitest"
import { isInstalled } from "../Installed.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "./Cluster.ts"
import { startRedis } from "./Importing.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const run = async (line: string) => {
  const program = new Program(line.split(" "))
  return { line, code: (await program.ended).code, output: program.output }
}

describe.skipIf(!isInstalled("redis-server"))("a command that reaches Redis", () => {
  it.for([[], ["--requirepass", "secret"]])("says that it is no node (%s)", async (flags) => {
    const at = `127.0.0.1:${(await startRedis(...flags)).port}`
    const [file, [port]] = [join(temporaryFolder(), "file"), await freePorts(1)]
    const lines = [
      ..."status,members,members remove n2,transfer,snapshot,reset-time,doctor".split(","),
      "doctor --wait 1h",
      `backup ${file}`,
      `export ${file}`,
      `import --from 127.0.0.1:${(await startRedis()).port}`
    ].map((line) => `${line} --at ${at}`)
    for (
      const line of [...lines, `--id n2 --join ${at} --listen 127.0.0.1:${port} --data ${file}`]
    ) {
      expect(await run(line))
        .toEqual({ line, code: 1, output: expect.stringContaining("is not a node of raftcache") })
    }
  })

  it("prefers a node without a leader", async () => {
    const node = (await Cluster.make()).nodes[0]!
    await node.start()
    const at = `127.0.0.1:${(await startRedis()).port},127.0.0.1:${node.redisPort}`
    expect((await run(`doctor --at ${at}`)).output).toContain("n2 and n3 cannot be reached")
  })
})

it("an error that quotes the id \"unknown\" does not make a node a stranger", async () => {
  const { redisPort } = (await Cluster.start({ size: 1 })).nodes[0]!
  expect((await run(`transfer unknown --at 127.0.0.1:${redisPort}`)).output).toContain("unknown")
})
