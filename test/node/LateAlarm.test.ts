import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as Ticker from "../../src/node/Ticker.ts"
import * as TestCluster from "./TestCluster.ts"

it.effect("only a leader whose alarm is late takes its turn before the sockets are read", () =>
  Effect.gen(function*() {
    const rings: Array<() => void> = []
    let isBlocked = false
    const alarm: Ticker.Alarm = (ring) => {
      rings.push(ring)
      return Ticker.clockAlarm(() => isBlocked || ring())
    }
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 1, undefined, { alarm })
    const leader = yield* TestCluster.elapse(cluster.leader)
    const turnedAfter = (millis: number) =>
      Effect.gen(function*() {
        isBlocked = true
        yield* TestClock.adjust(millis)
        isBlocked = false
        return cluster.ids.filter((id, at) => {
          const before = cluster.state(id).now
          rings[at]!()
          return cluster.state(id).now > before
        })
      })
    expect(yield* turnedAfter(40)).toEqual([])
    expect(yield* turnedAfter(1_000)).toEqual([leader])
  }))
