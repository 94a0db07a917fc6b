/** What the tests of `raftcache import` share: a Redis server, a cluster, and their comparison. */
import { assert } from "@effect/vitest"
import { readFileSync } from "node:fs"
import type { TestContext } from "vitest"
import type { Node } from "./Cluster.ts"
import { Cluster, freePorts, temporaryFolder } from "./Cluster.ts"
import { contentOf } from "./Contents.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"
import { RespClient } from "./RespClient.ts"
import * as Tool from "./Tool.ts"

export const FAR_MILLIS = 4_102_444_800_000

const MANUAL = readFileSync(new URL("../../docs/migration.md", import.meta.url), "utf8")

/** The rights that the manual names for the user of the source. */
const RIGHTS = /Its user needs `(.*?)`, and for `--follow` `(.*?)`/
  .exec(MANUAL.replace(/\s+/g, " "))!.slice(1).join(" ").split(" ")

export const range = <A>(length: number, make: (n: number) => A): ReadonlyArray<A> =>
  Array.from({ length }, (_, n) => make(n))

/** An import with only these flags. */
export const importingWith = (
  from: string,
  { redisPort }: Node,
  ...flags: ReadonlyArray<string>
): Program => new Program(["import", "--from", from, "--at", `127.0.0.1:${redisPort}`, ...flags])

/** An import that accepts any target. */
export const importing = (from: string, node: Node, ...flags: ReadonlyArray<string>): Program =>
  importingWith(from, node, "--replace", "--ignore-cluster-mode", ...flags)

export const startRedis = async (...flags: ReadonlyArray<string>) => {
  const [port, busPort] = await freePorts(2)
  const folder = temporaryFolder()
  const words = ["--bind", "127.0.0.1", "--port", `${port}`, "--cluster-port", `${busPort}`]
  const redis = new Program([...words, "--save", "", ...flags], {
    command: "redis-server",
    workingFolder: folder
  })
  await redis.said(/Ready to accept/)
  const source = await RespClient.connect(port!)
  await source.send("ACL", "SETUSER", "mover", "on", ">p@ss", ...RIGHTS)
  const url = `redis://mover:p%40ss@127.0.0.1:${port}`
  return { redis, source, url, folder, port: String(port), busPort: String(busPort) }
}

export const start = async (context: TestContext, size = 1, ...flags: ReadonlyArray<string>) => {
  Tool.need(context, "redis-server")
  const [cluster, server] = await Promise.all([Cluster.start({ size }), startRedis(...flags)])
  const leader = await cluster.leader()
  const node = cluster.nodes.find((each) => each !== leader) ?? leader
  const run = (...flags: ReadonlyArray<string>): Program => importing(server.url, node, ...flags)
  return { ...server, leader, node, target: await node.connect(), run }
}

export const until = (client: RespClient, words: string, reply: RegExp) =>
  eventually(async () => reply.test(String(await client.send(...words.split(" ")))) || undefined)

/** The contents of the databases 0 to 15. It leaves the client in database 0. */
const contentsOf = async (client: RespClient): Promise<ReadonlyArray<ReadonlyArray<string>>> => {
  const contents = []
  for (let database = 15; database >= 0; database--) {
    assert.strictEqual(await client.send("SELECT", String(database)), "OK")
    contents.unshift(await contentOf(client))
  }
  return contents
}

export const assertSame = async (source: RespClient, target: RespClient): Promise<void> =>
  assert.deepStrictEqual(await contentsOf(target), await contentsOf(source))

export const omissionsOf = ({ output }: Program): Array<string> =>
  output.match(/(?<=^not imported: ).*/gm) ?? []

export const LIBRARY = "#!lua name=mine\nredis.register_function('one', function() return 1 end)"
