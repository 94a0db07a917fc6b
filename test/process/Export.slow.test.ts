/** `raftcache export`, as docs/migration.md describes it. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import * as FileSystem from "node:fs"
import * as Path from "node:path"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { someOfEachType } from "./Contents.ts"
import { eventually } from "./Eventually.ts"
import { assertSame, FAR_MILLIS, LIBRARY, startRedis } from "./Importing.ts"
import { Program } from "./Program.ts"
import * as Tool from "./Tool.ts"

afterEach(cleanUp)

const start = async (size = 1) => {
  const cluster = await Cluster.start({ size })
  const leader = await cluster.leader()
  const node = cluster.nodes.find((each) => each !== leader) ?? leader
  const folder = temporaryFolder()
  const path = Path.join(folder, "dump.rdb")
  const begin = (...words: ReadonlyArray<string>): Program =>
    new Program(["export", ...words, "--at", `127.0.0.1:${node.redisPort}`])
  const run = async (...words: ReadonlyArray<string>) => {
    const program = begin(...words)
    return { code: (await program.ended).code, output: program.output }
  }
  return { client: await leader.connect(), node, folder, path, begin, run }
}

describe("export", () => {
  it("through a follower gives Redis all databases and functions", async (context) => {
    Tool.need(context, "redis-server")
    const { client, folder, path, run } = await start(3)
    for (let database = 15; database >= 0; database--) {
      await client.sendAll([
        ["SELECT", String(database)],
        ...someOfEachType(database === 3 ? 5_000 : 4 + database),
        ["HSET", "hash", "database", String(database)],
        ["SET", "string", "s".repeat(database << 16), "PXAT", String(FAR_MILLIS + database)]
      ])
    }
    assert.strictEqual(await client.send("FUNCTION", "LOAD", LIBRARY), "mine")
    const { code, output } = await run(path, "--json")
    assert.strictEqual(code, 0, output)
    const bytes = FileSystem.statSync(path).size
    assert.deepInclude(JSON.parse(output), { file: path, bytes, keys: 16 * 8, libraries: 1 })
    const { source: redis } = await startRedis("--dir", folder)
    await assertSame(client, redis)
    assert.strictEqual(await redis.send("FCALL", "one", "0"), 1)
  })

  it("refuses a URL that names a database, because it writes all", async () => {
    const { node, path } = await start()
    const program = new Program(["export", path, "--at", `redis://127.0.0.1:${node.redisPort}/3`])
    assert.strictEqual((await program.ended).code, 2)
    assert.match(program.output, /names a database, but this works on all databases/)
  })

  it("names the hashes whose fields lose their TTLs, and exits with 1", async () => {
    const { client, path, run } = await start()
    await client.send("HSET", "sessions", "a", "1", "b", "2")
    await client.send("HEXPIRE", "sessions", "1000", "FIELDS", "2", "a", "b")
    const { code, output } = await run(path)
    assert.strictEqual(code, 1)
    assert.include(output, `Fields: 2. The first keys:\n  "sessions" in database 0`)
    assert.isTrue(FileSystem.existsSync(path))
  })

  it("replaces an RDB file, but no other file, and refuses a pipe", async () => {
    const { path, run } = await start()
    assert.deepStrictEqual([(await run(path)).code, (await run(path)).code], [0, 0])
    FileSystem.writeFileSync(path, "my notes")
    assert.include((await run(path)).output, "exists and is not an RDB file")
    assert.strictEqual(FileSystem.readFileSync(path, "utf8"), "my notes")
    assert.strictEqual((await run("-")).code, 2)
  })

  it("leaves nothing behind if it is interrupted", async () => {
    const { begin, folder, node, path } = await start()
    node.program.pause()
    const program = begin(path)
    await eventually(async () => FileSystem.readdirSync(folder)[0])
    assert.strictEqual((await program.signal("SIGINT")).code, 1)
    node.program.resume()
    assert.deepStrictEqual(FileSystem.readdirSync(folder), [])
  })
})
