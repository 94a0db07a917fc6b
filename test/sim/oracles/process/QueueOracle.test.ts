import { expect, it } from "@effect/vitest"
import { QueueOracle } from "../../../../src/sim/oracles/process/QueueOracle.js"
import { leader, tick } from "../../../raft/Fixtures.js"

it.each([[true, []], [false, ["bounded"]]])(
  "a write may expire as overloaded only if a lease was wanted at that tick: %s",
  (isExpected, expected) => {
    const violated: Array<string> = []
    const world = {
      nowMicros: 0,
      scenario: { bounds: {}, requestTimeoutMillis: 1 },
      violate: (name: string) => violated.push(name)
    }
    const urgency = { isUrgent: () => false, isExpected: () => isExpected }
    const oracle = new QueueOracle(world as never, { urgency } as never)
    const write = (_: unknown, answer: (outcome: object) => void) => {
      world.nowMicros = 1_000
      oracle.check({ before: leader(), event: tick() } as never)
      isExpected = !isExpected
      answer({ _tag: "Refused", reason: "Overloaded" })
    }
    oracle.watch({ write, status: () => ({}) } as never).write(new Uint8Array(1), () => {})
    expect(violated).toEqual(expected)
  }
)
