import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as RespValue from "../../src/wire/RespValue.ts"

/** The replies in `chunks`, and then "Broken" if they are not valid. */
const read = (chunks: Iterable<string>, stringLimitBytes?: number) => {
  const replies: Array<RespValue.Value> = []
  const reader = new RespValue.Reader((reply) => replies.push(reply), stringLimitBytes)
  const isValid = [...chunks].every((chunk) => reader.add(Latin1.encode(chunk)))
  return isValid ? replies : [...replies, "Broken"]
}

const value = (text: string) => [...read([text]), "Incomplete"][0]

describe("a reply", () => {
  it("of each type is decoded", () => {
    assert.strictEqual(value("+OK\r\n"), "OK")
    assert.deepStrictEqual(value("-ERR no\r\n"), { _tag: "ErrorReply", message: "ERR no" })
    assert.strictEqual(value(":-12\r\n"), -12)
    assert.strictEqual(value("$3\r\na\nb\r\n"), "a\nb")
    assert.strictEqual(value("$-1\r\n"), null)
    assert.deepStrictEqual(value("*3\r\n:1\r\n*0\r\n$0\r\n\r\n"), [1, [], ""])
    assert.strictEqual(value("*-1\r\n"), null)
  })

  it("that is incomplete is reported as such", () => {
    const whole = "*2\r\n$2\r\nab\r\n:7\r\n"
    for (let end = 0; end < whole.length; end++) {
      assert.strictEqual(value(whole.slice(0, end)), "Incomplete")
    }
    assert.deepStrictEqual(value(whole), ["ab", 7])
  })

  it("is the same however its bytes are divided", () => {
    const whole = "*2\r\n$4\r\na\r\n\xff\r\n*1\r\n$0\r\n\r\n+OK\r\n"
    const replies = [["a\r\n\xff", [""]], "OK"]
    assert.deepStrictEqual(read(whole), replies)
    for (let at = 0; at < whole.length; at++) {
      assert.deepStrictEqual(read([whole.slice(0, at), whole.slice(at)]), replies)
    }
  })

  it("has a marker in place of a string that is longer than the limit", () => {
    assert.deepStrictEqual(read("*2\r\n$3\r\nabc\r\n$2\r\nab\r\n", 2), [[RespValue.TOO_LONG, "ab"]])
  })

  it("that is invalid or nested too deeply is refused", () => {
    for (const text of ["HTTP/1.1 200\r\n", ":x\r\n", "$-2\r\n", "\r\n", "*1\r\n".repeat(99)]) {
      assert.strictEqual(value(text), "Broken")
    }
  })
})
