/** A service that keeps exiting at its start is reported, unless it is only waiting. */
import fs from "node:fs"
import { createServer } from "node:http"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { connect } from "../../../src/promise/index.ts"
import { type Cluster, simulate } from "../../../src/testing/promise/index.ts"
import { failureOf } from "./Helpers.ts"

beforeEach(() => {
  for (const name of ["warn", "error"] as const) vi.spyOn(console, name).mockReturnValue()
})
afterEach(() => void vi.restoreAllMocks())

const run = <A>(test: (cluster: Cluster) => A | Promise<A>) =>
  simulate({ nodes: 1, timeLimit: "2m" }, test)

const broken = (): never => (console.error("%s is not set", "PORT"), process.exit(3))

const REPORT = /web exits with 3 at its start.*\nIts last output:\n {2}\| PORT is not set(\n|$)/

describe("a service that always exits", () => {
  it.each([["web", 1], ["web", 0], ["n1", 1]])(
    "on %s with %i fails a test that waits for its port within a minute",
    async (name, code) => {
      const report = await failureOf(simulate({ timeLimit: "1m" }, ({ launch, listening }) => {
        launch(name, () => process.exit(code))
        return listening(name)
      }))
      expect(report).toMatch(new RegExp(`^${name} exits with ${code} at its start`))
      expect(report).not.toContain("timeLimit")
    }
  )

  it.each<[string, (cluster: Cluster) => unknown]>([
    ["polls it", async ({ sleep }) => {
      while (!await fetch("http://web").catch(() => false)) await sleep(500)
    }],
    ["has another busy service", ({ launch, listening }) => {
      launch("cron", () => setInterval(() => {}, 1_000))
      return listening("web")
    }]
  ])("is started less and less often by a test that %s", async (_, wait) => {
    const web = vi.fn<() => never>(broken)
    const report = await failureOf(run((cluster) => (cluster.launch("web", web), wait(cluster))))
    expect(report).toMatch(new RegExp(`^${REPORT.source}`))
    expect(web.mock.calls.length).toBeLessThanOrEqual(40)
    expect(console.warn).toHaveBeenCalledWith(expect.stringMatching(REPORT))
  })

  it.each([
    ["a stream", (text: string) => process.stderr.write(Buffer.from(text))],
    ["a descriptor", (text: string) => fs.writeSync(2, text)]
  ])("is named by any failure, with the end of what it wrote to %s", async (_, print) => {
    vi.spyOn(process.stderr, "write").mockReturnValue(true)
    vi.spyOn(fs, "writeSync").mockReturnValue(0)
    const report = await failureOf(run(async ({ launch, sleep }) => {
      launch("web", () => {
        for (let at = 0; at < 10; at++) print("x".repeat(10_000))
        print("\x1b[31mno\bport\n")
        process.exit(1)
      })
      await sleep("3s")
      throw new Error("no orders")
    }))
    expect(report).toMatch(/^no orders\n\nweb exits with 1 [^]{0,2500}\| no·port\n/)
  })
})

describe("a service may exit", () => {
  it("until another service is ready, and is then not blamed", async () => {
    const report = await failureOf(run(async ({ launch, listening, sleep }) => {
      let isReady = false
      launch("database", () => setTimeout(() => isReady = true, 90_000))
      launch("web", () => isReady ? createServer().listen(80) : broken())
      await listening("web")
      await sleep("2s")
      throw new Error("something else")
    }))
    expect(report).toMatch(/^something else\n\nSeed/)
  })

  it("while the test sleeps, and still starts every second", () =>
    run(async ({ launch, sleep }) => {
      const web = vi.fn<() => never>(broken)
      launch("web", web)
      await sleep(89_500)
      expect(web).toHaveBeenCalledTimes(90)
    }))

  it.each([0, 1])(
    "with %i after each piece of work",
    (code) =>
      run(({ launch, url }) =>
        new Promise<void>((done) =>
          launch("job", async () => {
            if (await (await connect(url)).increment("jobs") === 50) done()
            else process.exit(code)
          })
        )
      )
  )

  it("without removing a spy that the test has put on the console", async () => {
    await run(async ({ launch, sleep }) => {
      launch("web", broken)
      await sleep(1)
      vi.spyOn(console, "info")
    })
    expect(console.info).not.toHaveBeenCalled()
  })
})
