/**
 * EXPIRE with a duration slightly below the minimum. An entry in an existing log deletes the key,
 * and must do so in every replay, but a new request is rejected.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Command from "../../../src/contract/Command.ts"
import { reword } from "../../../src/contract/LoggedRequest.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { Store } from "../../../src/kv/store/Store.ts"

const BELOW_LEAST = "-9223372036854776"
const asked = Command.words("EXPIRE", "a", BELOW_LEAST)

/** Applies the command to a store with one key. Returns the answer and the number of keys left. */
const applied = (words: Command.Words) => {
  const store = new Store()
  Machine.apply(store, Command.encodeCall(Command.words("SET", "a", "1")), 1)
  Machine.apply(store, Command.encode({ _tag: "Time", millis: 1_800_000_000_000 }), 2)
  const answer = EncodedReply.read(Machine.apply(store, Command.encodeCall(words), 3))
  return { answer, keys: store.keys.size }
}

describe("a duration slightly below the minimum", () => {
  it("deletes the key if it is already in a log", () => {
    assert.deepStrictEqual(applied(asked), { answer: { _tag: "Integer", value: 1 }, keys: 0 })
  })

  it("is written to the log in a form that every version rejects", () => {
    const command = CommandTable.find(asked)!
    assert.deepStrictEqual(applied(reword(command, asked)), {
      answer: { _tag: "Error", message: "ERR invalid expire time in 'expire' command" },
      keys: 1
    })
  })

  it("is the only one that is changed before it is written to the log", () => {
    const command = CommandTable.find(asked)!
    for (const seconds of ["-9223372036854775", "-1", "0", "10", "9223372036854775807", "x", ""]) {
      const words = Command.words("EXPIRE", "a", seconds, "NX")
      assert.strictEqual(reword(command, words), words)
    }
  })
})
