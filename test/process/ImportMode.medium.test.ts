/** `raftcache import` names `--cluster-mode` if programs could choose other key names after it. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { Type } from "../../src/kv/rdb/Format.js"
import { fileOf } from "../kv/rdb/Handmade.js"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.js"
import { importing, startRedis } from "./Importing.js"
import * as Tool from "./Tool.js"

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
      ["file", "yes", /may not have been.* with --cluster-mode no. Redis Cluster clients then/],
      ["standalone Redis", "yes", /is not one.* with --cluster-mode no. .* already stored data/],
      ["cluster", "no", /do not answer as one.* without --cluster-mode no/],
      ["file", "no", undefined],
      ["standalone Redis", "no", undefined],
      ["cluster", "yes", undefined]
    ] as const
  )(
    "from a %s into nodes with --cluster-mode %s says %s",
    async ([kind, mode, advice], context) => {
      Tool.need(context, "redis-server")
      const program = importing(...await Promise.all([SOURCES[kind](), nodeWith(mode)]))
      assert.strictEqual((await program.ended).code, 0, program.output)
      if (advice === undefined) assert.notInclude(program.output, "--cluster-mode")
      else assert.match(program.output, advice)
    }
  )
})
