import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Command from "../../../../../src/contract/Command.ts"
import * as EncodedReply from "../../../../../src/contract/replies/EncodedReply.ts"
import { NOT_UNDERSTOOD } from "../../../../../src/contract/replies/ErrorTexts.ts"
import * as Machine from "../../../../../src/kv/Machine.ts"
import { Store } from "../../../../../src/kv/store/Store.ts"
import { itHolds } from "../../../../Properties.ts"

const textOf = (reply: EncodedReply.Decoded): string => {
  if (reply._tag === "List") return reply.items.map(textOf).join(" ")
  if (reply._tag === "Bulk") return new TextDecoder().decode(reply.value)
  if (reply._tag === "Integer") return String(reply.value)
  return reply._tag === "Error" ? reply.message : reply._tag
}

const START_MILLIS = 1_800_000_000_000

const makeStore = (featureLevel = 6) => {
  const store = new Store()
  let index = 0
  const apply = (bytes: Uint8Array) =>
    textOf(EncodedReply.read(Machine.apply(store, bytes, ++index, featureLevel)))
  const at = (millis: number) =>
    apply(Command.encode({ _tag: "Time", millis: START_MILLIS + millis }))
  at(0)
  return { at, run: (line: string) => apply(Command.encodeCall(Command.words(...line.split(" ")))) }
}

describe("RATELIMIT", () => {
  it("extends a window by each token, and refuses what exceeds the limit until its end", () => {
    const { at, run } = makeStore()
    const take = (rest: string) => run(`RATELIMIT a WINDOW 3 1000 ${rest}`)
    assert.deepStrictEqual([take("2"), take("2"), take("1")], ["1 2000", "-1 2000", "0 3000"])
    at(2_999)
    assert.deepStrictEqual([take("1"), take("1 OVERFLOW")], ["-1 1", "-1 1001"])
    at(4_000)
    assert.deepStrictEqual([run("EXISTS a"), take("1")], ["0", "2 1000"])
  })

  it("rounds the length of a window once, not for each token", () => {
    const { run } = makeStore()
    for (let count = 0; count < 8; count++) run("RATELIMIT a WINDOW 100 0.25 1")
    assert.strictEqual(run("RATELIMIT a WINDOW 100 0.25 1"), "91 2.25")
    assert.strictEqual(run("PTTL a"), "3")
  })

  it("returns a token to a bucket after each interval, and forgets a full bucket", () => {
    const { at, run } = makeStore()
    const take = (rest: string) => run(`RATELIMIT a BUCKET 3 1000 ${rest}`)
    assert.deepStrictEqual([take("3"), take("1")], ["0 3000", "-1 3000"])
    at(1_500)
    assert.deepStrictEqual([take("1"), take("2 OVERFLOW")], ["0 2500", "-2 4500"])
    assert.deepStrictEqual([take("-9"), run("EXISTS a")], ["7 0", "0"])
  })

  it("changes nothing if its arguments or the value of the key are wrong", () => {
    const { run } = makeStore()
    run("SET text ann")
    run("HSET hash a 1")
    for (
      const [line, error] of [
        ["a LEAKY 1 1 1", /syntax error/],
        ["a WINDOW 1 1 1 NX", /syntax error/],
        ["a WINDOW 1 1 1 OVERFLOW OVERFLOW", /syntax error/],
        ["a WINDOW 1 nan 1", /not a valid float/],
        ["a WINDOW 1e99 1 1", /not a valid float/],
        ["a BUCKET 1 -1 1", /must not be negative/],
        ["text WINDOW 1 1 1", /holds another value/],
        ["text BUCKET 1 1 1", /holds another value/],
        ["hash BUCKET 1 1 1", /^WRONGTYPE/]
      ] as const
    ) assert.match(run(`RATELIMIT ${line}`), error, line)
    assert.deepStrictEqual([run("DBSIZE"), run("GET text")], ["2", "ann"])
  })

  const size = fc.constantFrom(0, 5e-324, 1e-7, 0.3, 1, 1e15, Number.MAX_SAFE_INTEGER)
  const request = fc.tuple(size, size, size, fc.constantFrom("", "-"), fc.boolean(), fc.nat(2))

  itHolds("replies with numbers and sets a TTL, however extreme its arguments are", [
    fc.constantFrom("WINDOW", "BUCKET"),
    fc.array(request, { size: "medium" })
  ], ([algorithm, requests]) => {
    const { at, run } = makeStore()
    let now = 0
    for (const [limit, interval, tokens, sign, overflows, millis] of requests) {
      at(now += millis)
      const line = `RATELIMIT a ${algorithm} ${limit} ${interval} ${sign}${tokens}`
      assert.match(run(overflows ? `${line} OVERFLOW` : line), /^-?\d[-+.e\d]* \d[-+.e\d]*$/)
      assert.match(run("PTTL a"), /^(-2|[1-9]\d*)$/)
    }
  })

  it("is not applied below feature level 6", () => {
    assert.strictEqual(makeStore(5).run("RATELIMIT a WINDOW 1 1 1"), NOT_UNDERSTOOD)
  })
})
