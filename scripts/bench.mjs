/**
 * Builds, and runs one benchmark of test/bench with the remaining arguments. Without a name, it
 * runs the comparison with etcd.
 *
 *   npm run bench -- [NAME] [flag...]
 */
import { spawnSync } from "node:child_process"
import { join } from "node:path"

const FILES = new Map([
  ["caching", "../libraries/caching.mjs"],
  ["calls", "calls.mjs"],
  ["clients", "../libraries/recipes/bench.mjs"],
  ["commands", "commands.mjs"],
  ["connect", "connect.mjs"],
  ["connections", "connections.mjs"],
  ["counts", "counts.mjs"],
  ["cpu", "cpu.mjs"],
  ["encryption", "encryption.mjs"],
  ["envoy", "envoy.mjs"],
  ["eviction", "eviction.mjs"],
  ["failover", "kills.mjs"],
  ["full-cache", "full-cache.mjs"],
  ["handover", "handover.mjs"],
  ["items", "items.mjs"],
  ["jobs", "../libraries/jobs.mjs"],
  ["large-store", "large-store.mjs"],
  ["loads", "loads.mjs"],
  ["maintenance", "maintenance.mjs"],
  ["metrics", "metrics.mjs"],
  ["next", "../libraries/next.mjs"],
  ["overload", "overload.mjs"],
  ["reads", "reads.mjs"],
  ["restart", "restart.mjs"],
  ["scripts", "scripts.mjs"],
  ["sim", "sim.mjs"],
  ["size", "size.mjs"],
  ["snapshot", "snapshot.mjs"],
  ["threads", "threads.mjs"],
  ["values", "values.mjs"]
])

const isNamed = process.argv.length > 2 && !process.argv[2].startsWith("-")
const [name] = isNamed ? process.argv.splice(2, 1) : []
const file = isNamed ? FILES.get(name) : "bench.mjs"
if (file === undefined) {
  console.error(`There is no benchmark ${name}: choose from ${[...FILES.keys()].join(", ")}`)
  process.exit(1)
}

// In a process of its own, because some benchmarks measure the memory and the pauses of this one.
const build = join(import.meta.dirname, "build.mjs")
if (spawnSync(process.execPath, [build], { stdio: "inherit" }).status !== 0) process.exit(1)
await import(`../test/bench/${file}`)
