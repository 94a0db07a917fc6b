/** Work that frequent commands leave out, counted instead of timed, and what must still hold. */
import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import type { Key } from "../../../src/contract/Key.ts"
import { PackedFields } from "../../../src/kv/types/hash/PackedFields.ts"
import * as HyperLogLog from "../../../src/kv/types/string/HyperLogLog.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"
import { Replica } from "./Replica.ts"

afterEach(() => void vi.restoreAllMocks())

describe("a field among URLs with a long common beginning and end", () => {
  const url = (id: number) => `https://shop.example/p/${1_000 + id}?${"utm=newsletter&".repeat(6)}`
  const filled = () => {
    const fields = new PackedFields()
    for (let id = 0; id < 60; id++) fields.setAt(-1, url(id), Uint8Array.of(id))
    return fields
  }

  it("is found without comparing the common parts of each name", () => {
    const [fields, name] = [filled(), url(59)]
    let compared = 0
    const charCodeAt = (at: number) => {
      compared++
      return name.charCodeAt(at)
    }
    const at = fields.find({ length: name.length, charCodeAt } as string)
    expect(fields.valueAt(at)).toEqual(Uint8Array.of(59))
    expect(compared).toBeLessThan(3 * name.length)
  })

  it("is read and written without a copy of the others", () => {
    const fields = filled()
    const [{ buffer }, before] = [fields.bytes, fields.valueAt(0)]
    fields.setAt(0, url(0), Uint8Array.of(7))
    expect(fields.bytes.buffer).toBe(buffer)
    expect([before, fields.valueAt(0)]).toEqual([Uint8Array.of(0), Uint8Array.of(7)])
  })
})

describe("PFCOUNT", () => {
  it("counts an unchanged key once", () => {
    const replica = new Replica()
    const countOf = vi.spyOn(HyperLogLog, "countOf")
    replica.run("pfadd p a b")
    expect(["pfcount p", "pfadd p a", "pfcount p"].map((line) => replica.run(line)))
      .toEqual([2, 0, 2])
    expect(countOf).toHaveBeenCalledTimes(1)
  })

  it.each([["pfadd p b", 2], ["rename q p", 2], ["swapdb 0 1", 3], ["flushall", 0]])(
    "counts anew after %s",
    (line, count) => {
      const replica = new ScriptReplica()
      const lines = ["pfadd p a", "pfadd q a b", "select 1", "pfadd p a b c"]
      replica.exec(...lines.map((each) => each.split(" ")))
      expect(replica.send("pfcount", "p")).toBe(1)
      replica.send(...line.split(" "))
      expect(replica.send("pfcount", "p")).toBe(count)
    }
  )

  it("sees each write of its own transaction", () => {
    const replica = new ScriptReplica()
    const lines = ["pfadd p a", "pfcount p", "pfadd p b", "pfcount p", "pfadd p c"]
    expect(replica.exec(...lines.map((each) => each.split(" ")))).toEqual([1, 1, 1, 2, 1])
    expect(replica.send("pfcount", "p")).toBe(3)
  })
})

describe("a bitmap of 100 KB", () => {
  it("is changed in place until a reader keeps it", () => {
    const replica = new Replica()
    const after = (...lines: ReadonlyArray<string>) => {
      for (const line of lines) replica.run(line)
      return replica.store.find("b" as Key)!.value as Uint8Array
    }
    const first = after("setbit b 800000 1")
    expect(after("getbit b 7", "setbit b 7 1") === first).toBe(true)
    expect([after("get b", "setbit b 6 1")[0], first[0]]).toEqual([3, 1])
  })
})
