/**
 * How much memory this process can use: that of the machine, or the lowest limit of its control
 * group and the parents of that (Documentation/admin-guide/cgroup-v2.rst of Linux).
 */
import { readFileSync } from "node:fs"
import * as Measurements from "../Measurements.ts"

export interface MachineMemory {
  readonly bytes: number
  /** Where the size comes from, for the log. */
  readonly source: string
}

export const OPTION = "--machine-memory (option machineMemoryBytes)"

const ROOT = "/sys/fs/cgroup"

/** Returns "" for a file that cannot be read, as on other systems than Linux. */
export type ReadFile = (path: string) => string

const readFile: ReadFile = (path) => {
  try {
    return readFileSync(path, "utf8")
  } catch {
    return ""
  }
}

/** A container may see its own group at the mount point, so not all of these need exist. */
const withParents = (mount: string, group: string): ReadonlyArray<string> => {
  const names = group.split("/").filter((name) => name !== "")
  return [mount, ...names.map((_, at) => [mount, ...names.slice(0, at + 1)].join("/"))]
}

const limitsOf = (read: ReadFile): ReadonlyArray<MachineMemory> => {
  const groups = read("/proc/self/cgroup")
  const ofVersion1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(groups)?.[1]
  const folders = ofVersion1 === undefined
    ? withParents(ROOT, /^0::(.*)$/m.exec(groups)?.[1] ?? "")
    : withParents(`${ROOT}/memory`, ofVersion1)
  const inFiles = (name: string, pattern = /^(\d+)/): ReadonlyArray<MachineMemory> =>
    folders.map((folder) => `${folder}/${name}`)
      .map((source) => ({ bytes: Number(pattern.exec(read(source))?.[1]), source }))
  const limits = ofVersion1 === undefined
    ? [...inFiles("memory.max"), ...inFiles("memory.high")]
    : [...inFiles("memory.limit_in_bytes"), ...inFiles("memory.stat", /_memory_limit (\d+)/)]
  // The runtime may know of limits elsewhere, but it takes a reservation for a limit, too.
  const bytes = Measurements.constrainedBytes()
  const isReservation = ofVersion1 !== undefined &&
    inFiles("memory.soft_limit_in_bytes").some((soft) => soft.bytes === bytes)
  return isReservation ? limits : [...limits, { bytes, source: "the limit of the container" }]
}

/** `givenBytes`, the value of `OPTION`, overrules what is detected, unless it is 0. */
export const of = (givenBytes = 0, read: ReadFile = readFile): MachineMemory =>
  givenBytes > 0 ? { bytes: givenBytes, source: OPTION } : limitsOf(read).reduce(
    (least, limit) => limit.bytes > 0 && limit.bytes < least.bytes ? limit : least,
    { bytes: Measurements.systemBytes(), source: "the machine" }
  )
