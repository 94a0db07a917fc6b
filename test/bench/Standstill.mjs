/**
 * Measures the longest time for which a node's event loop was blocked before the node was told to
 * stop. This includes garbage collections, but not the time of waiting for a processor, which the
 * other processes use as well. A second maximum also leaves out steal time, in which the host of a
 * virtual machine gave a processor to another machine. `faults` counts the major page faults during
 * the longest block: the node waits for the disk if the system has evicted a page of its code.
 *
 * Loaded into the node with `node --import`. Linux only. Reports to the error output, which should
 * be a pipe: writing a file can wait for the disk, and would itself block the event loop.
 */
import { readdirSync, readFileSync, writeSync } from "node:fs"

const LOOK_MILLIS = 5

/** Ignores the time in which the program is loaded. */
const START_MILLIS = 3_000

/** Total time for which a thread has waited for a processor. */
const waitedMillis = (thread) => {
  try {
    return Number(readFileSync(`/proc/self/task/${thread}/schedstat`, "utf8").split(" ")[1]) / 1e6
  } catch {
    return 0 // the thread has ended
  }
}

const waits = () =>
  new Map(readdirSync("/proc/self/task").map((thread) => [thread, waitedMillis(thread)]))

/** `/proc/stat` counts in hundredths of a second. */
const STAT_UNIT_MILLIS = 10
const STEAL_COLUMN = 8

/** Total steal time of each processor. */
const steals = () =>
  readFileSync("/proc/stat", "utf8").match(/^cpu\d.*/gm)
    .map((line) => STAT_UNIT_MILLIS * Number(line.split(" ")[STEAL_COLUMN]))

let last = performance.now()
let lastWaits = waits()
let lastSteals = steals()
let lastFaults = process.resourceUsage().majorPageFault
let longest = { millis: 0, ownMillis: 0, faults: 0 }
const looking = setInterval(() => {
  const now = performance.now()
  const current = waits()
  const waited = ([thread, millis]) => millis - (lastWaits.get(thread) ?? 0)
  const main = String(process.pid)
  // During a collection this thread waits for helper threads, which wait for a processor, too.
  const helpers = [...current].filter(([thread]) => thread !== main).map(waited)
  const blockedMillis = now - last - waited([main, current.get(main)]) - Math.max(0, ...helpers)
  const stolen = steals()
  const ownMillis = blockedMillis - Math.max(...stolen.map((millis, at) => millis - lastSteals[at]))
  const faults = process.resourceUsage().majorPageFault
  if (now > START_MILLIS && (blockedMillis > longest.millis || ownMillis > longest.ownMillis)) {
    longest = {
      millis: Math.max(longest.millis, blockedMillis),
      ownMillis: Math.max(longest.ownMillis, ownMillis),
      faults: blockedMillis > longest.millis ? faults - lastFaults : longest.faults
    }
    writeSync(2, `standstill ${JSON.stringify(longest)}\n`)
  }
  lastFaults = faults
  lastSteals = stolen
  last = now
  lastWaits = current
}, LOOK_MILLIS).unref()

process.once("SIGTERM", () => clearInterval(looking))
