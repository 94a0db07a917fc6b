import { describe, expect, it } from "vitest"
import { SyncPace } from "../../../src/node/log/SyncPace.ts"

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

/** Whether `megabytes` may be written in the first second of the next sync. */
const takes = ({ clock, pace }: ReturnType<typeof after>, megabytes: number) => {
  pace.planSync()
  pace.began(0)
  clock.now += 1_000
  return pace.mayLeaveUnsynced(megabytes * MB)
}

describe("during a deferred sync", () => {
  it.each<[string, Syncs, boolean]>([
    ["go on if small and large syncs are equally slow", [[0.1, 1_500], [3, 1_500]], true],
    ["go on if the usual sync is suddenly slow", [[3, 1], [3, 1_900]], true],
    ["go on again if a larger sync is no slower", [[3, 1], [3, 2_500], [7, 2_500]], true],
    ["go on if a large sync is mostly latency", [[0.1, 1_525], [2, 2_000]], true],
    ["wait on a disk of 0.3 MB/s", [[0.1, 340], [0.6, 2_010]], false],
    ["wait if a larger sync is slower", [[0.1, 60], [1, 510]], false],
    ["wait if the usual sync takes over 2 s", [[3, 1], [3, 2_500]], false]
  ])("writes %s", (_, syncs, goOn) => expect(takes(after(syncs), 4)).toBe(goOn))

  it("a burst waits only if it is the first load after a break", () => {
    const afterBreak = (millis: number, megabytes: number) => {
      const disk = after([[0.1, 1]])
      disk.clock.now += millis
      return takes(disk, megabytes)
    }
    expect([afterBreak(100, 40), afterBreak(2_000, 4), afterBreak(2_000, 40)]).toEqual([
      true,
      true,
      false
    ])
  })

  it("writes wait once a growing sync outlasts one that was tolerated", () => {
    const { clock, pace } = after([[2, 1], [3, 1_500]])
    pace.began(4.5 * MB)
    const mayGoOn = (millis: number) => (clock.now += millis, pace.mayLeaveUnsynced(9 * MB))
    expect([mayGoOn(1_600), mayGoOn(300)]).toEqual([true, false])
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
  expect(pace.planSync()).toBe(delayMillis)
})
