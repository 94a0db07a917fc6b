/** The image, the unit and the Compose file. test/guest runs them under Docker and systemd. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { VERSION } from "../../../src/live/Version.ts"
import { cleanUp, freePorts, temporaryFolder } from "../Cluster.ts"
import { eventually } from "../Eventually.ts"
import { MAIN, Program } from "../Program.ts"
import { RespClient } from "../RespClient.ts"
import * as Tool from "../Tool.ts"
import { readDeployFile } from "./Recipes.ts"

afterEach(cleanUp)

/** The pairs `NAME=value` in all lines that begin with `prefix`. */
const variablesOf = (text: string, prefix: string): Record<string, string> =>
  Object.fromEntries(
    text.split("\n").filter((line) => line.startsWith(prefix))
      .flatMap((line) => line.slice(prefix.length).split(" ").map((pair) => pair.split("=")))
  )

describe("the image", () => {
  const dockerfile = readDeployFile("Dockerfile")

  it("has the version of the package, also in the manifests", () => {
    assert.include(dockerfile, `--tag raftcache:${VERSION} `)
    for (const name of ["compose", "kubernetes", "kubernetes-backup", "kubernetes-backup-reader"]) {
      assert.include(readDeployFile(`${name}.yaml`), ` raftcache:${VERSION}\n`)
    }
  })

  it("is healthy while its node runs, even without a majority, and verifies its data", async () => {
    const [own, other, http] = await freePorts(3)
    const environment = {
      ...variablesOf(dockerfile, "ENV "),
      RAFTCACHE_DATA: temporaryFolder(),
      RAFTCACHE_HTTP: `127.0.0.1:${http}`
    }
    const [, ...check] = JSON.parse(/^ +CMD (.*)$/m.exec(dockerfile)![1]!) as Array<string>
    const health = async () =>
      (await new Program(check, { command: process.execPath, environment }).ended).code
    const peers = `n1=127.0.0.1:${own},n2=127.0.0.1:${other}`
    const node = new Program(["--id", "n1", "--peers", peers, "--redis", "127.0.0.1:0"], {
      environment
    })
    await node.said(/ready for Redis clients/)
    assert.strictEqual(await health(), 0)
    await node.signal("SIGTERM")
    assert.strictEqual(await health(), 1)
    assert.include(dockerfile, `ENTRYPOINT ["raftcache"]`)
    assert.strictEqual((await new Program(["wal", "verify"], { environment }).ended).code, 0)
  })
})

describe("the systemd unit", () => {
  const unit = readDeployFile("raftcache.service")

  // The exit code of systemd-analyze is 0 even for a misspelt key.
  it("gets no remark from systemd-analyze", async (context) => {
    Tool.need(context, "systemd-analyze")
    const file = Path.join(temporaryFolder(), "raftcache.service")
    writeFileSync(file, unit.replace("/usr/local/bin/raftcache", process.execPath))
    const ran = await Tool.run("systemd-analyze", ["verify", file])
    assert.deepStrictEqual(ran, { code: 0, output: "" })
  })

  it("has no specifier for which an older systemd would drop a line", () => {
    assert.notMatch(unit, /%[^n]/)
  })

  it("has no command before the start, which systemd 247 cannot run beside credentials", () => {
    assert.notMatch(unit, /^Exec(StartPre|Condition)=/m)
  })

  it("starts a node without arguments, with the credentials that it loads", async () => {
    const [state, credentials] = [temporaryFolder(), temporaryFolder()]
    const secret = "0123456789abcdef".repeat(4)
    for (const [, name] of unit.matchAll(/^LoadCredential=(.*):/gm)) {
      writeFileSync(Path.join(credentials, name!), `${secret}\n`, { mode: 0o400 })
    }
    const [peer, redis] = await freePorts(2)
    const environment = {
      ...variablesOf(unit.replaceAll("/run/credentials/%n", credentials), "Environment="),
      RAFTCACHE_DATA: state,
      RAFTCACHE_ID: "n1",
      RAFTCACHE_PEERS: `n1=127.0.0.1:${peer}`,
      RAFTCACHE_REDIS: `127.0.0.1:${redis}`
    }
    await new Program([], { environment }).said(/serves requests/)
    const client = await RespClient.connect(redis!)
    assert.strictEqual(await client.send("AUTH", secret), "OK")
    client.close()
  })
})

describe("the scripts of the Compose file", () => {
  const IDS = ["n1", "n2", "n3"]
  const [entrypoint, firstStart] = Array.from(
    readDeployFile("compose.yaml").matchAll(/^( +)- \|\n((?:\1 .*\n)+)/gm),
    (found) => found[2]!.replaceAll("$$", "$")
  )

  it("repeat an interrupted first start, but create no cluster after a loss of data", async () => {
    const [programs, volumes, ports] = [temporaryFolder(), temporaryFolder(), await freePorts(6)]
    for (const id of IDS) mkdirSync(`${volumes}/${id}`)
    writeFileSync(`${programs}/chown`, "", { mode: 0o700 })
    writeFileSync(`${programs}/raftcache`, `exec \${HANG:-node ${MAIN}}`, { mode: 0o700 })
    const run = (script: string, id = "", HANG = "") => {
      const here = `export RAFTCACHE_ID=${id} RAFTCACHE_DATA=/data/node RAFTCACHE_LISTEN=${id}:7101
        export RAFTCACHE_REDIS=${id}:6379 RAFTCACHE_JOIN=n1:6379,n2:6379,n3:6379\n${script}`
        .replace(/\/volumes|\/data/g, `${volumes}/${id}`)
        .replace(
          /n(\d):(\d+)/g,
          (_, n, port) => `127.0.0.1:${ports[n - 1 + (port === "6379" ? 3 : 0)]}`
        )
      const environment = { HANG, PATH: `${programs}:${process.env["PATH"]}` }
      return new Program(["-c", here], { command: "sh", environment })
    }
    const up = async (...hanging: Array<string>) => {
      await run(firstStart!).ended
      return IDS.map((id) => run(entrypoint!, id, hanging.includes(id) ? "sleep 100" : ""))
    }
    const down = (nodes: Array<Program>) => Promise.all(nodes.map((node) => node.signal("SIGKILL")))

    const interrupted = await up("n2", "n3")
    await interrupted[0]!.said(/ready for Redis clients/)
    await down(interrupted)
    const nodes = await up()
    await Promise.all(nodes.map((node) => node.said(/serves requests/)))
    await eventually(async () =>
      IDS.every((id) => !existsSync(`${volumes}/${id}/first-start`)) || undefined
    )
    await down(nodes)

    for (const id of IDS.slice(1)) rmSync(`${volumes}/${id}/node`, { recursive: true })
    for (const node of (await up()).slice(1)) await node.said(/is already a member/)
  })
})
