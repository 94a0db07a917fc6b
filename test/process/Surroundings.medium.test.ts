/** What happens to the files and streams of a running process, from outside. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import * as FileSystem from "node:fs"
import { readFile } from "node:fs/promises"
import { join } from "node:path"
import { cleanUp, Cluster, freePorts, temporaryDisk, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { MAIN, Program } from "./Program.ts"
import { RespClient } from "./RespClient.ts"
import * as Tool from "./Tool.ts"

afterEach(cleanUp)

/** Runs a process whose `outputs`, such as `2>/dev/full`, are redirected by a shell. */
const redirected = (outputs: string) => ({ before: ["sh", "-c", `exec "$@" ${outputs}`, "sh"] })

describe.skipIf(process.platform !== "linux")("a log that cannot be written", () => {
  const commands = {
    node: (port: number, peer: number) => [
      ...`--id n1 --peers n1=127.0.0.1:${peer} --redis 127.0.0.1:${port}`.split(" "),
      "--data",
      temporaryFolder()
    ],
    dev: (port: number) => ["dev", "--memory", "--nodes", "1", "--port", String(port)]
  }

  it.each(
    [
      ["node", "a closed pipe"],
      ["node", "a full disk"],
      ["dev", "a closed pipe"],
      ["dev", "a full disk"]
    ] as const
  )("does not stop %s: %s, and SIGHUP", async (command, kind) => {
    const [port, peer] = await freePorts(2)
    const options = kind === "a full disk" ? redirected(">/dev/full 2>&1") : {}
    const program = new Program(
      [...commands[command](port!, peer!), "--log-level", "debug"],
      options
    )
    for (const output of ["stdout", "stderr"] as const) program.stopReading(output)
    const client = await eventually(async () => {
      assert.isFalse(program.hasEnded)
      return RespClient.connect(port!).catch(() => undefined)
    })
    for (let count = 1; count <= 3; count++) {
      assert.strictEqual(await client.send("INCR", "count"), count)
      void program.signal("SIGHUP")
    }
    assert.deepStrictEqual(await program.signal("SIGTERM"), { code: 0, signal: null })
  })

  it.each(["node", "dev"] as const)("does not stop %s: a closed terminal", async (command) => {
    const [port, peer] = await freePorts(2)
    const codeFile = join(temporaryFolder(), "code")
    const line = [process.execPath, MAIN, ...commands[command](port!, peer!)].join("' '")
    const terminal = new Program(
      ["-qc", `trap '' HUP; '${line}'; echo $? >'${codeFile}'`, "/dev/null"],
      { command: "script", environment: { SHELL: "/bin/sh" } }
    )
    await terminal.said(/serves requests|q quit/)
    const client = await RespClient.connect(port!)
    const pid = Number(/process_id:(\d+)/.exec(String(await client.send("INFO", "server")))![1])
    try {
      await terminal.signal("SIGKILL")
      for (let count = 1; count <= 3; count++) {
        process.kill(pid, "SIGHUP")
        assert.strictEqual(await client.send("INCR", "count"), count)
      }
    } finally {
      process.kill(pid, "SIGTERM")
    }
    const read = async () => await readFile(codeFile, "utf8").catch(() => "") || undefined
    assert.strictEqual(await eventually(read), "0\n")
  })

  it("still ends a command that prints a result, with exit code 141", async () => {
    const program = new Program(["dev", "--help"])
    program.stopReading()
    assert.deepStrictEqual(await program.ended, { code: 141, signal: null })
  })

  it("is left to the host of an embedded node", async () => {
    const script = `
      const count = () => [process.stdout, process.stderr].map((it) => it.listenerCount("error"))
      const cache = await require("./dist/bundle/promise.cjs").open({
        id: "n1", peers: "n1=127.0.0.1:${(await freePorts(1))[0]}", data: ${
          JSON.stringify(temporaryFolder())
        }
      })
      await cache.set("key", "value")
      const listeners = count()
      await cache.close()
      console.log("listeners", listeners.join())`
    const program = new Program(["-e", `(async () => {${script}})()`], {
      command: process.execPath
    })
    await program.ended
    assert.match(program.output, /^listeners 0,0$/m)
  })
})

describe.skipIf(process.platform !== "linux")("a result that cannot be written", () => {
  const assertFails = async (program: Program) => {
    assert.deepStrictEqual(await program.ended, { code: 1, signal: null })
    assert.match(program.output, /^raftcache: the standard output cannot be written \(E.*\n$/)
  }

  it("at all fails with a message", () =>
    assertFails(new Program(["--version"], redirected(">/dev/full"))))

  // Like a full disk, a limit of the file size lets a write succeed in part.
  it("in full fails with a message", async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes
    await (await node!.connect()).send("SET", "key", "v".repeat(2_000))
    const commands = [["--help"], ["backup", "-", "--at", `127.0.0.1:${node!.redisPort}`]]
    await Promise.all(commands.map((words) => {
      const file = join(temporaryFolder(), "output")
      const before = ["sh", "-c", `ulimit -f 1; exec "$@" >"$0"`, file]
      return assertFails(new Program(words, { before }))
    }))
  })
})

