import { describe, expect, it } from "@effect/vitest"
import { Clock, Duration, Effect } from "effect"
import * as Digester from "../../../src/node/checks/Digester.ts"
import { realClock } from "../../Clocks.ts"

/**
 * What happens during a digest whose steps have the durations `stepMillis`. The digest replaces
 * another one.
 */
const eventsOf = (stepMillis: Array<number>, isBehind: boolean) => {
  const events: Array<string> = []
  let nanos = 0
  function* steps(digest: string) {
    for (const millis of stepMillis) {
      nanos += millis * 1e6
      yield 5
    }
    return digest
  }
  const clock = realClock({
    monotonicTimeNanosUnsafe: () => BigInt(nanos),
    sleep: (time: Duration.Duration) =>
      Effect.sync(() => void events.push(`rest ${Duration.toMillis(time)}`))
  })
  const pace = {
    begin: () => events.splice(0),
    advance: (bytes: number) => events.push(`${bytes}`)
  }
  return Effect.flatMap(
    Digester.make(pace as never, () => isBehind),
    ({ begin }) =>
      Effect.callback<string>((resume) => {
        for (const name of ["old", "new"]) {
          begin(steps(name), (digest) => resume(Effect.succeed([...events, digest].join(", "))))
        }
      })
  ).pipe(Effect.provideService(Clock.Clock, clock))
}

describe("a digest", () => {
  it.effect("rests after each millisecond of work, but not for long after a pause", () =>
    Effect.map(eventsOf([0.5, 0.5, 0.5, 60_000], false), (events) => {
      expect(events).toBe("5, 5, rest 29, 5, 5, rest 200, Infinity, new")
    }))

  it.effect("does not rest while entries wait for it", () =>
    Effect.map(eventsOf([2, 2], true), (events) => expect(events).toBe("5, 5, Infinity, new")))
})
