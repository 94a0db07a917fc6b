/** A long string is edited in place, unless a reader or an expiry forbids that. */
import { describe, expect, it } from "vitest"
import * as Steps from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const BITS = 8 * 200_000

const withBitmap = (featureLevel = NEWEST) => {
  const replica = Object.assign(new ScriptReplica(), { featureLevel })
  const send = (request: string) => replica.send(...request.split(" "))
  replica.apply({ _tag: "Time", millis: 1_000 })
  send(`setbit map ${BITS} 1`)
  return {
    replica,
    send,
    buffer: () => (replica.store.find("map" as Key)!.value as Uint8Array).buffer
  }
}

describe("a long string", () => {
  it.each([
    [1, "setbit map 7 1"],
    [10, "setrange map 0 a"],
    [NEWEST, "bitfield map set u8 0 1"]
  ])("that has expired stays gone while it waits for removal, at level %i: %s", (level, edit) => {
    const { replica, send } = withBitmap(level)
    for (let key = 0; key < 1_001; key++) send(`set ${key} 1 px 1`)
    send("pexpire map 2")
    send("setbit map 0 1")
    replica.apply({ _tag: "Time", millis: 2_000 })
    expect(replica.store.keys.get("map" as Key)).toBeDefined()
    send(edit)
    expect(send("strlen map")).toBe(1)
  })

  it.each([
    "expire map 99",
    "setbit map END 1",
    "append map a",
    "bitfield map get u8 0",
    "bitfield_ro map get u8 0",
    "bitpos map 0",
    "bitpos map 1 100",
    "bitcount map"
  ])("is copied at most once for 50 edits that each follow: %s", (request) => {
    const { buffer, replica, send } = withBitmap()
    const buffers = new Set([buffer()])
    for (let bit = 1; bit <= 50; bit++) {
      const words = request.replace("END", String(BITS + 8 * bit)).split(" ")
      expect(replica.eval("redis.call(unpack(ARGV)) return 1", ...words)).toBe(1)
      send(`setbit map ${bit} 1`)
      buffers.add(buffer())
    }
    expect(buffers.size).toBeLessThanOrEqual(2)
  })

  it("is copied in a transaction only for a read that takes several steps", () => {
    const { buffer, replica } = withBitmap()
    const exec = (...requests: Array<string>) =>
      replica.exec(...requests.map((it) => it.split(" ")))
    const before = buffer()
    expect(exec("bitpos map 0", "setbit map 0 1", "bitcount map 0 9", "setbit map 1 1")).toEqual([
      0,
      0,
      1,
      0
    ])
    expect(buffer() === before).toBe(true)
    expect(exec("bitcount map", `setbit map ${BITS} 0`)).toEqual([3, 1])
  })

  it.each(["strlen map", "expire map 99", "append map a"])(
    "does not change under a read in steps, after: %s",
    (request) => {
      const { replica: { store }, send } = withBitmap()
      send("append map \0")
      const [words, counts] = [Command.words("bitcount", "map"), [] as Array<number>]
      const reply = { integer: (count: number) => counts.push(count) }
      const begin = () => CommandTable.find(words)!.run(words, { store, reply } as never)
      const [first, second] = [begin(), begin()]
      Steps.finish(first)
      send(request)
      send(`setbit map ${BITS - 1} 1`)
      Steps.finish(second)
      expect(counts).toEqual([1, 1])
    }
  )
})
