import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import * as Members from "../../src/service/Members.ts"

describe("a list of members", () => {
  it("has the form id=host:port, separated by commas, with IPv6 addresses in brackets", () => {
    const text = "n1=127.0.0.1:7101,n2=cache.local:7102,n3=[::1]:7103"
    const members = Result.getOrThrow(Members.parse(text))
    assert.deepStrictEqual(members, [
      { id: "n1", host: "127.0.0.1", port: 7101 },
      { id: "n2", host: "cache.local", port: 7102 },
      { id: "n3", host: "::1", port: 7103 }
    ])
    assert.strictEqual(Members.format(members), text)
  })

  it.each([
    ["", `"" is not id=host:port`],
    ["n1", `"n1" is not id=host:port`],
    ["n1=", `"" is not host:port`],
    ["n1=host", `"host" is not host:port`],
    ["n1=:7101", `":7101" is not host:port`],
    ["n1=host:", `"host:" is not host:port`],
    ["n1=host:port", `"host:port": the port must be a whole number from 0 to 65535`],
    ["n1=host:65536", `"host:65536": the port must be a whole number from 0 to 65535`],
    ["n1=host:1.5", `"host:1.5": the port must be a whole number from 0 to 65535`],
    [
      "n 1=host:1",
      `"n 1" is not a valid node id: use up to 64 letters, digits, "_", "." and "-", and begin with a letter or digit`
    ],
    [
      "__proto__=host:1",
      `"__proto__" is not a valid node id: use up to 64 letters, digits, "_", "." and "-", and begin with a letter or digit`
    ],
    ["n1=host:1,n1=host:2", "n1 is listed twice"],
    ["n1=host:1,n2=host:1", "host:1 is listed twice"]
  ])("rejects %j: %s", (text, why) => {
    assert.deepStrictEqual(Members.parse(text), Result.fail(why))
  })

  it("has at most nine members", () => {
    const of = (count: number): string =>
      Array.from({ length: count }, (_, i) => `n${i}=host:${7000 + i}`).join(",")
    assert.isTrue(Result.isSuccess(Members.parse(of(9))))
    assert.deepStrictEqual(
      Members.parse(of(10)),
      Result.fail("10 members are too many: the limit is 9")
    )
  })
})
