/**
 * Starts the bare skeleton of a cluster (SkeletonNode.mjs), which shows what is possible here.
 */
import { mkdtempSync } from "node:fs"
import { join } from "node:path"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Requests from "./Requests.mjs"
import { median } from "./Table.mjs"

const PROGRAM = join(import.meta.dirname, "SkeletonNode.mjs")

const startVariant = async (folder, variant) => {
  const [port, ...followers] = await Processes.freePorts(3)
  const start = (name, ...words) => {
    const given = [mkdtempSync(join(folder, name)), ...words, ...Processes.flags(variant)]
    return Processes.start(process.execPath, [PROGRAM, ...given.map(String)])
  }
  const processes = followers.map((port, at) => start(`s${at + 2}`, port))
  for (const port of followers) await Processes.untilListening(port)
  processes.push(start("s1", port, followers.join(",")))
  await Processes.eventually(() => Raftcache.sendTo(port, "*1\r\n$4\r\nPING"))
  return { port, stop: () => Promise.all(processes.map((each) => each.signal("SIGTERM"))) }
}

const TRIAL = { requests: 10_000, rounds: 3 }

/**
 * Starts all variants with one of these ways to sync, and returns the one that is fastest with 64
 * clients. `share` is the share of the usual number of requests.
 */
export const startCluster = async (folder, { share, syncs = ["fdatasync", "dsync"] }) => {
  const all = []
  for (const sync of syncs) {
    for (const batches of [1, Infinity]) all.push(await startVariant(folder, { batches, sync }))
  }
  const trial = { ...TRIAL, requests: share * TRIAL.requests }
  const runs = await Requests.measureSets(all.map(({ port }) => port), trial)
  const rates = runs.map((each) => median(each.map(({ rate }) => rate)))
  const fastest = all[rates.indexOf(Math.max(...rates))]
  for (const each of all) if (each !== fastest) await each.stop()
  return fastest
}
