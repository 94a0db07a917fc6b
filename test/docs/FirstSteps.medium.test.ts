/** The lines with which a newcomer starts servers. */
import { once } from "node:events"
import { existsSync } from "node:fs"
import { createServer } from "node:net"
import { join } from "node:path"
import { afterEach, describe, expect, it, onTestFinished } from "vitest"
import { isInstalled } from "../Installed.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "../process/Cluster.ts"
import { MAIN, Program } from "../process/Program.ts"
import { read } from "./Markdown.ts"

const PORTS = [6379, 6380, 6381, 7101, 7102, 7103]

afterEach(cleanUp)

/** In memory if possible, because a disk that is almost full is a problem for `doctor`. */
const roomy = () => temporaryFolder(existsSync("/dev/shm") ? "/dev/shm" : undefined)

const run = async (shell: string, lines: string, workingFolder = roomy(), environment = {}) => {
  const script = lines.replace(/^\$ /gm, "")
    .replace(/node dist\/main\.js|raftcache/g, `"${process.execPath}" "${MAIN}"`)
  const program = new Program(["-c", script], { command: shell, environment, workingFolder })
  return { ...await program.ended, output: program.output }
}

describe.each(["bash", "zsh"] as const)("in %s", (shell) => {
  const isMissing = process.platform === "win32" || (shell === "zsh" && !isInstalled(shell))

  describe.skipIf(isMissing).each(["README.md", "docs/getting-started.md"])("%s", (page) => {
    const start = (ports: ReadonlyArray<number>, wait: string, next = "") => {
      const lines = /^\$ P=[^]*?--wait 30s\n/m.exec(read(page))![0].replace("30s", wait)
        .replace(/(?<=:)\d{4}\b/g, (port) => String(ports[PORTS.indexOf(Number(port))]))
        .replaceAll(" &\n", " & NODES=\"$NODES $!\"\n")
      const stop = `trap 'eval kill $NODES 2>/dev/null; wait' EXIT\n`
      return run(shell, stop + lines + next, roomy(), { RAFTCACHE_AT: `127.0.0.1:${ports[0]}` })
    }

    it("waits until the three nodes serve requests", async () => {
      const { code, output } = await start(await freePorts(PORTS.length), "100s")
      expect(output).toMatch(/^all is well: n\d is the leader, and 3 of 3 members/)
      expect(code).toBe(0)
    })

    it("shows only the reason if the first port is in use, and the wait ends", async () => {
      const ports = await freePorts(PORTS.length)
      const other = createServer((socket) => socket.destroy()).listen(ports[0], "127.0.0.1")
      onTestFinished(() => void other.close())
      await once(other, "listening")
      const { output } = await start(ports, "1s", "set -- $(echo $NODES); wait $1")
      expect(output.trimEnd().split("\n").toSorted()).toEqual([
        expect.stringMatching(/^cannot examine the cluster/),
        "raftcache: found 1 problem",
        expect.stringMatching(/^raftcache: port \d+ of 127.0.0.1 is already in use/)
      ])
    })
  })
})

it.skipIf(!isInstalled("openssl"))("a node serves TLS with the manual's certificate", async () => {
  const folder = temporaryFolder()
  const [lines] = /^\$ printf[^]*?(?=^\$ raftcache)/m.exec(read("docs/security.md"))!
  expect(await run("sh", `set -e\n${lines}`, folder)).toMatchObject({ code: 0 })
  const flags = ["--tls-cert", join(folder, "node.crt"), "--tls-key", join(folder, "node.key")]
  const [node] = (await Cluster.make({ flags, size: 1 })).nodes
  await node!.start()
  const status = `raftcache status --tls-ca ca.crt --at 127.0.0.1:${node!.redisPort}`
  expect(await run("sh", status, folder)).toMatchObject({ code: 0 })
})
