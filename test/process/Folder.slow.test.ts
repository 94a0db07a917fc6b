/**
 * Data folders that a node must not or cannot use. It then exits with code 1 and says what is
 * wrong, why it stops and what to do. It changes nothing else.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import * as FileSystem from "node:fs"
import { join } from "node:path"
import type { TestContext } from "vitest"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryDisk } from "./Cluster.ts"
import { Load } from "./Load.ts"
import type { Program } from "./Program.ts"
import * as Tool from "./Tool.ts"

const A_WHILE = 50
const DISK_MEGABYTES = 32

afterEach(cleanUp)

const smallDisk = (context: TestContext): string => {
  const disk = temporaryDisk(DISK_MEGABYTES)
  return "folder" in disk
    ? disk.folder
    : Tool.skip(context, `nothing can be mounted here: ${disk.why}`)
}

/** Fills the disk. */
const fill = (disk: string): string => {
  const file = join(disk, "filler")
  const handle = FileSystem.openSync(file, "w")
  for (let bytes = 1 << 20; bytes >= 1; bytes >>= 1) {
    try {
      while (true) FileSystem.writeSync(handle, Buffer.alloc(bytes))
    } catch (error) {
      assert.strictEqual((error as NodeJS.ErrnoException).code, "ENOSPC")
    }
  }
  FileSystem.closeSync(handle)
  return file
}

/** Checks that the node prints these reasons and exits with code 1. */
const assertRefused = async (program: Program, ...what: ReadonlyArray<RegExp>): Promise<void> => {
  assert.deepStrictEqual(await program.ended, { code: 1, signal: null }, program.output)
  assert.match(program.output, /^raftcache: .*\bdata folder \//m)
  for (const pattern of what) assert.match(program.output, pattern)
}

/** A stopped cluster with some data. */
const stopped = async (): Promise<Cluster> => {
  const cluster = await Cluster.start()
  const client = await cluster.nodes[0]!.connect()
  for (let at = 0; at < 20; at++) {
    assert.strictEqual(await client.send("SET", `key-${at}`, "v".repeat(100)), "OK")
  }
  await Promise.all(cluster.nodes.map((node) => node.end("SIGTERM")))
  return cluster
}

/** The files of the log, oldest first. */
const logsOf = ({ folder }: Node): ReadonlyArray<string> => {
  const files = FileSystem.readdirSync(folder).filter((name) => name.includes("log")).sort()
  assert.isNotEmpty(files)
  return files.map((file) => join(folder, file))
}

/** The node may add a file meanwhile, and `maxRetries` does not read the folder again. */
const removeInUse = (folder: string): void => {
  for (let left = 10; FileSystem.existsSync(folder); left--) {
    try {
      FileSystem.rmSync(folder, { recursive: true })
    } catch (error) {
      if (left === 0) throw error
    }
  }
}

describe("a data folder", () => {
  it("can be used by one process: a second one is refused, the first one continues", async () => {
    const cluster = await Cluster.start({ size: 1 })
    const [node] = cluster.nodes
    const first = node!.program
    await assertRefused(node!.launch(), /in use by another running node/, /Stop that node/)
    const client = await node!.connect()
    assert.strictEqual(await client.send("SET", "key", "value"), "OK")
    assert.deepStrictEqual(await first.signal("SIGTERM"), { code: 0, signal: null })
  })

  it("can be used again at once after its process was killed", async () => {
    const cluster = await Cluster.start({ size: 1 })
    const [node] = cluster.nodes
    await node!.end("SIGKILL")
    await node!.start()
  })

  it("that is corrupt stops the node, while the others continue", async () => {
    const cluster = await stopped()
    const [node, ...others] = cluster.nodes
    const file = logsOf(node!).at(-1)!
    const bytes = FileSystem.readFileSync(file)
    bytes[bytes.length >> 1]! ^= 1
    FileSystem.writeFileSync(file, bytes)
    await assertRefused(node!.launch(), /is damaged/, /byte \d+/, /start a new node/)
    assert.deepStrictEqual(FileSystem.readFileSync(file), bytes, "it was touched")
    await Promise.all(others.map((other) => other.start()))
    const client = await others[0]!.connect()
    assert.strictEqual(await client.send("GET", "key-19"), "v".repeat(100))
    assert.strictEqual(await client.send("SET", "key-19", "new"), "OK")
  })

  it("without its log, with unrelated files or of another node is refused", async () => {
    const cluster = await stopped()
    const [one, other, third] = cluster.nodes as [Node, Node, Node]
    logsOf(one).forEach((file) => FileSystem.rmSync(file))
    await assertRefused(one.launch(), /is damaged/, /all of its files are missing/)
    FileSystem.rmSync(join(other.folder, "identity"))
    await assertRefused(other.launch(), /cannot be used: it contains/, /its own/)
    FileSystem.rmSync(one.folder, { recursive: true })
    FileSystem.renameSync(third.folder, one.folder)
    await assertRefused(one.launch(), /it belongs to the node "n3"/, /its own folder/)
  })

  it("that is a file is refused", async () => {
    const [node] = (await Cluster.make()).nodes
    FileSystem.writeFileSync(node!.folder, "")
    await assertRefused(node!.launch(), /because a part of this path is a file/)
  })

  it("that is removed while it is in use stops the node at the next write", async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes
    const client = await node!.connect()
    removeInUse(node!.folder)
    void client.send("SET", "key", "value").catch(() => {})
    await assertRefused(
      node!.program,
      /is gone/,
      /it was removed/,
      /start a new node in place of this one/
    )
  })

  it("that is not writable is refused", async (context) => {
    const disk = smallDisk(context)
    const cluster = await Cluster.make({ parents: [disk] })
    FileSystem.mkdirSync(cluster.nodes[0]!.folder)
    assert.strictEqual(spawnSync("mount", ["-o", "remount,ro", disk]).status, 0)
    await assertRefused(cluster.nodes[0]!.launch(), /cannot be written/, /Make it writable/)
  })

  it("on a full disk stops the node, which can restart when there is space", async (context) => {
    const disks = [1, 2, 3].map(() => smallDisk(context))
    const cluster = await Cluster.start({ parents: disks })
    const load = new Load(cluster)
    await load.more(A_WHILE)
    const leader = await cluster.leader()
    const { program } = leader
    const ending = leader.giveUp()
    const filler = fill(disks[cluster.nodes.indexOf(leader)]!)
    await ending
    await assertRefused(
      program,
      /No space is left/,
      /nothing it acknowledged is lost/,
      /Free space/
    )
    await load.more(A_WHILE)
    FileSystem.rmSync(filler)
    await leader.start()
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })
})
