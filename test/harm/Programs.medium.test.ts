/** The programs of `npm run harm` notice harm, and its faults have the size that their names say. */
import type { ChildProcess } from "node:child_process"
import { fork } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, expect, it } from "vitest"

/** What each defect replaces in a client of `connect`. The seed of a run selects one. */
const DEFECTS = {
  "none": "{}",
  "drops writes": "{ increment: async () => 1 }",
  "repeats writes": "{ increment: (key) => cache.increment(key).then(() => cache.increment(key)) }",
  "reads old values": `{ get: async () => "1" }`,
  "fails": `{ ttl: () => Promise.reject(new Error("no")) }`,
  "hangs": "{ ttl: () => new Promise(() => {}) }",
  "drops messages": `{ messages: { channel: (name) =>
    ({ ...cache.messages.channel(name), publish: async () => {} }) } }`,
  "ignores invalidations": `{ cached: (options) =>
    ({ ...cache.cached(options), invalidate: async () => {} }) }`,
  "clears all pages": `{ cached: (options) => ({ ...cache.cached(options), invalidate: (id) =>
    cache.cached(options).invalidate(id).then(() => cache.delete("page:home")) }) }`,
  "grants a lock twice":
    `{ lease: { ...cache.lease, acquireIfFree: async () => ({ release() {} }) } }`,
  "misses messages": `{ command: (words) =>
    words[0] === "LPOP" && Math.random() < 0.5 ? Promise.resolve(null) : cache.command(words) }`,
  "drops replies": `{ command: (words) => cache.command(words).then((reply) =>
    words[0] === "XREADGROUP" ? null : reply) }`,
  "adds twice": `{ command: (words) => cache.command(words).then((reply) =>
    words[0] === "RPUSH" ? cache.command(words) : reply) }`,
  "ignores NX": `{ command: (words) =>
    words[0] === "SET" ? Promise.resolve(null) : cache.command(words) }`,
  "misses a release": `{ command: (words) => cache.command(words).then((reply) =>
    words[0] === "SET" && reply?.startsWith("other") ? exports.firstHolder ??= reply : reply) }`
}

const tree = mkdtempSync(join(tmpdir(), "raftcache-defects-"))
let child: ChildProcess

beforeAll(() => {
  const bundle = join(tree, "dist/bundle")
  const real = (name: string) =>
    `const real = require(${JSON.stringify(join(import.meta.dirname, "../../dist/bundle", name))})`
  mkdirSync(bundle, { recursive: true })
  writeFileSync(
    join(bundle, "promise-testing.cjs"),
    `${real("promise-testing.cjs")}
    exports.simulate = (options, test) => real.simulate(exports.options = options, test)`
  )
  writeFileSync(
    join(bundle, "promise.cjs"),
    `${real("promise.cjs")}
    exports.open = real.open
    exports.connect = async (at) => {
      const cache = await real.connect(at)
      const { seed } = require("./promise-testing.cjs").options
      return { ...cache, ...[${Object.values(DEFECTS)}][seed - 1] }
    }`
  )
  child = fork(join(import.meta.dirname, "Run.mjs"), [tree], { execArgv: [] })
})

afterAll(() => {
  child.kill()
  rmSync(tree, { recursive: true })
})

const run = async (fault: string, program: string, defect: keyof typeof DEFECTS = "none") => {
  child.send({ fault, program, seed: Object.keys(DEFECTS).indexOf(defect) + 1 })
  const [{ error, figures }] = await once(child, "message")
  expect(error).toBeUndefined()
  return figures as Record<string, number>
}

const HARMS = ["wrong values", "lost writes", "lost messages", "repeated effects", "failed calls"]

it.each(
  [
    ["counter", "none", []],
    ["counter", "drops writes", ["lost writes"]],
    ["counter", "repeats writes", ["repeated effects"]],
    ["reader", "reads old values", ["wrong values"]],
    ["reader", "fails", ["failed calls"]],
    ["reader", "hangs", ["failed calls"]],
    ["subscriber", "drops messages", ["lost messages"]],
    ["cached", "none", []],
    ["cached", "ignores invalidations", ["wrong values"]],
    ["cached, nested page", "none", []],
    ["cached, nested page", "ignores invalidations", ["wrong values"]],
    ["lock", "grants a lock twice", ["wrong values"]],
    ["script poller", "none", []],
    ["list poller", "misses messages", ["wrong values"]],
    ["stream poller", "drops replies", ["lost messages"]],
    ["list poller", "adds twice", ["repeated effects"]],
    ["lock waiter", "none", []],
    ["lock waiter", "ignores NX", ["wrong values"]],
    ["lock waiter", "misses a release", ["wrong values"]]
  ] as const
)("the %s, with the defect \"%s\", reports %j", async (program, defect, harms) => {
  const figures = await run("follower: frozen 0.2 s", `connect: ${program}`, defect)
  expect(HARMS.filter((harm) => figures[harm]! > 0)).toEqual(harms)
})

it("the nested page counts the loads that the changes of other rows cause", async () => {
  const page = (defect: keyof typeof DEFECTS) =>
    run("follower: frozen 0.2 s", "connect: cached, nested page", defect)
  expect((await page("none"))["loads"]).toBe(1)
  const figures = await page("clears all pages")
  expect(figures["loads"]).toBeGreaterThan(10)
  expect(figures["wrong values"]).toBe(0)
})

it.each([
  ["all: disk pauses 2 s", 1.8, 2.1],
  ["all: fsyncs of 20 ms", 0.02, 0.07],
  ["follower: round trip of 120 ms", 0.12, 0.13]
])(
  "with %s, the slowest write takes from %d to %d simulated seconds",
  async (fault, least, most) => {
    const seconds = (await run(fault, "ioredis: counter"))["slowest call s"]
    expect(seconds).toBeGreaterThanOrEqual(least)
    expect(seconds).toBeLessThanOrEqual(most)
  }
)
