/**
 * A disk in memory, controlled by a test. Several `Disk` layers can use it one after another, as
 * several processes can use a real disk. It distinguishes written from synced data, because a crash
 * discards what was not synced. Nothing in it is random: the test decides which operations fail and
 * what survives a crash.
 */
import { Effect, type Layer } from "effect"
import type { Disk } from "../../service/Disk.ts"
import { DiskError } from "../../service/Disk.ts"
import * as DiskLayer from "./DiskLayer.ts"
import type { File } from "./MemoryFile.ts"
import * as Files from "./MemoryFile.ts"

type Operation = DiskError["operation"]
type Reason = DiskError["reason"]

export interface MemoryDisk {
  names: Map<string, File>
  syncedNames: Map<string, File>
  /** The changes that turn `syncedNames` into `names`. */
  pendingNames: Array<NameChange>
  powerCuts: number
  /**
   * Called before every operation. If it returns a reason, the operation fails with it and has no
   * effect.
   */
  fault: (operation: Operation, file: string) => Reason | undefined
}

type NameChange =
  | { readonly _tag: "Create"; readonly name: string; readonly file: File }
  | { readonly _tag: "Rename"; readonly from: string; readonly to: string }
  | { readonly _tag: "Remove"; readonly name: string }

export const make = (): MemoryDisk => ({
  names: new Map(),
  syncedNames: new Map(),
  pendingNames: [],
  powerCuts: 0,
  fault: () => undefined
})

/** The unit that a disk writes completely or not at all. */
export const SECTOR_BYTES = 512

/** Which of the unsynced changes survive a crash. */
export interface Survival {
  /**
   * How many of the `count` unsynced steps in a file survive, from the oldest on. A step is an
   * appended byte or a truncation. Default 0.
   */
  readonly steps?: (file: string, count: number) => number
  /**
   * Whether this sector of the file was written before the crash. If not, the unsynced bytes of the
   * sector read as zeros, even those that `steps` keeps. Default true.
   */
  readonly sector?: (file: string, sector: number) => boolean
  /**
   * How many of the `count` unsynced changes of names survive, from the oldest on. A change
   * creates, renames or removes a file. Default 0.
   */
  readonly names?: (count: number) => number
}

/** The effect of a power cut on unsynced data. */
export interface Loss {
  readonly lostBytes: number
  readonly survivedBytes: number
}

/** Simulates a power cut. */
export const crash = (self: MemoryDisk, survival: Survival = {}): Loss => {
  const survivingNames = survival.names?.(self.pendingNames.length) ?? 0
  const names = new Map(self.syncedNames)
  const loss = { lostBytes: 0, survivedBytes: 0 }
  for (const change of self.pendingNames.slice(0, survivingNames)) applyName(names, change)
  for (const [name, file] of names) {
    const written = file.content.length
    const syncedBytes = file.synced.length
    const survivingSteps = survival.steps?.(name, Files.countSteps(file)) ?? 0
    const bytes = Files.bytesOf(Files.firstSteps(file, survivingSteps))
    if (survival.sector !== undefined) {
      const isWritten = survival.sector
      loss.lostBytes += loseSectors(bytes, syncedBytes, (sector) => isWritten(name, sector))
    }
    for (const [from, to] of file.failedRanges) bytes.fill(0, from, to)
    loss.lostBytes += Math.max(0, written - bytes.length)
    loss.survivedBytes += Math.max(0, bytes.length - syncedBytes)
    Files.replace(file, bytes)
  }
  self.names = names
  self.powerCuts += 1
  syncNames(self)
  return loss
}

/**
 * Fills the sectors that did not reach the medium with zeros, from byte `from` on. Returns the
 * number of lost bytes.
 */
const loseSectors = (
  bytes: Uint8Array,
  from: number,
  isWritten: (sector: number) => boolean
): number => {
  let lost = 0
  for (let at = from; at < bytes.length;) {
    const sector = Math.floor(at / SECTOR_BYTES)
    const end = Math.min(bytes.length, (sector + 1) * SECTOR_BYTES)
    if (!isWritten(sector)) {
      bytes.fill(0, at, end)
      lost += end - at
    }
    at = end
  }
  return lost
}

/**
 * Returns an independent disk in the same state, unsynced changes included, but without its
 * `fault`.
 */
export const copy = (self: MemoryDisk): MemoryDisk => {
  const copies = new Map<File, File>()
  const copyFile = (file: File): File => {
    const known = copies.get(file)
    if (known !== undefined) return known
    const made: File = {
      content: Files.contentOf(Files.bytesOf(file.content)),
      synced: Files.contentOf(Files.bytesOf(file.synced)),
      pending: [...file.pending],
      done: file.done,
      failedRanges: file.failedRanges
    }
    copies.set(file, made)
    return made
  }
  const copyNames = (names: Map<string, File>) =>
    new Map([...names].map(([name, file]) => [name, copyFile(file)]))
  return {
    ...make(),
    powerCuts: self.powerCuts,
    names: copyNames(self.names),
    syncedNames: copyNames(self.syncedNames),
    pendingNames: self.pendingNames.map((change) =>
      change._tag === "Create" ? { ...change, file: copyFile(change.file) } : change
    )
  }
}

export const fileNames = (self: MemoryDisk): ReadonlyArray<string> => [...self.names.keys()]

/** The file as readers see it, including unsynced data. */
export const contents = (self: MemoryDisk, name: string): Uint8Array =>
  Files.bytesOf(get(self, name).content)

