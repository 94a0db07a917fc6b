import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { CODES_LIMIT, CommandStats } from "../../../src/redis/metrics/CommandStats.ts"
import * as FakeServer from "../FakeServer.ts"

/** Sends the requests, and returns the lines of the sections of INFO. */
const infoAfter = (requests: ReadonlyArray<string>, ...sections: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { ask, converse } = yield* FakeServer.serve()
    yield* converse(...requests.map((request) => `${request}\r\n`))
    const text = String(yield* ask("INFO", ...sections))
    return text.split("\r\n").filter((line) => line.includes(":"))
  })

const withoutTimes = (lines: ReadonlyArray<string>) =>
  lines.map((line) => line.replace(/usec=\d+,usec_per_call=\d+\.\d\d,/, ""))

describe("INFO", () => {
  it.live("counts requests by command and errors by code, and no name of a client", () =>
    Effect.gen(function*() {
      const requests = "SET a x;get a;GET;INCR a;HGET a f;CLIENT ID;CLIENT nope;nope".split(";")
      expect(withoutTimes(yield* infoAfter(requests, "commandstats", "errorstats"))).toEqual([
        "cmdstat_set:calls=1,rejected_calls=0,failed_calls=0",
        "cmdstat_get:calls=1,rejected_calls=1,failed_calls=0",
        "cmdstat_incr:calls=1,rejected_calls=0,failed_calls=1",
        "cmdstat_hget:calls=1,rejected_calls=0,failed_calls=1",
        "cmdstat_client|id:calls=1,rejected_calls=0,failed_calls=0",
        "errorstat_ERR:count=4",
        "errorstat_WRONGTYPE:count=1"
      ])
    }))

  it.live("has percentiles for each command that has run", () =>
    Effect.gen(function*() {
      expect(yield* infoAfter(["SET a x", "GET"], "latencystats")).toEqual([
        expect.stringMatching(/^latency_percentiles_usec_set:p50=[\d.]+,p99=[\d.]+,p99\.9=[\d.]+$/)
      ])
    }))

  it.live("forgets them at CONFIG RESETSTAT", () =>
    Effect.gen(function*() {
      const requests = ["SET a x", "GET", "CONFIG RESETSTAT"]
      expect(withoutTimes(yield* infoAfter(requests, "commandstats", "errorstats")))
        .toEqual(["cmdstat_config|resetstat:calls=1,rejected_calls=0,failed_calls=0"])
    }))

  it.live("remembers the peak of the memory, however short it was", () =>
    Effect.gen(function*() {
      const lines = yield* infoAfter(["SETRANGE a 99999 x", "DEL a"], "memory")
      const fields = Object.fromEntries(lines.map((line) => line.split(":")))
      expect(Number(fields.used_memory)).toBe(0)
      expect(Number(fields.used_memory_peak)).toBeGreaterThan(100_000)
      expect(Number(fields.total_system_memory)).toBeGreaterThan(Number(fields.used_memory_rss))
    }))
})

describe("the statistics of commands", () => {
  it("keep a bounded number of error codes, and only words that look like codes", () => {
    const stats = new CommandStats()
    for (const text of ["key=\"a b\" failed", "", "A".repeat(100)]) stats.countError(text)
    expect([...stats.errors]).toEqual([["OTHER", 3]])
    for (let at = 0; at < 1_000; at++) {
      stats.countError(`${String(at).replace(/\d/g, (digit) => "ABCDEFGHIJ"[Number(digit)]!)} text`)
    }
    expect(stats.errors.size).toBe(CODES_LIMIT)
    expect(stats.errors.values().reduce((sum, count) => sum + count)).toBe(1_003)
  })

  it("allocate nothing for a request, even where V8 does not inline the call", () => {
    const words = ["--no-turbo-inlining", join(import.meta.dirname, "../../bench/metrics.mjs")]
    expect(execFileSync(process.execPath, words, { encoding: "utf8" })).toMatch(/ -?0\.0 bytes\n$/)
  })
})
