/** `raftcache import` overwrites no keys and changes no cluster mode, unless it is asked to. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { Type } from "../../src/kv/rdb/Format.ts"
import { fileOf } from "../kv/rdb/Handmade.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { importingWith, startRedis } from "./Importing.ts"
import * as Tool from "./Tool.ts"

afterEach(cleanUp)

const nodeWith = async (mode: string) =>
  (await Cluster.start({ flags: ["--cluster-mode", mode], size: 1 })).leader()

const SOURCES = {
  file: async () => {
    const file = Path.join(temporaryFolder(), "dump.rdb")
    writeFileSync(file, fileOf([Type.STRING, "k", "v"]))
    return file
  },
  "standalone Redis": async () => (await startRedis()).url,
  cluster: async () => `redis://127.0.0.1:${(await nodeWith("yes")).redisPort}`
}

describe("an import", () => {
  it.for(
    [
      ["standalone Redis", "yes", /with --cluster-mode no.* add --ignore-cluster-mode/],
      ["cluster", "no", /without --cluster-mode no.* add --ignore-cluster-mode/],
      ["file", "no", undefined],
      ["standalone Redis", "no", undefined],
      ["cluster", "yes", undefined]
    ] as const
  )(
    "from a %s into nodes with --cluster-mode %s is refused with %s",
    async ([kind, mode, refusal], context) => {
      Tool.need(context, "redis-server")
      const program = importingWith(...await Promise.all([SOURCES[kind](), nodeWith(mode)]))
      assert.strictEqual((await program.ended).code, refusal ? 1 : 0, program.output)
      if (refusal !== undefined) assert.match(program.output, refusal)
    }
  )

  it("names all flags that it needs, and copies nothing until it has them", async () => {
    const [file, node] = await Promise.all([SOURCES.file(), nodeWith("yes")])
    const target = await node.connect()
    const run = async (...flags: ReadonlyArray<string>) => {
      const program = importingWith(file, node, ...flags)
      const { code } = await program.ended
      return [code, program.output.match(/(?<=add )--[\w-]+/g), await target.send("GET", "k")]
    }
    await target.sendAll([["SELECT", "3"], ["SET", "other", "1"], ["SELECT", "0"]])
    assert.deepStrictEqual(await run(), [1, ["--replace", "--ignore-cluster-mode"], null])
    // An interrupted import leaves such a key.
    await target.sendAll([["FLUSHALL"], ["SET", "raftcache:import:1", "0"]])
    assert.deepStrictEqual(await run("--ignore-cluster-mode"), [0, null, "v"])
    await target.send("SET", "k", "newer")
    assert.deepStrictEqual(await run("--ignore-cluster-mode"), [1, ["--replace"], "newer"])
    assert.deepStrictEqual(await run("--ignore-cluster-mode", "--replace"), [0, null, "v"])
    const library = "#!lua name=newer\nredis.register_function('f', function() return 1 end)"
    await target.sendAll([["FLUSHALL"], ["FUNCTION", "LOAD", library]])
    assert.deepStrictEqual(await run("--ignore-cluster-mode"), [1, ["--replace"], null])
  })
})
