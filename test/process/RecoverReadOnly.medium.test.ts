/** `raftcache recover` on a folder that it cannot write, and therefore cannot lock. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { chmodSync, cpSync, mkdirSync, readdirSync } from "node:fs"
import * as Path from "node:path"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

/** The only node that still runs of a cluster of two. */
const survivor = async (): Promise<Node> => {
  const cluster = await Cluster.start({ size: 2 })
  const [node, lost] = cluster.nodes as [Node, Node]
  assert.strictEqual(await node.ask((client) => client.send("SET", "a", "1")), "OK")
  await lost.end("SIGKILL")
  return node
}

const recover = async (from: string, before: ReadonlyArray<string>) => {
  const to = Path.join(temporaryFolder(), "new")
  const program = new Program(["recover", "--data", from, "--to", to, "--force"], { before })
  return { ...await program.ended, output: program.output }
}

const assertEnds = async (run: ReturnType<typeof recover>, code: number, message: RegExp) => {
  const ended = await run
  assert.match(ended.output, message)
  assert.strictEqual(ended.code, code)
}

const CREATED = /Created the cluster/

/** Mounts the folder read-only, for a command that has a network of its own. */
const recoverMounted = (folder: string, name: string) => {
  const view = Path.join(temporaryFolder(), name)
  mkdirSync(view)
  const line = `mount --bind "$0" "$1" && mount -o remount,bind,ro "$1" && shift && exec "$@"`
  return recover(view, ["unshare", "-rmn", "sh", "-c", line, folder, view])
}

/** In a user namespace without a mapping, not even root may override permissions. */
const UNPRIVILEGED = ["unshare", "-U"]

const chmodFiles = (folder: string, part: string, mode: number): void => {
  const names = readdirSync(folder).filter((name) => name.includes(part))
  assert.isNotEmpty(names)
  for (const name of names) chmodSync(Path.join(folder, name), mode)
}

const withoutWrites = async (folder: string, test: () => Promise<void>): Promise<void> => {
  chmodSync(folder, 0o500)
  await test().finally(() => chmodSync(folder, 0o700))
}

const hasNamespaces = spawnSync("unshare", ["-rmn", "true"]).status === 0

describe.runIf(hasNamespaces)("raftcache recover", () => {
  it("takes a read-only mount with a stale lock, but not while its node runs", async () => {
    const node = await survivor()
    const names = ["short", "long".repeat(30)]
    for (const name of names) {
      await assertEnds(recoverMounted(node.folder, name), 1, /still runs|a node answers/)
    }
    await node.end("SIGKILL")
    for (const name of names) await assertEnds(recoverMounted(node.folder, name), 0, CREATED)
  })

  it("names the lock of another user as the cause, as do a node and wal", async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes
    const { folder } = node!
    await node!.end("SIGKILL")
    chmodFiles(folder, "lock-", 0o500)
    const commands = ["--id n1 --peers n1=127.0.0.1:1", "wal verify", `recover --to ${folder}.new`]
    // One after the other, or they would find each other's locks.
    for (const words of commands) {
      const program = new Program([...words.split(" "), "--data", folder], { before: UNPRIVILEGED })
      await program.ended
      assert.match(program.output, /has a lock of another user/, program.output)
    }
  })

  it("asks the node's address if it may neither write the folder nor test the lock", async () => {
    const node = await survivor()
    const { folder } = node
    chmodFiles(folder, "lock-", 0o500)
    await withoutWrites(folder, async () => {
      await assertEnds(recover(folder, UNPRIVILEGED), 1, /a node answers at its address 127/)
      await assertEnds(recover(folder, [...UNPRIVILEGED, "-n"]), 1, /may not test its lock/)
      await node.end("SIGKILL")
      await assertEnds(recover(folder, UNPRIVILEGED), 0, CREATED)
    })
  })

  it("refuses a read-only view that hides the lock of a running node", async () => {
    const [node, view] = [await survivor(), temporaryFolder()]
    node.program.pause()
    cpSync(node.folder, view, { recursive: true, filter: (path) => !path.includes("/lock-") })
    node.program.resume()
    await withoutWrites(
      view,
      () => assertEnds(recover(view, UNPRIVILEGED), 1, /a node answers at its address 127/)
    )
  })

  it("does not ask for write permission if a file cannot be read", async () => {
    const node = await survivor()
    await node.end("SIGTERM")
    chmodFiles(node.folder, ".log", 0)
    await assertEnds(recover(node.folder, UNPRIVILEGED), 1, /a file cannot be read \(EACCES/)
  })
})
