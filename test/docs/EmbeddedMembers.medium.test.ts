/** The lines of docs/embedding.md that examine, back up and replace embedded members. */
import { existsSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, assert, expect, it } from "vitest"
import { installIn } from "../applications/ApplicationFolder.ts"
import { cleanUp, freePorts, temporaryFolder } from "../process/Cluster.ts"
import { MAIN, Program } from "../process/Program.ts"
import { read } from "./Markdown.ts"

const PORTS = [6391, 6392, 6393, 6394, 7201, 7202, 7203, 7204]

afterEach(cleanUp)

it.skipIf(process.platform === "win32")("an embedded member replaces a lost one", async () => {
  const ports = await freePorts(PORTS.length)
  const page = read("docs/embedding.md")
    .replace(/\b(639|720)\d\b/g, (port) => String(ports[PORTS.indexOf(Number(port))]))
  // In memory if possible, because a disk that is almost full is a problem for `doctor`.
  const workingFolder = temporaryFolder(existsSync("/dev/shm") ? "/dev/shm" : undefined)
  installIn(workingFolder, [])
  writeFileSync(join(workingFolder, "member.mjs"), /\/\/ member\.mjs[^]*?(?=```)/.exec(page)![0])
  const lines = /^\$ ID=n1[^]*?(?=```)/m.exec(page)![0].replace(/^\$ /gm, "")
    .replaceAll("npx raftcache", `node "${MAIN}"`).replaceAll("30s", "100s")
  const script = `trap 'kill $(jobs -p); wait' EXIT\n${lines}`
  const program = new Program(["-ec", script], { command: "bash", workingFolder })
  assert.strictEqual((await program.ended).code, 0, program.output)
  expect(existsSync(join(workingFolder, "app.backup"))).toBe(true)
  const [, members] = program.standardOutput.split("all is well").slice(1)
  expect(new Set(members!.match(/\bn\d\b/g))).toEqual(new Set(["n1", "n2", "n4"]))
})
