/** The assertions of a queue, on requests that never answer. HotKeys.test.ts has its behavior. */
import { Result } from "effect"
import { expect, it } from "vitest"
import { Lifetime } from "../../../src/cache/requests/Lifetime.ts"
import { ModifyQueue } from "../../../src/cache/transactions/Modifications.ts"
import type { Key } from "../../../src/contract/Key.ts"

const start = () => {
  const answers: Array<(result: unknown) => void> = []
  const requests = {
    lifetime: new Lifetime(),
    modifyQueues: new Map(),
    backend: {},
    scheduler: { nowMillis: () => 0, afterIo: (work: () => void) => work() },
    askThen: (_request: unknown, _mode: unknown, answer: never) => void answers.push(answer),
    writeThen: () => {}
  }
  const queue = new ModifyQueue(requests as never, "a" as Key)
  const run = () => ({ value: Uint8Array.of(1), succeed: () => {} })
  const add = () => queue.add({ mode: "linearizable", run, fail: () => {}, restart: () => {} })
  return { add, answerRead: () => answers[0]!(Result.succeed({ found: [] })) }
}

it("a queue refuses to run its changes again while it writes them", () => {
  const { add, answerRead } = start()
  add()
  answerRead()
  expect(answerRead).toThrow("has gone from Writing to Changing")
})

it("a queue takes no caller after its end", () => {
  const { add } = start()
  add().cancel()
  expect(add).toThrow("has got a caller after its end")
})
