/** Restores backups, as docs/recovery.md describes it. */
import { assert } from "@effect/vitest"
import { freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

/** The flags of `raftcache restore`. */
export const into = (
  folder: string,
  port = 7101
): ReadonlyArray<string> => ["--data", folder, "--id", "n1", "--listen", `127.0.0.1:${port}`]

/** Restores a backup, and starts the node with the command that `restore` prints. */
export const restore = async (file: string): Promise<Node> => {
  const [peerPort, redisPort] = await freePorts(2)
  const program = new Program(["restore", file, ...into(temporaryFolder(), peerPort)])
  assert.strictEqual((await program.ended).code, 0, program.output)
  const [, id, listen, folder] = /raftcache --id (\S+) --listen (\S+) --data (\S+)/
    .exec(program.output)!
  const node = new Node(id!, redisPort!, folder!, ["--listen", listen!])
  await node.start()
  return node
}
