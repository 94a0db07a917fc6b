import { expect, it } from "@effect/vitest"
import { QueueOracle } from "../../../../src/sim/oracles/process/QueueOracle.ts"
import { follower, leader, tick } from "../../../raft/Fixtures.ts"

it.each([
  ["a lease was wanted at that tick", true, leader(), 8, []],
  ["a leader has filled the least window of admission", false, leader(), 342, []],
  ["a leader has room in any window", false, leader(), 341, ["bounded"]],
  ["a follower's window is full", false, follower(), 8, []],
  ["a follower's window has room", false, follower(), 7, ["bounded"]]
])(
  "the oracle judges a write that expires as overloaded while %s",
  (_, isExpected, before, pendingWrites, expected) => {
    const violated: Array<string> = []
    const world = {
      nowMicros: 0,
      scenario: { bounds: {}, limits: { inflightBytes: 1_000 }, requestTimeoutMillis: 1 },
      violate: (name: string) => violated.push(name)
    }
    const urgency = { isUrgent: () => false, isExpected: () => isExpected }
    const oracle = new QueueOracle(world as never, { urgency } as never)
    const write = (_: unknown, answer: (outcome: object) => void) => {
      world.nowMicros = 1_000
      oracle.check({ before, event: tick() } as never)
      isExpected = !isExpected
      answer({ _tag: "Refused", reason: "Overloaded" })
    }
    oracle.watch({ write, status: () => ({ pendingWrites }) } as never).write(
      new Uint8Array(1),
      () => {}
    )
    expect(violated).toEqual(expected)
  }
)