it("a pipe gets the whole listing of a log that is damaged", async () => {
  const [node] = (await Cluster.start({ size: 1 })).nodes
  const client = await node!.connect()
  await client.sendAll(Array.from({ length: 10_000 }, (_, at) => ["SET", `key:${at}`, "value"]))
  for (const value of ["damaged", "later"]) await client.send("SET", "key", value)
  await node!.end("SIGTERM")
  const log = join(node!.folder, "000000000001.log")
  const bytes = FileSystem.readFileSync(log)
  FileSystem.writeFileSync(
    log,
    bytes.fill(0, bytes.indexOf("damaged"), bytes.indexOf("damaged") + 1)
  )
  const program = new Program(["wal", "inspect", "--data", node!.folder, "--lines", "20000"])
  assert.strictEqual((await program.ended).code, 1)
  assert.include(program.standardOutput.slice(-2_000), "not sound")
})

/** The lock is a socket, and a running node may rename a new file while the folder is copied. */
const isTransient = (path: string) => /lock-|\.new$/.test(path)

describe.skipIf(process.platform === "win32")("a data folder that is replaced by a copy", () => {
  it.each(["always", "everysec"])("stops its node with --sync %s", async (sync) => {
    const [node] = (await Cluster.start({ size: 1, flags: ["--sync", sync] })).nodes
    const { folder, program } = node!
    const client = await node!.connect()
    const copy = join(temporaryFolder(), "copy")
    await client.send("INCR", "count")
    FileSystem.cpSync(folder, copy, { recursive: true, filter: (path) => !isTransient(path) })
    FileSystem.renameSync(folder, `${folder}.old`)
    FileSystem.symlinkSync(copy, folder)
    let acknowledged = 0
    await eventually(async () => {
      if (typeof await client.send("INCR", "count").catch(() => {}) === "number") acknowledged++
      return program.hasEnded || undefined
    })
    if (sync === "always") assert.strictEqual(acknowledged, 0)
    assert.deepStrictEqual(await program.ended, { code: 1, signal: null })
    assert.match(program.output, /^raftcache: .* replaced by a copy .* --replaces .* single node/m)
    if (sync !== "always") return
    const to = join(temporaryFolder(), "new")
    const [again, verify, recover] = [
      node!.launch(),
      new Program(["wal", "verify", "--data", folder]),
      () => new Program(["recover", "--data", folder, "--to", to, "--before", "2", "--force"])
    ]
    assert.strictEqual((await again.ended).code, 1)
    assert.match(again.output, /delete the file "replaced"/)
    assert.deepStrictEqual([(await verify.ended).code, (await recover().ended).code], [0, 0])
  })
})

it.skipIf(process.platform === "win32")(
  "a replaced folder starts again if it is put back",
  async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes
    const { folder } = node!
    const client = await node!.connect()
    FileSystem.cpSync(folder, `${folder}.copy`, {
      recursive: true,
      filter: (path) => !isTransient(path)
    })
    await client.send("SET", "key", "after the copy")
    FileSystem.renameSync(folder, `${folder}.original`)
    FileSystem.renameSync(`${folder}.copy`, folder)
    await client.send("RAFT", "SNAPSHOT").catch(() => {})
    assert.deepStrictEqual(await node!.program.signal("SIGTERM"), { code: 1, signal: null })
    FileSystem.rmSync(folder, { recursive: true })
    FileSystem.renameSync(`${folder}.original`, folder)
    await node!.start()
    assert.strictEqual(await (await node!.connect()).send("GET", "key"), "after the copy")
  }
)

describe("a disk without inodes", () => {
  it("is a problem for doctor, and is named when the node cannot start", async (context) => {
    const disk = temporaryDisk(64, temporaryFolder(), "nr_inodes=40")
    if ("why" in disk) return Tool.skip(context, `nothing can be mounted here: ${disk.why}`)
    const [node] = (await Cluster.start({ size: 1, parents: [disk.folder] })).nodes
    const useInodes = (prefix: string) =>
      assert.throws(() => {
        for (let at = 0; at < 40; at++) FileSystem.writeFileSync(join(disk.folder, prefix + at), "")
      }, /ENOSPC/)
    useInodes("a")
    const doctor = new Program(["doctor", "--at", `127.0.0.1:${node!.redisPort}`])
    assert.strictEqual((await doctor.ended).code, 1)
    assert.match(doctor.output.replace(/\s+/g, " "), /has used \d+% of its inodes/)
    await node!.end("SIGTERM")
    useInodes("b")
    const refused = node!.launch()
    assert.strictEqual((await refused.ended).code, 1)
    assert.match(refused.output, /No inodes are left for the data folder .* df -i/)
    const nested = new Program(["dev", "--data", join(disk.folder, "new/dev")])
    await nested.said(/No inodes are left/)
  })

  it("is healthy if its file system reports none", async (context) => {
    const disk = temporaryDisk(64, temporaryFolder(), "nr_inodes=0")
    if ("why" in disk) return Tool.skip(context, `nothing can be mounted here: ${disk.why}`)
    const [node] = (await Cluster.start({ size: 1, parents: [disk.folder] })).nodes
    assert.notInclude(String(await (await node!.connect()).send("INFO")), "inodes")
  })
})
