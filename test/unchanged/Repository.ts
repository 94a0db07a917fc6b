import { execFileSync } from "node:child_process"
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, afterEach, beforeAll, expect } from "vitest"
import { runScript } from "../Script.ts"

const PROJECT = ["src", "package.json", "package-lock.json"]

const TESTS = [
  "Commits.mjs",
  "effect",
  "entrypoints",
  "Installed.ts",
  "kv",
  "live",
  "loads",
  "model",
  "redis",
  "sim",
  "unchanged"
]

/**
 * A copy of the project for the tests of a suite, whose edits are undone after each test. `HEAD~`
 * is empty.
 */
export const useRepository = () => {
  const cwd = mkdtempSync(join(tmpdir(), "raftcache-repository-"))
  const git = (...words: Array<string>) =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test", ...words], {
      cwd,
      stdio: "pipe"
    })
  const unchanged = (...words: Array<string>) =>
    runScript(cwd, "test/unchanged/unchanged.mjs", words)
  const edit = (file: string, find: string, replace: string) => {
    const text = readFileSync(join(cwd, file), "utf8")
    expect(text).toContain(find)
    writeFileSync(join(cwd, file), text.replace(find, replace))
  }

  beforeAll(() => {
    const root = join(import.meta.dirname, "../..")
    git("init")
    git("commit", "--no-gpg-sign", "--allow-empty", "-m", "Nothing")
    for (const path of [...PROJECT, ...TESTS.map((name) => `test/${name}`)]) {
      cpSync(join(root, path), join(cwd, path), { recursive: true })
    }
    git("add", ".")
    git("commit", "--no-gpg-sign", "-m", "Sources")
    symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"), "junction")
  })
  afterEach(() => {
    git("checkout", ".")
    git("clean", "--force", "src")
  })
  afterAll(() => rmSync(cwd, { recursive: true }))
  return { cwd, edit, unchanged }
}
