/** The commands that messages offer for copying. */
import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import { execSync } from "node:child_process"
import * as Recover from "../../src/cli/Recover.ts"
import * as ShellCommand from "../../src/live/ShellCommand.ts"
import type { DataFolder } from "../../src/node/log/DataFolder.ts"
import { replayLines } from "../../src/testing/FailureReport.ts"

const pretend = (platform: NodeJS.Platform) =>
  vi.spyOn(process, "platform", "get").mockReturnValue(platform)

afterEach(() => void vi.restoreAllMocks())

it("the shell of this machine passes on the variable and every word", () => {
  const words = ["My Files/a.ts", "(shop)/[id]", "$id", "ann's $5", "a&b;c", "größe", "~", "*"]
  const script = "JSON.stringify([process.env.SEED, ...process.argv.slice(1)])"
  const text = ShellCommand.of(["node", "-p", script, ...words], ["SEED", 7])
  const line = /in cmd.exe:\s+(.*)/.exec(text)?.[1] ?? text
  expect(JSON.parse(execSync(line, { encoding: "utf8" }))).toEqual(["7", ...words])
})

describe("the command that repeats a seed", () => {
  it("is given for each shell of Windows, and leaves no variable behind", () => {
    pretend("win32")
    expect(replayLines({ seed: 3, isFixed: false, file: "test\\a.ts" }).split("\n")).toEqual([
      "Seed 3. To repeat it:",
      "  in PowerShell:",
      "    $env:RAFTCACHE_SEED=3; npx vitest run test/a.ts; $env:RAFTCACHE_SEED=$null",
      "  in cmd.exe:",
      `    set "RAFTCACHE_SEED=3" & npx vitest run test/a.ts & set "RAFTCACHE_SEED="`,
      "  in Git Bash:",
      "    RAFTCACHE_SEED=3 npx vitest run test/a.ts"
    ])
  })

  it("is one line if the shells of Windows agree", () => {
    pretend("win32")
    expect(replayLines({ seed: 3, isFixed: true, file: "my tests\\a.ts" }))
      .toBe(`Seed 3. To repeat it:\n  npx vitest run "my tests/a.ts"`)
  })

  it("lets no shell of Windows replace a part of the path", () => {
    pretend("win32")
    expect(replayLines({ seed: 3, isFixed: true, file: "ann's\\$id.ts" }).match(/(?<=run ).*/g))
      .toEqual([`'ann''s/$id.ts'`, `"ann's/$id.ts"`, `'ann'\\''s/$id.ts'`])
  })
})

it.each<[NodeJS.Platform, string, string]>([
  ["linux", "/srv/a\\b", `'[::1]:1' --data '/srv/a\\b'`],
  ["darwin", "/My Files/n1", `'[::1]:1' --data '/My Files/n1'`],
  ["win32", "C:\\My Files\\n1\\", `"[::1]:1" --data "C:/My Files/n1/"`]
])("the command that starts a restored node is quoted on %s", (platform, location, rest) => {
  pretend(platform)
  expect(Recover.nextSteps(location, {} as DataFolder, { id: "n1", address: "[::1]:1" }))
    .toContain(`Start it: raftcache --id n1 --listen ${rest}\n`)
})
