/**
 * Damages synced data on a simulated disk, but only in ways that the write-ahead log can
 * distinguish from a torn write (wire/LogFrame.ts). A node cannot detect other damage from its own
 * disk alone.
 */
import * as LogFrame from "../../wire/LogFrame.ts"
import * as MemoryDisk from "./MemoryDisk.ts"

/** Each file's durable length in bytes: its current length, and its length before the last sync. */
export interface Durable {
  readonly synced: ReadonlyMap<string, number>
  readonly before: ReadonlyMap<string, number>
}

/** Returns whether there was anything to damage. `pick` draws a number from 0 to `count - 1`. */
export type Damage = (
  medium: MemoryDisk.MemoryDisk,
  durable: Durable,
  pick: (count: number) => number
) => boolean

/** A file, and how many of its first bytes may be damaged: all except the last write to the log. */
interface DurableFile {
  readonly name: string
  readonly upTo: number
}

/** Flips one bit of a file, but not in the last write to the log. */
export const rot: Damage = (medium, durable, pick) => {
  const file = pickDurable(medium, durable, pick, 1)
  if (file === undefined) return false
  MemoryDisk.flipBit(medium, file.name, pick(8 * file.upTo))
  return true
}

/** Like `rot`, but only in the files that a running node checks. Returns the name of the file. */
export const rotInUse = (
  medium: MemoryDisk.MemoryDisk,
  durable: Durable,
  pick: (count: number) => number,
  isInUse: (name: string) => boolean
): string | undefined => {
  const isChecked = (name: string): boolean => /\.(log|snapshot)$/.test(name) && isInUse(name)
  const file = pickDurable(medium, durable, pick, 1, isChecked)
  if (file !== undefined) MemoryDisk.flipBit(medium, file.name, pick(8 * file.upTo))
  return file?.name
}

/** Flips one bit of the last write to the log. */
export const rotLast: Damage = (medium, { before, synced }, pick) => {
  const name = lastSegment(medium)
  if (name === undefined) return false
  const bytes = MemoryDisk.contents(medium, name)
  const from = (before.get(name) ?? 0) + LogFrame.HEADER_BYTES
  const upTo = Math.min(bytes.length, synced.get(name) ?? 0)
  // Choose only among bytes with at least two bits set: flipping the only bit of a sector would
  // leave all zeros, as if the sector had never been written.
  const candidates = [...bytes.keys()].slice(from, upTo)
    .filter((at) => (bytes[at]! & (bytes[at]! - 1)) !== 0)
  const at = candidates[pick(candidates.length)]
  if (at === undefined) return false
  MemoryDisk.flipBit(medium, name, 8 * at + pick(8))
  return true
}

/** Moves the content of one sector to the place of another, and leaves zeros in its old place. */
export const misdirect: Damage = (medium, durable, pick) => {
  const file = pickDurable(medium, durable, pick, 2 * MemoryDisk.SECTOR_BYTES)
  if (file === undefined) return false
  const sectors = Math.floor(file.upTo / MemoryDisk.SECTOR_BYTES)
  const from = pick(sectors)
  const to = (from + 1 + pick(sectors - 1)) % sectors
  const source = from * MemoryDisk.SECTOR_BYTES
  const target = to * MemoryDisk.SECTOR_BYTES
  MemoryDisk.alter(medium, file.name, (bytes) => {
    const sector = bytes.slice(source, source + MemoryDisk.SECTOR_BYTES)
    bytes.fill(0, source, source + MemoryDisk.SECTOR_BYTES)
    bytes.set(sector, target)
    return bytes
  })
  return true
}

const lastSegment = (medium: MemoryDisk.MemoryDisk): string | undefined =>
  MemoryDisk.fileNames(medium).filter((name) => name.endsWith(".log")).sort().at(-1)

const pickDurable = (
  medium: MemoryDisk.MemoryDisk,
  { before }: Durable,
  pick: (count: number) => number,
  leastBytes: number,
  isWanted: (name: string) => boolean = () => true
): DurableFile | undefined => {
  const last = lastSegment(medium)
  const files = [...MemoryDisk.fileNames(medium)].sort().map((name): DurableFile => {
    const whole = MemoryDisk.sizeBytes(medium, name)
    return { name, upTo: name === last ? Math.min(whole, before.get(name) ?? 0) : whole }
  }).filter(({ name, upTo }) => upTo >= leastBytes && isWanted(name))
  return files[pick(files.length)]
}
