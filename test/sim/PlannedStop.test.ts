/** The oracle `planned-stop`, on a connection whose only request is refused at 200 microseconds. */
import { expect, it } from "vitest"
import { REFUSALS } from "../../src/redis/server/Refusals.ts"
import { ConnectionOracle } from "../../src/sim/redis/ConnectionOracle.ts"
import * as Replies from "../../src/sim/redis/Replies.ts"

const violationsOf = (stopMicros: number) => {
  const found: Array<string> = []
  const world = { violate: (name: string) => found.push(name), marks: { hit: () => {} } }
  const { reply } = Replies.parse(`-${REFUSALS.Stopping}\r\n`, 0)!
  const calls = [{
    request: { kind: "read", words: ["GET", "a"] },
    sent: { micros: 100, committed: 0 },
    answer: { reply, at: { micros: 200, committed: 0 }, pushes: [] }
  }]
  const transcript = { name: "c", habits: {}, calls, pushes: [], stopMicros }
  new ConnectionOracle({ world } as never, transcript as never).check()
  return found
}

it("blames a planned stop only for the refusals that follow it", () => {
  expect([150, 200, 250].map(violationsOf)).toEqual([["planned-stop"], ["planned-stop"], []])
})
