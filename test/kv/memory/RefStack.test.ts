import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { RefStack } from "../../../src/kv/memory/RefStack.ts"

const popAll = (stack: RefStack) => {
  const refs = []
  for (let ref = stack.pop(); ref !== undefined; ref = stack.pop()) refs.push(ref)
  return refs
}

describe("RefStack", () => {
  it("returns what was pushed, in reverse order, whatever was popped in between", () => {
    const draw = PseudoRandom.from(1)
    const stack = new RefStack()
    const model = []
    for (let step = 0; step < 100_000; step++) {
      if (draw(3) === 0) assert.strictEqual(stack.pop(), model.pop())
      else {
        const ref = draw(2 ** 32)
        stack.push(ref)
        model.push(ref)
      }
    }
    assert.strictEqual(stack.size, model.length)
    assert.deepStrictEqual(popAll(stack), model.toReversed())
    assert.strictEqual(stack.size, 0)
  })

  it("takes all refs of another stack, which is empty then", () => {
    const [one, other] = [new RefStack(), new RefStack()]
    for (const ref of [1, 2, 3]) one.push(ref)
    for (const ref of [4, 5]) other.push(ref)
    one.takeAll(other)
    one.push(6)
    other.push(7)
    assert.deepStrictEqual([one.size, other.size], [6, 1])
    assert.deepStrictEqual(popAll(one), [6, 5, 4, 3, 2, 1])
    assert.deepStrictEqual(popAll(other), [7])
  })
})
