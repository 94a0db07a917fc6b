import { describe, expect, it } from "@effect/vitest"
import * as fc from "fast-check"
import { createHash } from "node:crypto"
import * as Steps from "../../../src/base/Steps.ts"
import { VALUE_LIMIT_BYTES } from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as Footer from "../../../src/kv/rdb/Footer.ts"
import { Output } from "../../../src/kv/rdb/Output.ts"
import { writeCompressed } from "../../../src/kv/rdb/ValueWriter.ts"
import { itHolds } from "../../Properties.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const compressed = ({ store }: ScriptReplica): string => {
  const output = new Output()
  const version = Steps.finish(writeCompressed(output, store.find("k" as Key)!.value))
  return Buffer.from(Steps.finish(Footer.add(output, version))).toString("latin1")
}

const shaOf = (payload: unknown) => createHash("sha1").update(String(payload)).digest("hex")

/** Repetitions of all lengths and distances, between bytes that do not repeat. */
const word = fc.array(fc.tuple(fc.string({ maxLength: 70 }), fc.constantFrom(1, 2, 9, 300, 2_000)))
  .map((runs) => runs.map(([text, times]) => text.repeat(times)).join(""))

describe("a compressed payload", () => {
  itHolds("is restored to the same value", [
    fc.constantFrom("set k", "rpush k a", "sadd k", "hset k f", "zadd k 1", "xadd k 1-* f"),
    fc.array(word, { minLength: 1, maxLength: 4 })
  ], ([line, words]) => {
    const replica = new ScriptReplica()
    for (const each of words) replica.send(...line.split(" "), each)
    expect(replica.send("restore", "copy", "0", compressed(replica))).toBe("OK")
    expect(shaOf(replica.send("dump", "copy"))).toBe(shaOf(replica.send("dump", "k")))
  }, { fastCheck: { seed: 66, numRuns: 40 } })

  it("replaces one that is too long for RESTORE, from its feature level on", () => {
    const replica = new ScriptReplica()
    replica.featureLevel = Levels.COMPRESSED_DUMPS - 1
    const jobs = Array.from({ length: 9_000 }, (_, id) => `${id}`.padEnd(1_000, "send a mail "))
    replica.send("rpush", "k", ...jobs)
    const LENGTH = "return #redis.call('dump', 'k')"
    expect(replica.eval(LENGTH)).toBeGreaterThan(VALUE_LIMIT_BYTES)
    replica.featureLevel++
    const payload = String(replica.send("dump", "k"))
    expect(payload.length).toBeLessThan(VALUE_LIMIT_BYTES / 10)
    // Scripts can store these bytes, so only a new feature level may change them.
    expect(shaOf(payload)).toBe("7d7142cd87b23898b3bb58d7b66209325d6a0dd5")
    expect(replica.send("restore", "copy", "0", payload)).toBe("OK")
    expect(shaOf(replica.send("lrange", "copy", "0", "-1"))).toBe(shaOf(jobs))
  })
})
