import { execFileSync, spawnSync } from "node:child_process"
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest"

const LOAD = "load reconnect in overload"

describe("npm run unchanged", { timeout: 120_000 }, () => {
  const cwd = mkdtempSync(join(tmpdir(), "raftcache-repository-"))
  const git = (...words: Array<string>) =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test", ...words], {
      cwd,
      stdio: "pipe"
    })
  const unchanged = (...words: Array<string>) =>
    spawnSync(process.execPath, ["test/unchanged/unchanged.mjs", ...words], {
      cwd,
      encoding: "utf8"
    })
  const edit = (file: string, find: string, replace: string) => {
    const text = readFileSync(join(cwd, file), "utf8")
    expect(text).toContain(find)
    writeFileSync(join(cwd, file), text.replace(find, replace))
  }

  beforeAll(() => {
    const root = join(import.meta.dirname, "../..")
    git("init")
    git("commit", "--no-gpg-sign", "--allow-empty", "-m", "Nothing")
    for (const path of ["src", "test/loads", "test/sim", "test/unchanged", "package.json"]) {
      cpSync(join(root, path), join(cwd, path), { recursive: true })
    }
    git("add", ".")
    git("commit", "--no-gpg-sign", "-m", "Sources")
    symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"), "junction")
  })
  afterEach(() => void git("checkout", "."))
  afterAll(() => rmSync(cwd, { recursive: true }))

  it("finds no difference after an edit that changes no behaviour", () => {
    edit("src/node/requests/Writes.ts", "= 8 << 20", "= 8 * 1024 * 1024")
    expect(unchanged("HEAD", "--only", `${LOAD}|seed 1 of cache`)).toMatchObject({
      status: 0,
      stdout: expect.stringContaining("behaves like HEAD. Runs compared: 2.")
    })
  })

  it("names the first run in which a refusal has another reason", () => {
    edit("src/node/requests/Writes.ts", `(write, "Overloaded")`, `(write, "NoLeader")`)
    expect(unchanged("HEAD", "--only", "load reconnect")).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(new RegExp(`in a burst: \\w+\\n"${LOAD}" differs`))
    })
  })

  it("notices a change of bytes that only Redis clients get", () => {
    edit("src/redis/commands/Authentication.ts", `"standalone"`, `"STANDALONE"`)
    expect(unchanged("HEAD", "--only", "of redis"))
      .toMatchObject({ status: 1, stdout: expect.stringMatching(/of redis" differs/) })
  })

  it("does not succeed if a load was renamed", () => {
    edit("test/loads/Loads.ts", "reconnect in overload", "reconnect later")
    expect(unchanged("HEAD", "--only", "load reconnect"))
      .toMatchObject({ status: 2, stderr: expect.stringContaining("2 were not compared") })
  })

  it.each([
    [["--help"], "Usage"],
    [["no-such-commit"], "no-such-commit"],
    [["HEAD~"], "Choose a later commit"],
    [["HEAD", "--only", "no such run"], "no run of both trees matches"]
  ])("does not claim that nothing has changed if it cannot compare: %j", (words, message) => {
    expect(unchanged(...words))
      .toMatchObject({ status: 2, stdout: "", stderr: expect.stringContaining(message) })
  })
})
