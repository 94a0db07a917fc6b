/** The free space and inodes on the disk of the data folder. */
import type { StatsFs } from "node:fs"
import { LateSync, ofFolders } from "../LateSync.ts"
import type { Row } from "./Metric.ts"
import { gauge } from "./Metric.ts"

interface Source {
  readonly folder?: string | undefined
}

/** Undefined if the system does not tell: that must not fail a request for the other metrics. */
const ofDisk = (read: (disk: StatsFs) => number | undefined) => ({ folder }: Source) => {
  if (folder === undefined) return undefined
  const space = (ofFolders.get(folder) ?? new LateSync(folder)).space()
  return space && read(space)
}

/** Blocks are counted in units of `frsize`, which Bun and Deno may not report. */
const diskBytes = (blocks: "bavail" | "blocks") =>
  ofDisk((disk: StatsFs & { frsize?: number }) => disk[blocks] * (disk.frsize || disk.bsize))

/** A file system without a fixed number of inodes, such as Btrfs, reports 0 of 0. */
const diskInodes = (count: "ffree" | "files") =>
  ofDisk((disk) => disk.files > 0 ? disk[count] : undefined)

export const rows: ReadonlyArray<Row<Source>> = [
  gauge(
    "disk_free_bytes",
    "disk_free_bytes",
    "Free space on the disk of the data folder.",
    diskBytes("bavail")
  ),
  gauge(
    "disk_size_bytes",
    "disk_size_bytes",
    "Size of the disk of the data folder.",
    diskBytes("blocks")
  ),
  gauge(
    "disk_free_inodes",
    "disk_free_inodes",
    "Free inodes on the disk of the data folder. Absent if its file system reports no inodes.",
    diskInodes("ffree")
  ),
  gauge(
    "disk_inodes",
    "disk_inodes",
    "All inodes on the disk of the data folder. Absent if its file system reports none.",
    diskInodes("files")
  )
]
