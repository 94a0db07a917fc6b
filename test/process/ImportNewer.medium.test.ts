/** `raftcache import` from files of versions that it does not know. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { Opcode, Type } from "../../src/kv/rdb/Format.ts"
import type { Piece } from "../kv/rdb/Handmade.ts"
import { fileOf, long } from "../kv/rdb/Handmade.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { FAR_MILLIS, importing } from "./Importing.ts"

afterEach(cleanUp)

const imported = async (header: string, records: Piece) => {
  const node = await (await Cluster.start({ size: 1 })).leader()
  const file = Path.join(temporaryFolder(), "dump.rdb")
  writeFileSync(file, fileOf(records, header))
  const program = importing(file, node)
  return { ...await program.ended, output: program.output, target: await node.connect() }
}

describe("import from a file of a newer version", () => {
  it("warns once, and keeps the TTLs of fields in a hash of Valkey", async () => {
    const fields = ["a", "1", long(-1n), "b", "2", long(BigInt(FAR_MILLIS))]
    const { code, output, target } = await imported("VALKEY081", [
      [Opcode.SELECT_DB, 0n, Type.VALKEY_HASH_2, "h", 2n, fields]
    ])
    assert.strictEqual(code, 0, output)
    assert.lengthOf(output.match(/^warning: .*VALKEY081.* newer version/gm) ?? [], 1)
    const times = await target.send("HPEXPIRETIME", "h", "FIELDS", "2", "a", "b")
    assert.deepStrictEqual(times, [-1, FAR_MILLIS])
  })

  it("stops at an unknown type, and says what it has imported and what to do", async () => {
    const { code, output, target } = await imported("REDIS0015", [
      [Type.STRING, "before", "v", 30, "unknown", "v", Type.STRING, "after", "v"]
    ])
    assert.strictEqual(code, 1)
    assert.match(output, /30 is not a known type or opcode. 1 keys were imported .* that server/)
    assert.deepStrictEqual(await target.send("KEYS", "*"), ["before"])
  })
})
