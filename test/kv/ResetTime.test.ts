import { describe, expect, it } from "vitest"
import * as Command from "../../src/contract/Command.ts"
import * as Levels from "../../src/contract/Levels.ts"
import { NOT_UNDERSTOOD } from "../../src/contract/replies/ErrorTexts.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { REMOVALS_LIMIT } from "../../src/kv/store/Expiry.ts"
import { reportedMillis } from "../../src/kv/store/LastReset.ts"
import { ScriptReplica } from "./scripts/ScriptReplica.ts"

const [NOW, DAY] = [1_000_000, 86_400_000]

/** Sends `before` at the right time and `meanwhile` a day ahead, and then sets the time back. */
const afterJump = (before: ReadonlyArray<string>, meanwhile: ReadonlyArray<string> = []) => {
  const replica = new ScriptReplica()
  replica.apply({ _tag: "Time", millis: NOW })
  for (const request of before) replica.send(...request.split(" "))
  replica.apply({ _tag: "Time", millis: NOW + DAY })
  for (const request of meanwhile) replica.send(...request.split(" "))
  expect(replica.apply({ _tag: "ResetTime", millis: NOW })).toBe(DAY)
  const reloaded = replica.reloaded()
  return (request: string) => reloaded.send(...request.split(" "))
}

describe("setting the log's time back", () => {
  it("brings back no key and no field that has expired", () => {
    const ids = Array.from({ length: 3 * REMOVALS_LIMIT }, (_, at) => at)
    const send = afterJump([
      "HSET h lasting 1",
      ...ids.flatMap((id) => [`SET ${id} 1 EX 60`, `HSETEX h EX 60 FIELDS 1 ${id} 1`])
    ])
    expect([send("DBSIZE"), send("HKEYS h")]).toEqual([1, ["lasting"]])
  })

  it("leaves the deadlines late that were set meanwhile", () => {
    expect(afterJump([], ["SET a 1 PX 5"])("PTTL a")).toBe(DAY + 5)
  })

  it("keeps the ids of a stream growing, and no idle time is negative", () => {
    const send = afterJump(
      [],
      ["XADD s * f 1", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >"]
    )
    const first = `${NOW + DAY}-0`
    expect(send("XADD s * f 2")).toBe(`${NOW + DAY}-1`)
    expect(send("XPENDING s g - + 9")).toEqual([[first, "c", 0, 1]])
    expect(send(`XCLAIM s g d 0 ${first} JUSTID`)).toEqual([first])
  })

  it.each(["WINDOW", "BUCKET"])("starts only a %s of the future anew", (algorithm) => {
    const [weekly, short] = [
      `RATELIMIT a ${algorithm} 1 ${7 * DAY} 1`,
      `RATELIMIT b ${algorithm} 1 500 1`
    ]
    const send = afterJump([weekly], [short])
    expect([weekly, short, short].map(send)).toEqual([
      ["-1", `${7 * DAY}`],
      ["0", "500"],
      ["-1", "500"]
    ])
  })

  it("gets the writes behind it their own time, also before the leader has applied it", () => {
    const replica = new ScriptReplica()
    replica.apply({ _tag: "Time", millis: DAY })
    expect(Machine.proposeTime(replica.store, 2)).toEqual(
      Command.encode({ _tag: "Time", millis: 2 })
    )
  })

  it("is reported for an hour with its size, which a smaller reset does not hide", () => {
    const replica = new ScriptReplica()
    const reset = (millis: number, byMillis: number) => {
      replica.apply({ _tag: "Time", millis: millis + byMillis })
      replica.apply({ _tag: "ResetTime", millis })
    }
    const reported = (millis: number) => reportedMillis(replica.store.lastReset, millis)
    const HOUR = 3_600_000
    expect(reported(NOW)).toBe(0)
    reset(NOW, DAY)
    expect([reported(NOW + HOUR - 1), reported(NOW + HOUR)]).toEqual([DAY, 0])
    reset(NOW + 1, 5)
    expect(reported(NOW + 1)).toBe(DAY)
    reset(NOW + 2 * HOUR, 5)
    expect(reported(NOW + 2 * HOUR)).toBe(5)
  })

  it("never advances the time, and does nothing below its level", () => {
    const replica = new ScriptReplica()
    replica.apply({ _tag: "Time", millis: NOW })
    expect(replica.apply({ _tag: "ResetTime", millis: NOW + 1 })).toBe(0)
    replica.featureLevel = Levels.CHECKS - 1
    expect(replica.apply({ _tag: "ResetTime", millis: 1 })).toBe(NOT_UNDERSTOOD)
    expect(replica.store.timeMillis).toBe(NOW)
  })
})