/**
 * Returns the file as it would be on the disk itself after all pending writes. This equals
 * `contents`, except that bytes whose sync has failed are zeros.
 */
export const mediumContents = (self: MemoryDisk, name: string): Uint8Array =>
  Files.mediumBytesOf(get(self, name))

export const fill = (self: MemoryDisk, name: string, from: number, target: Uint8Array): number =>
  Files.fill(get(self, name), from, target)

/**
 * Opens the file with this name. The returned file can still be read after the name was removed or
 * given to another file.
 */
export const open = (self: MemoryDisk, name: string): File | undefined => self.names.get(name)

/** Changes the durable content of a file without a write by the node, as damage to a disk does. */
export const alter = (
  self: MemoryDisk,
  name: string,
  change: (bytes: Uint8Array) => Uint8Array
): void => {
  const file = get(self, name)
  Files.replace(file, change(Files.bytesOf(file.content)))
}

export const cut = (self: MemoryDisk, name: string, sizeBytes: number): void =>
  alter(self, name, (bytes) => bytes.slice(0, sizeBytes))

/** Flips one bit of a file on the medium. `bit` counts from the lowest bit of the first byte. */
export const flipBit = (self: MemoryDisk, name: string, bit: number): void =>
  alter(self, name, (bytes) => {
    const at = Math.floor(bit / 8)
    bytes[at] = (bytes[at] ?? 0) ^ (1 << bit % 8)
    return bytes
  })

/** Makes the next operation of this kind fail, and only that one. */
export const failNext = (self: MemoryDisk, operation: Operation, reason: Reason): void => {
  self.fault = (attempted) => {
    if (attempted !== operation) return undefined
    self.fault = () => undefined
    return reason
  }
}

export const layer = (self: MemoryDisk): Layer.Layer<Disk> => {
  const attempt = <A>(
    operation: Operation,
    file: string,
    run: () => A
  ): Effect.Effect<A, DiskError> =>
    Effect.suspend(() => {
      const needsFile = operation !== "append" && file !== LOCATION
      const missing = needsFile && !self.names.has(file) ? "NotFound" : undefined
      const reason = self.fault(operation, file) ?? missing
      return reason === undefined
        ? Effect.sync(run)
        : Effect.fail(new DiskError({ operation, file, reason, cause: "in memory" }))
    })
  return DiskLayer.make({
    location: LOCATION,
    bootId: bootIdOf(self),
    list: attempt("list", LOCATION, () => fileNames(self)),
    read: (file) => attempt("read", file, () => contents(self, file)),
    readBack: (file) => attempt("read", file, () => mediumContents(self, file)),
    readPart: (name, from, target) => attempt("read", name, () => fill(self, name, from, target)),
    append: (name, bytes) => attempt("append", name, () => append(self, name, bytes)),
    sync: (name) => attempt("sync", name, () => beginSync(self, name)()),
    truncate: (name, size) => attempt("truncate", name, () => truncate(self, name, size)),
    rename: (from, to) => attempt("rename", from, () => rename(self, from, to)),
    remove: (name) => attempt("remove", name, () => remove(self, name)),
    syncDirectory: attempt("syncDirectory", LOCATION, () => syncNames(self))
  })
}

export const LOCATION = "(memory)"

export const bootIdOf = ({ powerCuts }: MemoryDisk): string => `boot ${powerCuts}`

/** Appends to a file, and creates it if it does not exist. */
export const append = (self: MemoryDisk, name: string, bytes: Uint8Array): void => {
  if (!self.names.has(name)) changeNames(self, { _tag: "Create", name, file: Files.make() })
  Files.change(get(self, name), { _tag: "Append", bytes: bytes.slice() })
}

export const truncate = (self: MemoryDisk, name: string, size: number): void =>
  Files.change(get(self, name), { _tag: "Truncate", size })

export const rename = (self: MemoryDisk, from: string, to: string): void =>
  changeNames(self, { _tag: "Rename", from, to })

export const remove = (self: MemoryDisk, name: string): void =>
  changeNames(self, { _tag: "Remove", name })

/**
 * Begins a sync, and returns a function that completes it. Only data that was written before
 * `beginSync` was called becomes durable.
 */
export const beginSync = (self: MemoryDisk, name: string): () => void =>
  Files.beginSync(get(self, name))

export const failSync = (self: MemoryDisk, name: string): void => Files.failSync(get(self, name))

export const exists = (self: MemoryDisk, name: string): boolean => self.names.has(name)

/** The file's length as readers see it, including unsynced data. */
export const sizeBytes = (self: MemoryDisk, name: string): number => get(self, name).content.length

const get = (self: MemoryDisk, name: string): File => {
  const file = self.names.get(name)
  if (file === undefined) throw new Error(`no file ${name}`)
  return file
}

const applyName = (names: Map<string, File>, change: NameChange): void => {
  switch (change._tag) {
    case "Create":
      names.set(change.name, change.file)
      return
    case "Rename":
      names.set(change.to, names.get(change.from)!)
      names.delete(change.from)
      return
    case "Remove":
      names.delete(change.name)
  }
}

const changeNames = (self: MemoryDisk, change: NameChange): void => {
  applyName(self.names, change)
  self.pendingNames.push(change)
}

export const syncNames = (self: MemoryDisk): void => {
  self.syncedNames = new Map(self.names)
  self.pendingNames = []
}
