import { describe, expect, it } from "vitest"
import { SyncPace } from "../../../src/node/log/SyncPace.js"

const MB = 1e6

type Syncs = Array<[megabytes: number, millis: number]>

const after = (syncs: Syncs) => {
  const clock = { now: 0 }
  const pace = new SyncPace(() => clock.now)
  for (const [megabytes, millis] of syncs) {
    pace.began(megabytes * MB)
    clock.now += millis
    pace.ended()
  }
  return { clock, pace }
}

/** Whether so much may be written in the first second of the next sync. */
const takes = ({ clock, pace }: ReturnType<typeof after>, megabytes: number) => {
  pace.began(0)
  clock.now += 1_000
  return pace.mayLeaveUnsynced(megabytes * MB)
}

describe("during a deferred sync", () => {
  it.each<[string, Syncs, boolean]>([
    ["go on if small and large syncs are equally slow", [[0.1, 1_500], [3, 1_500]], true],
    ["go on if the usual sync is suddenly slow", [[3, 1], [3, 1_900]], true],
    ["go on again if a larger sync is no slower", [[3, 1], [3, 2_500], [7, 2_500]], true],
    ["wait if a larger sync is slower", [[0.1, 60], [1, 510]], false],
    ["wait if the usual sync takes over 2 s", [[3, 1], [3, 2_500]], false]
  ])("writes %s", (_, syncs, goOn) => expect(takes(after(syncs), 4)).toBe(goOn))

  it("a burst waits if the disk has only had small syncs", () => {
    expect([4, 40].map((megabytes) => takes(after([[0.1, 1]]), megabytes))).toEqual([true, false])
  })

  it("a second sync that has little left to do does not make the disk seem fast", () => {
    const { clock, pace } = after([[0.1, 60]])
    pace.began(2 * MB)
    clock.now += 1_000
    pace.began(2.1 * MB)
    pace.ended()
    clock.now += 50
    pace.ended()
    expect(takes({ clock, pace }, 2)).toBe(false)
  })
})

it.each<[string, Syncs, number, number]>([
  ["a second after the start of the last", [[1, 100]], 0, 900],
  ["at once after a break", [[1, 100]], 2_000, 0],
  ["at once if the latency is high", [[0.1, 600]], 0, 0]
])("a deferred sync begins %s", (_, syncs, breakMillis, delayMillis) => {
  const { clock, pace } = after(syncs)
  clock.now += breakMillis
  expect(pace.delayMillis).toBe(delayMillis)
})
