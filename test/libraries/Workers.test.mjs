/** Workers in Python, with the settings of their quick starts, through a restart of their node. */
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { afterAll, assert, beforeAll, it } from "vitest"
import { cleanUp, Cluster, temporaryFolder } from "../process/Cluster.js"
import { Program } from "../process/Program.js"
import { until } from "./Failover.mjs"

const INSTALL_MILLIS = 300_000

let programs

beforeAll(() => {
  const folder = temporaryFolder()
  programs = join(folder, "bin")
  execFileSync("python3", ["-m", "venv", folder])
  const requirements = join(import.meta.dirname, "requirements.txt")
  execFileSync(join(programs, "pip"), ["install", "--quiet", "--requirement", requirements])
}, INSTALL_MILLIS)

afterAll(cleanUp)

const WORKERS = {
  celery: () => ["--app", "tasks", "worker", "--loglevel", "INFO", "--concurrency", "1"],
  rq: (url) => ["worker", "--url", url]
}

it.each(Object.keys(WORKERS))("an idle worker of %s outlives a restart", async (library) => {
  const cluster = await Cluster.start()
  const node = await cluster.agreed()
  const url = `redis://127.0.0.1:${node.redisPort}`
  const run = (program, ...words) =>
    new Program(words, {
      command: join(programs, program),
      workingFolder: import.meta.dirname,
      environment: { BROKER_URL: url, PYTHONDONTWRITEBYTECODE: "1" }
    })
  const worker = run(library, ...WORKERS[library](url))
  const work = async (number) => {
    const sender = run("python", "tasks.py", library, String(number))
    assert.strictEqual((await sender.ended).code, 0, sender.output)
    await worker.said(new RegExp(`the sum is ${number}`))
  }
  try {
    await work(1)
    await until(async () =>
      /blocked_clients:1/.test(await node.ask((client) => client.send("INFO", "clients")))
    )
    await node.end("SIGTERM")
    await cluster.complete()
    await work(2)
  } finally {
    // SIGKILL would leave the worker's own processes behind.
    await worker.signal("SIGTERM")
    await cluster.stop()
  }
})
