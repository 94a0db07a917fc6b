import { assert, describe, it } from "@effect/vitest"
import type { Operation, State } from "../../src/sim/oracles/LinearizabilitySearch.ts"
import * as Search from "../../src/sim/oracles/LinearizabilitySearch.ts"
import { lie } from "./Lie.ts"
import type { Answer, Words } from "./RedisKey.ts"
import { evaluate, specification } from "./RedisKey.ts"

/** Alternating writes and reads of one client. */
const history = (): ReadonlyArray<Operation<Words, Answer>> => {
  let state: State = null
  return Array.from({ length: 20 }, (_, id) => {
    const request: Words = id % 2 === 0 ? ["SET", "k0", `v${id}`] : ["GET", "k0"]
    const [after, answer] = evaluate(state, request)
    state = after
    return { id, client: 1, request, calledAt: 2 * id, returnedAt: 2 * id + 1, answer }
  })
}

describe("a falsified reply", () => {
  it("makes a linearizable history not linearizable", () => {
    assert.strictEqual(Search.check(history(), specification)._tag, "Linearizable")
    assert.strictEqual(Search.check(lie(history()), specification)._tag, "Violation")
  })

  it("cannot be created in an empty history", () => {
    assert.throws(() => lie([]), /nothing to lie about/)
  })
})
