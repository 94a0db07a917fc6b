import { spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import * as Commits from "./Commits.mjs"

describe("the cache of builds", () => {
  let cache = ""
  beforeEach(() => void (cache = mkdtempSync(join(tmpdir(), "raftcache-commits-"))))
  afterEach(() => rmSync(cache, { recursive: true }))

  const write = (text: string) => (folder: string) => writeFileSync(join(folder, "file"), text)
  const read = async (fill: (folder: string) => unknown) =>
    readFileSync(join(await Commits.cached(cache, "build", fill), "file"), "utf8")

  it("builds once", async () => {
    await read(write("first"))
    let builds = 0
    expect([await read(() => builds++), builds]).toEqual(["first", 0])
  })

  it("gives concurrent callers the build that ends first", async () => {
    const seen: Array<unknown> = []
    const found = await read(async (folder) => {
      write("slow")(folder)
      seen.push(await read(write("fast")), readdirSync(folder))
    })
    expect([found, seen, readdirSync(cache)]).toEqual(["fast", ["fast", ["file"]], ["build"]])
  })

  it("keeps nothing of a build that fails", async () => {
    await expect(read(() => Promise.reject(new Error("no space")))).rejects.toThrow("no space")
    expect(readdirSync(cache)).toEqual([])
  })

  it("builds again after a build was killed, and removes what that one left", async () => {
    const script = `import { cached } from "./Commits.mjs"
      await cached(process.argv[1], "build", () => process.kill(process.pid, "SIGKILL"))`
    spawnSync(process.execPath, ["--eval", script, cache], { cwd: import.meta.dirname })
    expect(readdirSync(cache)).toHaveLength(1)
    expect([await read(write("whole")), readdirSync(cache)]).toEqual(["whole", ["build"]])
  })
})
