/** go-redis with its default options, which repeat the writes in flight at a change of leader. */
import { execFileSync, spawn, spawnSync } from "node:child_process"
import { join } from "node:path"
import { afterEach, expect, it, onTestFinished } from "vitest"
import { cleanUp, Cluster, temporaryFolder } from "../process/Cluster.ts"
import { until } from "./Failover.mjs"

afterEach(cleanUp)

const canRun = process.env.CI || spawnSync("go", ["version"]).status === 0

it.runIf(canRun)("go-redis repeats no write in transfers and a graceful shutdown", async () => {
  const program = join(temporaryFolder(), "writers")
  const cwd = join(import.meta.dirname, "recipes/go")
  execFileSync("go", ["build", "-o", program, "./defaults"], { cwd })
  const cluster = await Cluster.start({ flags: ["--election-timeout", "2000"] })
  const nodes = cluster.nodes.map(({ address: { host, port } }) => `${host}:${port}`)
  const writers = spawn(program, nodes, { stdio: ["ignore", "pipe", "ignore"] })
  onTestFinished(() => void writers.kill())
  let errors = ""
  writers.stdout.on("data", (text) => errors += text)

  const send = (node, ...words) => node.ask((client) => client.send(...words))
  const goOn = async (node) => {
    const before = await send(node, "LLEN", "writes")
    await until(async () => await send(node, "LLEN", "writes") > before + 2_000)
  }
  for (const node of cluster.nodes) {
    await goOn(node)
    await send(node, "RAFT", "TRANSFER")
  }
  const leader = await cluster.agreed()
  const [survivor] = cluster.others(leader)
  await goOn(survivor)
  await leader.end("SIGTERM")
  await goOn(survivor)

  const stored = await send(survivor, "LRANGE", "writes", "0", "-1")
  expect([stored.length - new Set(stored).size, errors]).toEqual([0, ""])
}, 300_000)
