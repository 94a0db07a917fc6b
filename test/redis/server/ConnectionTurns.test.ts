import { afterEach, assert, describe, it } from "@effect/vitest"
import { vi } from "vitest"
import type { Observer } from "../../../src/kv/store/Events.ts"
import * as EventLoopLive from "../../../src/live/EventLoopLive.ts"
import { ConnectionTurns } from "../../../src/redis/server/ConnectionTurns.ts"
import { TimeSlices } from "../../../src/redis/server/TimeSlices.ts"

/** A clock that advances by a millisecond each time it is read. */
const slowClock = () => {
  let millis = 0
  vi.spyOn(EventLoopLive.service, "monotonicMillis").mockImplementation(() => ++millis)
}

afterEach(() => void vi.restoreAllMocks())

const nextRound = () => new Promise<void>((resolve) => void setImmediate(resolve))

/** The steps and the rounds of the event loop, in order, until `steps` steps are done. */
const during = async (done: Array<string>, steps: number): Promise<ReadonlyArray<string>> => {
  while (done.filter((each) => each !== "round").length < steps) {
    await nextRound()
    done.push("round")
  }
  return done
}

/** The most steps without a round of the event loop in between. */
const longestRun = (done: ReadonlyArray<string>): number =>
  Math.max(...done.join(" ").split("round").map((run) => run.split(" ").filter(Boolean).length))

describe("connections that all have work to do", () => {
  it("take their turns in order, a few in each round of the event loop", async () => {
    slowClock()
    const done: Array<string> = []
    const turns = new ConnectionTurns({ observers: new Set() }, EventLoopLive.service)
    const connections = Array.from({ length: 20 }, (_, at) => ({
      scheduled: false,
      turn: () => void done.push(`${at}`)
    }))
    for (const connection of connections) turns.schedule(connection)
    turns.schedule(connections[0]!)
    assert.isAtMost(longestRun(await during(done, 20)), 9)
    assert.deepStrictEqual(
      done.filter((each) => each !== "round"),
      Array.from({ length: 20 }, (_, at) => `${at}`)
    )
  })

  it.each(["applied", "cleared"] as const)(
    "get no turn while they wait for a log entry, and one when the store reports %s",
    async (report) => {
      const observers = new Set<Observer>()
      const turns = new ConnectionTurns({ observers }, EventLoopLive.service)
      let taken = 0
      turns.afterEntry({ scheduled: false, turn: () => void taken++ })
      for (let round = 0; round < 3; round++) await nextRound()
      assert.strictEqual(taken, 0)
      for (const observer of observers) observer[report](1)
      for (let round = 0; round < 3; round++) await nextRound()
      assert.deepStrictEqual([taken, observers.size], [1, 0])
    }
  )

  it("share one time slice of each round for long work", async () => {
    slowClock()
    const done: Array<string> = []
    const slices = new TimeSlices(EventLoopLive.service)
    const goOn = (name: string, steps: number) => (): void => {
      for (let left = steps; left > 0; left--) {
        done.push(name)
        if (slices.isOver(EventLoopLive.service.monotonicMillis())) {
          return slices.wait(goOn(name, left - 1))
        }
      }
    }
    for (const name of ["a", "b", "c"]) slices.wait(goOn(name, 10))
    assert.isAtMost(longestRun(await during(done, 30)), 4)
    // None waits until another one is complete.
    assert.isAbove(done.lastIndexOf("a"), done.indexOf("c"))
  })
})
