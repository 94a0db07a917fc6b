import { assert, describe, it } from "@effect/vitest"
import { indexesOf, namesKeys } from "../../src/contract/KeyPositions.ts"
import { entriesOf } from "../../src/kv/commands/DataCommand.ts"
import { keySpecificationsOf } from "../../src/redis/commands/CommandInfo.ts"

const SYNTAX = {
  mset: "key value [key value ...]",
  scan: "cursor [MATCH pattern]",
  eval: "script numkeys [key [key ...]] [arg [arg ...]]",
  zunionstore: "destination numkeys key [key ...] [WEIGHTS weight]",
  msetex: "numkeys key value [key value ...] [NX]",
  sort: "key [BY pattern] [LIMIT offset count] [STORE destination]",
  georadius: "key radius [COUNT count [ANY]] [STORE key | STOREDIST key]",
  xread: "[COUNT count] STREAMS key [key ...] id [id ...]",
  xreadgroup: "GROUP group consumer [NOACK] STREAMS key [key ...] id [id ...]"
}

const described = (name: string, others = {}) =>
  entriesOf("generic")
    .write(name, SYNTAX[name as keyof typeof SYNTAX], "OK", "1.0.0", () => {}, "", others)

describe("the keys of a request follow from the syntax of its command", () => {
  it.each([
    ["mset a 1 b 2", "a b"],
    ["scan 0", ""],
    ["eval text 2 a b c", "a b"],
    ["eval text 0 a", ""],
    ["eval text 3 a b", ""],
    ["eval text -1 a", ""],
    ["eval text", ""],
    ["zunionstore to 2 a b WEIGHTS 1", "to a b"],
    ["zunionstore to two a b", "to"],
    ["xread count 1 streams a b 0 0", "a b"],
    ["xread count 1", ""],
    ["msetex 2 a 1 b 2 NX", "a b"],
    ["sort a store b store c", "a c"],
    ["sort a store b by store limit 0 1", "a b"],
    ["sort a store store by x", "a store"],
    ["sort a store", "a"],
    ["georadius a store storedist b count 1 any store c", "a c"],
    ["xreadgroup GROUP streams streams STREAMS a >", "a"]
  ])("%s: %s", (line, keys) => {
    const texts = line.split(" ")
    const indexes = indexesOf(described(texts[0]!), texts.map((text) => Buffer.from(text)))
    assert.strictEqual(indexes.map((at) => texts[at]).join(" "), keys)
  })

  it("a command whose keys all move still names keys", () => {
    assert.isTrue(namesKeys(described("eval")))
    assert.isFalse(namesKeys(described("scan")))
  })
})

describe("key specifications of movable keys are those of Redis 7.0", () => {
  it("ZUNIONSTORE", () => {
    const command = described("zunionstore", { access: ["OW update", "RO access"] })
    assert.deepStrictEqual(keySpecificationsOf(command), [
      {
        flags: ["OW", "update"],
        begin: ["index", { index: 1 }],
        find: ["range", { lastkey: 0, keystep: 1, limit: 0 }]
      },
      {
        flags: ["RO", "access"],
        begin: ["index", { index: 2 }],
        find: ["keynum", { keynumidx: 0, firstkey: 1, keystep: 1 }]
      }
    ])
  })

  it("XREAD", () => {
    assert.deepStrictEqual(keySpecificationsOf(described("xread", { access: "RO access" })), [{
      flags: ["RO", "access"],
      begin: ["keyword", { keyword: "STREAMS", startfrom: 1 }],
      find: ["range", { lastkey: -1, keystep: 1, limit: 2 }]
    }])
  })
})
