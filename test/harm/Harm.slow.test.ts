import { execFileSync } from "node:child_process"
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { runScript } from "../Script.ts"

const ROW = "no fault | connect: script beside a server"
const ONLY = ["--only", "^no fault . connect: script beside"]

/** Replaces the beginning of the export of `connect`. A client then takes 3 s to close. */
const SLOW_CLOSE = `import { connect as real } from "./Open.ts"
export const connect = async (at: string): Promise<object> => {
  const cache = await real(at)
  const close = () => new Promise((done) => setTimeout(done, 3_000)).then(() => cache.close())
  return { ...cache, close }
}
export {`

describe("npm run harm", { timeout: 600_000 }, () => {
  const root = join(import.meta.dirname, "../..")
  const cwd = mkdtempSync(join(tmpdir(), "raftcache-repository-"))
  const harm = (...words: Array<string>) => runScript(cwd, "test/harm/harm.mjs", words)

  beforeAll(() => {
    execFileSync("git", ["clone", "--shared", root, "."], { cwd, stdio: "pipe" })
    symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"), "junction")
    cpSync(join(root, "test/Commits.mjs"), join(cwd, "test/Commits.mjs"))
    const filter = (path: string) => !path.endsWith("harm/node_modules")
    cpSync(import.meta.dirname, join(cwd, "test/harm"), { recursive: true, filter })
  })
  afterAll(() => rmSync(cwd, { recursive: true }))

  it("prints the table of the working tree", async () => {
    const { status, stdout } = await harm(...ONLY)
    expect([status, stdout.split("\n").length]).toEqual([0, 4])
    expect(stdout).toMatch(/beside a server( \| 0){5} \| 0\.0/)
  })

  it("finds no difference to its own commit", async () => {
    expect(await harm("HEAD", ...ONLY))
      .toMatchObject({ status: 0, stdout: expect.stringMatching(/^Of 8 figures .* 0 are better/) })
  })

  it("exits with 1 for a regression, unless its price is accepted", async () => {
    const entry = join(cwd, "src/promise/index.ts")
    writeFileSync(entry, readFileSync(entry, "utf8").replace("export { connect,", SLOW_CLOSE))
    expect(await harm("HEAD", ...ONLY)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining(`worse    ${ROW} | slowest call s: 0.0`)
    })
    const file = join(cwd, "test/harm/Prices.mjs")
    const price = `{ rows: /script/, figure: "slowest call s", upTo: 4, reason: "a test" },`
    writeFileSync(file, readFileSync(file, "utf8").replace("PRICES = [", `$&${price}`))
    expect(await harm("HEAD", ...ONLY))
      .toMatchObject({ status: 0, stdout: expect.stringMatching(/^accepted .* \(a test\)/) })
  })

  it.each([
    [["--help"], "Usage"],
    [["no-such-commit", ...ONLY], "no-such-commit"],
    [["--only", "no such row"], "no row matches"]
  ])("exits with 2 if it cannot compare: %j", async (words, message) => {
    expect(await harm(...words))
      .toMatchObject({ status: 2, stdout: "", stderr: expect.stringContaining(message) })
  })
})
