/** The text for Prometheus, and the alert rules in deploy/alerts.yml that read it. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { spawnSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { Histogram } from "../../../src/base/Histogram.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Metric from "../../../src/live/metrics/Metric.ts"
import * as NodeMetrics from "../../../src/live/metrics/NodeMetrics.ts"
import * as Prometheus from "../../../src/live/metrics/Prometheus.ts"
import * as RedisClient from "../../../src/live/RedisClient.ts"
import * as ServerMetrics from "../../../src/redis/metrics/ServerMetrics.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import { isInstalled } from "../../Installed.ts"
import { samplesOf } from "./Samples.ts"

const ROOT = join(import.meta.dirname, "../../..")
const RULES = join(ROOT, "deploy/alerts.yml")

const promtool = (words: ReadonlyArray<string>, input = "") => {
  const { status, stderr, stdout } = spawnSync("promtool", words, { input, encoding: "utf8" })
  return { status, output: `${stdout}${stderr}` }
}

const hasPromtool = isInstalled("promtool")

const render = (...rows: ReadonlyArray<Metric.Row<undefined>>): string =>
  Prometheus.render([Metric.bind({ Raft: rows }, undefined)])

const rows: ReadonlyArray<Metric.Row<never>> = [NodeMetrics.table, ServerMetrics.table]
  .flatMap((table) => Object.values<ReadonlyArray<Metric.Row<never>>>(table).flat())

const metrics = rows.flatMap((row) => row.type === "group" ? row.metrics : [row])
  .map(({ metric }) => metric).filter((metric) => metric !== "")

const serve = Effect.map(
  Layer.build(RedisServer.layer({ host: "127.0.0.1", port: 0 })),
  (services) => (...words: ReadonlyArray<string>) =>
    Effect.flatMap(RedisServer.RedisServer, (where) => RedisClient.ask(where, words)).pipe(
      Effect.provide(services),
      Effect.ignore
    )
)

describe("the text for Prometheus", () => {
  it("escapes labels, and leaves out metrics that have no value or are only for INFO", () => {
    const things = () => [["a\"b\\c\nd", 1], ["e", undefined]] as const
    expect(render(
      Metric.gauge("absent", "absent", "Absent.", () => undefined),
      Metric.text("word", "A word.", () => "word"),
      Metric.group<undefined, number | undefined>("thing_", "name", things, [
        Metric.counter("count", "things_total", "Things.", (count) => count)
      ])
    )).toBe(
      "# HELP raftcache_things_total Things.\n# TYPE raftcache_things_total counter\n" +
        "raftcache_things_total{name=\"a\\\"b\\\\c\\nd\"} 1\n"
    )
  })

  it("has cumulative buckets, in seconds", () => {
    const durations = new Histogram()
    for (const micros of [10, 100, 19_999_890]) durations.add(micros)
    expect(samplesOf(render(Metric.histogram("", "d_seconds", "D.", () => durations))))
      .toMatchObject({
        "d_seconds_bucket{le=\"0.000064\"}": 1,
        "d_seconds_bucket{le=\"0.000128\"}": 2,
        "d_seconds_bucket{le=\"8.388608\"}": 2,
        "d_seconds_bucket{le=\"+Inf\"}": 3,
        "d_seconds_sum": 20,
        "d_seconds_count": 3
      })
  })

  it("has no name twice, and neither has INFO", () => {
    const fields = rows.map((row) => row.type === "group" ? row.prefix : row.field)
    for (const names of [metrics, fields.filter((field) => field !== "")]) {
      expect(names).toEqual([...new Set(names)])
    }
  })

  it.live("has the metrics of one Redis server, for as long as that runs", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("a", "1")
      yield* Effect.scoped(Effect.gen(function*() {
        const ask = yield* serve
        yield* serve
        yield* ask("GET", "a")
        const text = yield* RaftCache.metrics
        expect(samplesOf(text)["commands_total{command=\"get\"}"]).toBe(1)
        expect(text.match(/^raftcache_connected_clients /gm)).toHaveLength(1)
      }))
      const alone = samplesOf(yield* cache.metrics!)
      expect(alone).toMatchObject({ keys: 1, has_leader: 1, commit_duration_seconds_count: 1 })
      expect(alone).not.toHaveProperty("connected_clients")
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.live("counts the keys that the policy may evict", () =>
    Effect.gen(function*() {
      const ask = yield* serve
      const after = (line: string) =>
        Effect.zipWith(
          ask(...line.split(" ")),
          RaftCache.metrics,
          (_, text) => samplesOf(text)["keys_evictable"]
        )
      expect(yield* after("SET a x EX 1000")).toBe(0)
      expect(yield* after("CONFIG SET maxmemory-policy volatile-lru")).toBe(1)
      expect(yield* after("PERSIST a")).toBe(0)
      expect(yield* after("CONFIG SET maxmemory-policy allkeys-lru")).toBe(1)
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.live.skipIf(!hasPromtool)("is accepted by promtool", () =>
    Effect.gen(function*() {
      const ask = yield* serve
      for (const line of ["SET a x", "INCR a", "GET", "CLIENT ID"]) yield* ask(...line.split(" "))
      const text = yield* RaftCache.metrics
      expect(metrics.filter((metric) => !text.includes(`# TYPE raftcache_${metric} `)))
        .toEqual([
          "disk_free_bytes",
          "disk_size_bytes",
          "disk_free_inodes",
          "disk_inodes",
          "slow_member_taken_bytes_per_second",
          "slow_member_written_bytes_per_second",
          "tls_certificate_expiry_timestamp_seconds"
        ])
      expect(promtool(["check", "metrics"], text)).toEqual({ status: 0, output: "" })
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})

describe("the alert rules", () => {
  const rules = readFileSync(RULES, "utf8").split("- alert: ").slice(1)

  it("use only metrics that exist", () => {
    const used = rules.join("").match(/(?<=raftcache_)\w+/g)!
    expect(metrics).toEqual(expect.arrayContaining(used.map((name) => name.replace("_bucket", ""))))
  })

  it("each link to a section of the documentation", () => {
    expect(rules).not.toHaveLength(0)
    for (const rule of rules) {
      const [, page, anchor] = /runbook: (\S+)#(\S+)/.exec(rule)!
      expect(readFileSync(join(ROOT, page!), "utf8").toLowerCase())
        .toMatch(new RegExp(`# ${anchor!.replaceAll("-", " ")}\n|<a id="${anchor}">`))
    }
  })

  it.skipIf(!hasPromtool)("fire for a sick node and not for a healthy one, says promtool", () => {
    const { output, status } = promtool(["test", "rules", join(import.meta.dirname, "alerts.yml")])
    expect({ output, status }).toEqual({ output: expect.stringContaining("SUCCESS"), status: 0 })
  })
})
