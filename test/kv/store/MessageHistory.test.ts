import { assert, describe, it } from "@effect/vitest"
import { MessageHistory } from "../../../src/kv/store/MessageHistory.ts"

const [NEWS, OTHER] = [Uint8Array.of(1), Uint8Array.of(2)]

const publish = (history: MessageHistory, index: number, length: number, channel = NEWS) =>
  history.add({ reach: "channel", channel, payload: new Uint8Array(length), index })

const lengthsAfter = (history: MessageHistory, index: number, count = 0) =>
  history.after(NEWS, { index, count })?.map(({ payload }) => payload.length)

describe("the history of messages", () => {
  it("returns those of one channel after a position", () => {
    const history = new MessageHistory()
    publish(history, 1, 1)
    publish(history, 2, 9, OTHER)
    publish(history, 2, 2)
    publish(history, 2, 3)
    publish(history, 5, 4)
    assert.deepStrictEqual(lengthsAfter(history, 2), [2, 3, 4])
    assert.deepStrictEqual(lengthsAfter(history, 2, 1), [3, 4])
    assert.deepStrictEqual(lengthsAfter(history, 6), [])
  })

  it("says so if it has dropped some for its limit", () => {
    const history = new MessageHistory()
    for (let index = 1; index <= 10; index++) publish(history, index, history.limitBytes / 4)
    assert.isUndefined(lengthsAfter(history, 7))
    assert.lengthOf(lengthsAfter(history, 8)!, 3)
  })

  it("says so if a snapshot has replaced their entries", () => {
    const history = new MessageHistory()
    history.skipTo(7)
    assert.isUndefined(lengthsAfter(history, 7))
    assert.deepStrictEqual(lengthsAfter(history, 8), [])
  })
})
