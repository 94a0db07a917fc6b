/** The lines with which a newcomer starts three servers. */
import { execFile } from "node:child_process"
import { once } from "node:events"
import { createServer } from "node:net"
import { promisify } from "node:util"
import { afterEach, expect, it, onTestFinished } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "../process/Cluster.js"
import { MAIN } from "../process/Program.js"
import { read } from "./Markdown.js"

const PORTS = [6379, 6380, 6381, 7101, 7102, 7103]

/** Stops the nodes at the end. In place of sleeping, the loop waits until n1 has exited. */
const PRELUDE = "trap 'kill $(jobs -pr); wait' EXIT; sleep() { wait %1 2>/dev/null; }"

afterEach(cleanUp)

it.skipIf(process.platform === "win32").each(["README.md", "docs/getting-started.md"])(
  "%s: if the first port is in use, the wait ends, and the terminal shows only the reason",
  async (page) => {
    const ports = await freePorts(PORTS.length)
    const other = createServer((socket) => socket.destroy()).listen(ports[0], "127.0.0.1")
    onTestFinished(() => void other.close())
    await once(other, "listening")
    const [lines] = /^\$ P=[^]*?done\n/m.exec(read(page))!
    const script = lines.replace(/^\$ /gm, "")
      .replace(/(?<=:)\d{4}\b/g, (port) => String(ports[PORTS.indexOf(Number(port))]))
      .replace(/node dist\/main\.js|raftcache/g, `"${process.execPath}" "${MAIN}"`)

    const { stderr, stdout } = await promisify(execFile)(
      "bash",
      ["-c", `${PRELUDE}; ${script} true`],
      {
        cwd: temporaryFolder(),
        env: { ...process.env, RAFTCACHE_AT: `127.0.0.1:${ports[0]}` },
        timeout: 100_000
      }
    )

    expect(stdout).toBe("")
    expect(stderr).toMatch(/^raftcache: port \d+ of 127.0.0.1 is already in use.*\n$/)
  }
)
