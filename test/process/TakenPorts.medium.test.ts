/** macOS and Windows let a node listen on a port that another server uses. */
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { createServer } from "node:net"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { afterEach, describe, expect, it, onTestFinished } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { MAIN, Program } from "./Program.ts"

afterEach(cleanUp)

/** Stands for the address of a network card. */
const LAN = "127.0.0.2"

/** Imitates those systems: listening on the taken port succeeds, although on another port. */
const imitation = (platform: string, taken: number): string => `
  import { syncBuiltinESMExports } from "node:module"
  import { Server } from "node:net"
  import Os from "node:os"
  Os.networkInterfaces = () =>
    ({ en0: ["127.0.0.1", "${LAN}"].map((address) => ({ address, family: "IPv4" })) })
  syncBuiltinESMExports()
  Object.defineProperty(process, "platform", { value: "${platform}" })
  const { listen } = Server.prototype
  Server.prototype.listen = function(where, ...rest) {
    return listen.call(this, where.port === ${taken} ? { ...where, port: 0 } : where, ...rest)
  }`

const WORKER = `
  import Cluster from "node:cluster"
  if (Cluster.isPrimary) Cluster.fork().on("exit", (code) => process.exit(code))
  else await import("${pathToFileURL(MAIN)}")`

/** Starts a node, one of whose ports another server has. Returns what it says. */
const start = async (
  flag: string,
  host: string,
  { at = "127.0.0.1", isWorker = false, platform = "darwin" } = {}
) => {
  const [taken, ...free] = await freePorts(4)
  const other = createServer((socket) => socket.destroy()).listen(taken, at)
  onTestFinished(() => void other.close())
  await once(other, "listening")
  const folder = temporaryFolder()
  const [preload, worker] = [join(folder, "system.mjs"), join(folder, "worker.mjs")]
  writeFileSync(preload, imitation(platform, taken!))
  writeFileSync(worker, WORKER)
  const addresses = ["--bind", "--redis", "--http"].flatMap((each, index) => [
    each,
    each === flag ? `${host}:${taken}` : `127.0.0.1:${free[index]}`
  ])
  const peers = `n1=127.0.0.1:${free[0]}`
  const program = new Program(
    ["--id", "n1", "--peers", peers, "--data", "data", "--protected-mode", "no", ...addresses],
    {
      script: isWorker ? worker : MAIN,
      workingFolder: folder,
      environment: { NODE_OPTIONS: `--import ${pathToFileURL(preload)}` }
    }
  )
  const [line] = await program.said(/ready for Redis clients|raftcache: .*\n/)
  return line.replace(String(taken), "TAKEN")
}

describe.skipIf(process.platform === "win32")("a port that another server uses", () => {
  it.each([
    ["--redis", "127.0.0.1", /port TAKEN of 127.0.0.1 is already in use.*for Redis clients/],
    ["--redis", "0.0.0.0", /port TAKEN of 0.0.0.0 is already in use/],
    ["--bind", "127.0.0.1", /other nodes on 127.0.0.1:TAKEN: another process uses this address/],
    ["--http", "127.0.0.1", /port TAKEN of 127.0.0.1 is already in use.*give --http another/]
  ])("ends a node with %s %s, as on Linux", async (flag, host, error) => {
    expect(await start(flag, host)).toMatch(error)
  })

  it.runIf(process.platform === "linux")("counts only at an address of the node", async () => {
    expect(await start("--redis", "0.0.0.0", { at: LAN })).toMatch(/EADDRINUSE/)
    expect(await start("--redis", "127.0.0.1", { at: LAN })).toMatch(/^ready/)
  })

  it("is not checked on Linux, where listening fails", async () => {
    expect(await start("--redis", "127.0.0.1", { platform: "linux" })).toMatch(/^ready/)
  })

  it("may be the Redis port that workers of node:cluster share, but not a peer port", async () => {
    expect(await start("--redis", "127.0.0.1", { isWorker: true })).toMatch(/^ready/)
    expect(await start("--bind", "127.0.0.1", { isWorker: true })).toMatch(/EADDRINUSE/)
  })
})
