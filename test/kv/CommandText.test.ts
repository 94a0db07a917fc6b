import { expect, it } from "vitest"
import * as Command from "../../src/contract/Command.ts"
import { describe } from "../../src/kv/CommandText.ts"

it("names commands without values, and shows a key only on request and as text", () => {
  const calls = Array(10).fill(Command.words("set", "a\n\x1b", "secret"))
  const call = Command.encode({ _tag: "Call", words: calls[0], database: 2 })
  expect(describe(call)).toBe("SET in database 2")
  expect(describe(call, true)).toBe(String.raw`SET "a\x0a\x1b" in database 2`)
  expect(describe(Command.encode({ _tag: "Transaction", watched: [], calls })))
    .toMatch(/^EXEC of (SET, ){7}SET and 2 more$/)
  expect(describe(Command.encodeCall(Command.words("eval", "secret", "9")), true)).toBe("EVAL")
  expect(describe(Uint8Array.of(99))).toBeUndefined()
})
