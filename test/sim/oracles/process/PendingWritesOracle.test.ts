import { expect, it } from "vitest"
import { Sender } from "../../../../src/node/requests/Sender.ts"
import { PendingWritesOracle } from "../../../../src/sim/oracles/process/PendingWritesOracle.ts"

it.each([
  ["a closed connection", { hasEnded: true }, "Done", ["pipeline-order"]],
  ["a closed connection that is then refused", { hasEnded: true }, "Refused", []],
  ["an open connection", {}, "Done", []],
  ["a bulk load", { hasEnded: true, isBulk: true }, "Done", []]
])("the oracle judges a write that passes that of %s", (_, state, _tag, expected) => {
  const violated: Array<string> = []
  const answers: Array<(outcome: object) => void> = []
  const world = { violate: (name: string) => violated.push(name) }
  const write = (_: unknown, answer: typeof answers[0]) => answers.push(answer)
  const node = new PendingWritesOracle(world as never, {} as never).watch(
    { write, status: () => ({}) } as never
  )
  for (const each of [state, {}]) {
    const sender = Object.assign(new Sender("Redis"), each)
    node.write(Uint8Array.of(1), () => {}, undefined, sender)
  }
  answers[1]!({ _tag: "Done" })
  answers[0]!({ _tag })
  expect(violated).toEqual(expected)
})
