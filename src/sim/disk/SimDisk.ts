/**
 * The simulated disk of one node. It survives the node's processes, has latencies, and fails. It is
 * based on a `MemoryDisk`, which distinguishes written from synced data; this class decides when
 * and how operations fail. The production write-ahead log runs on this disk.
 */
import { Effect, type Layer } from "effect"
import * as Segment from "../../node/log/Segment.ts"
import type { Disk } from "../../service/Disk.ts"
import { DiskError } from "../../service/Disk.ts"
import type { World } from "../engine/World.ts"
import type { Delay } from "../faults/Scenario.ts"
import * as DiskDamage from "./DiskDamage.ts"
import * as DiskLayer from "./DiskLayer.ts"
import * as MemoryDisk from "./MemoryDisk.ts"
import * as Files from "./MemoryFile.ts"

type Operation = DiskError["operation"]

/** Latencies after all faults have ended. */
const HEALED_SYNC_MICROS = 500
const HEALED_READ_MICROS = 50

export class SimDisk {
  /** Whether a read of the log has gone wrong since the process started. The data is intact. */
  hasMisread = false
  /** How much longer each sync takes than the scenario says. */
  slowerSyncMicros = 0
  readonly #world: World
  readonly #owner: number
  #medium = MemoryDisk.make()
  /**
   * Counts how often the power was cut, the process ended or the disk was replaced. Operations that
   * began before the last of these events never complete.
   */
  #power = 0
  #syncing = 0
  /** Functions that complete the pending operations at once. */
  readonly #inFlight = new Set<() => void>()
  #freeBytes = Infinity
  #stalledUntilMicros = 0
  /** When the device has written the bytes of all syncs so far, if it has a throughput. */
  #idleFromMicros = 0
  /** By file: the appended bytes that no sync has passed to the device yet. */
  readonly #dirtyBytes = new Map<string, number>()
  #failSync = false
  #isHealed = false
  #isDamaged = false
  #crashWhileWriting: (() => void) | undefined
  #crashWhenSynced: (() => void) | undefined
  /** Number of durable bytes of each file. */
  readonly #synced = new Map<string, number>()
  /** Number of durable bytes that each file had before the last sync that changed it. */
  readonly #before = new Map<string, number>()

  constructor(world: World, owner: number) {
    this.#world = world
    this.#owner = owner
  }

  layer(): Layer.Layer<Disk> {
    const medium = this.#medium
    const at = (name: string) => () => MemoryDisk.exists(medium, name)
    const always = () => true
    return DiskLayer.make({
      location: MemoryDisk.LOCATION,
      bootId: MemoryDisk.bootIdOf(medium),
      list: Effect.uninterruptible(
        Effect.suspend(() =>
          this.#run("list", "", this.#readMicros(), always, () => MemoryDisk.fileNames(medium))
        )
      ),
      read: (name) => this.#read(name, ({ content }, size) => Files.bytesOf(content, size)),
      readBack: (name) => this.#read(name, (file, size) => Files.mediumBytesOf(file, size)),
      readPart: (name, offset, target) => {
        const pages = Files.pagesOf(target)
        const read = this.#read(name, (file) => Files.fill(file, offset, target), pages)
        return Segment.sequenceOf(name) === undefined ? read : this.#disturb(name, target, read)
      },
      append: (name, bytes) => this.#append(name, bytes),
      sync: (name) => this.#sync(name),
      truncate: (name, size) =>
        this.#run("truncate", name, 0, at(name), () => MemoryDisk.truncate(medium, name, size)),
      rename: (from, to) =>
        this.#run("rename", from, 0, at(from), () => MemoryDisk.rename(medium, from, to)),
      remove: (name) =>
        this.#run("remove", name, 0, at(name), () => {
          if (Segment.sequenceOf(name) !== undefined) this.#world.marks.hit("old segments removed")
          MemoryDisk.remove(medium, name)
        }),
      syncDirectory: Effect.suspend(() =>
        this.#run(
          "syncDirectory",
          "",
          this.#syncMicros(),
          always,
          () => MemoryDisk.syncNames(medium)
        )
      )
    })
  }

  /** Whether a sync is in progress. */
  get isWriting(): boolean {
    return this.#syncing > 0
  }

  /**
   * Sets a function that is called once, at a random time during the next sync, to crash the
   * process.
   */
  set crashWhileWriting(crash: () => void) {
    this.#crashWhileWriting = crash
  }

  /**
   * Sets a function that is called once, to crash the process when the next sync has made its data
   * durable, but the caller is not notified yet.
   */
  set crashWhenSynced(crash: (() => void) | undefined) {
    this.#crashWhenSynced = crash
  }

  set freeBytes(bytes: number) {
    this.#freeBytes = bytes
  }

  set failSync(fails: boolean) {
    this.#failSync = fails
  }

  /** Stalls the disk: syncs that begin before this time do not complete before it. */
  set stalledUntilMicros(instant: number) {
    this.#stalledUntilMicros = Math.max(this.#stalledUntilMicros, instant)
  }

  /** Whether the content differs from what was written: the disk was damaged or replaced. */
  get isDamaged(): boolean {
    return this.#isDamaged
  }

  /** Ends all faults, and completes pending operations soon. */
  heal(): void {
    this.#isHealed = true
    this.#freeBytes = Infinity
    this.#failSync = false
    this.#stalledUntilMicros = 0
    this.#crashWhileWriting = undefined
    this.#crashWhenSynced = undefined
    for (const finish of this.#inFlight) {
      this.#world.timeline.after(HEALED_SYNC_MICROS, this.#owner, "disk", finish)
    }
  }

  /** Cuts the power. The scenario says how much of the unsynced data survives. */
  cutPower(): void {
    const { chooser, marks, scenario: { disk: { survival } } } = this.#world
    this.#power += 1
    this.#syncing = 0
    this.#idleFromMicros = 0
    this.#dirtyBytes.clear()
    const some = (count: number): number =>
      survival === "none" ? 0 : count - chooser.pick("disk", count + 1)
    const loss = MemoryDisk.crash(this.#medium, {
      names: some,
      steps: (_, count) => some(count),
      ...(survival === "sectors" ? { sector: () => chooser.pick("disk", 3) > 0 } : {})
    })
    if (loss.lostBytes > 0) marks.hit("crash lost unsynced bytes")
    if (loss.lostBytes > 0 && loss.survivedBytes > 0) marks.hit("crash tore the last write")
  }

  /**
   * Drops pending operations, because the process has died. Its machine keeps running, so nothing
   * else is lost.
   */
  dropPending(): void {
    this.#power += 1
    this.#syncing = 0
  }

  wipe(): void {
    this.#replace(MemoryDisk.make())
  }

  /** Copies all files. Returns a function that replaces the content of the disk by the copy. */
  copy(): () => void {
    const copied = MemoryDisk.copy(this.#medium)
    return () => this.#replace(copied)
  }

  #replace(medium: MemoryDisk.MemoryDisk): void {
    this.#power += 1
    this.#syncing = 0
    this.#medium = medium
    this.#isDamaged = true
    this.#before.clear()
    this.#synced.clear()
  }

  /**
   * Flips one bit of the synced data: in the last write to the log if `isLast`, otherwise
   * elsewhere.
   */
  rot(isLast = false): boolean {
    return this.#damage(isLast ? DiskDamage.rotLast : DiskDamage.rot)
  }

  /**
   * Flips one bit of the log or of a snapshot. Returns a
   * function that tells whether that file is gone; undefined if there is nothing to damage.
   */
  rotInUse(isInUse: (name: string) => boolean = () => true): (() => boolean) | undefined {
    const pick = (count: number): number => this.#world.chooser.pick("disk", count)
    const durable = { synced: this.#synced, before: this.#before }
    const name = DiskDamage.rotInUse(this.#medium, durable, pick, isInUse)
    if (name === undefined) return undefined
    this.#isDamaged = true
    const file = MemoryDisk.open(this.#medium, name)
    return () => MemoryDisk.open(this.#medium, name) !== file
  }

  /** Moves the content of one sector to the place of another, and leaves zeros in its old place. */
  misdirect(): boolean {
    return this.#damage(DiskDamage.misdirect)
  }

  /** Damages the disk. Returns false if there is no data that can be damaged in this way. */
  #damage(damage: DiskDamage.Damage): boolean {
    const isDone = damage(
      this.#medium,
      { synced: this.#synced, before: this.#before },
      (count) => this.#world.chooser.pick("disk", count)
    )
    if (isDone) this.#isDamaged = true
    return isDone
  }

  /**
   * Reads from a file. The file is opened at once, and read after the latency. In the meantime it
   * may grow, lose its name or be replaced: the reader still gets the file that it opened.
   */
  #read<A>(
    name: string,
    take: (file: Files.File, sizeBytes: number) => A,
    pages = 1
  ): Effect.Effect<A, DiskError> {
    return Effect.uninterruptible(Effect.suspend(() => {
      const file = MemoryDisk.open(this.#medium, name)
      if (file === undefined) {
        return Effect.fail(this.#error("read", name, "NotFound", "no such file"))
      }
      const sizeBytes = file.content.length
      const bytes = () => Effect.sync(() => take(file, sizeBytes))
      return this.#runAfter(pages * this.#readMicros(), "disk read", bytes)
    }))
  }

  /** Lets a `read` of the log begin late, fail, or put a wrong bit into its `target`. */
  #disturb<A>(
    name: string,
    target: Uint8Array,
    read: Effect.Effect<A, DiskError>
  ): Effect.Effect<A, DiskError> {
    const { chooser, scenario: { disk: { logReads, stall } } } = this.#world
    if (logReads === undefined || this.#isHealed) return read
    const micros = chooser.chance("disk", logReads.stallPerMille) ? this.#micros(stall) : 0
    return this.#runAfter(micros, "disk read", () => {
      if (this.#isHealed || !chooser.chance("disk", logReads.failPerMille)) return read
      this.hasMisread = true
      return chooser.pick("disk", 2) === 0
        ? Effect.fail(this.#error("read", name, "Failed", "input/output error"))
        : Effect.tap(read, Effect.sync(() => target[chooser.pick("disk", target.length)]! ^= 1))
    })
  }

  #append(name: string, bytes: Uint8Array): Effect.Effect<void, DiskError> {
    return Effect.suspend(() => {
      const fits = Math.min(bytes.length, this.#freeBytes)
      return this.#runAfter(this.#micros(this.#world.scenario.disk.write), "disk write", () => {
        this.#freeBytes -= fits
        if ((Segment.sequenceOf(name) ?? 1) > 1 && !MemoryDisk.exists(this.#medium, name)) {
          this.#world.marks.hit("segment begun")
        }
        MemoryDisk.append(this.#medium, name, bytes.subarray(0, fits))
        this.#dirtyBytes.set(name, (this.#dirtyBytes.get(name) ?? 0) + fits)
        return fits === bytes.length
          ? Effect.void
          : Effect.fail(this.#error("append", name, "NoSpace", "the disk is full"))
      })
    })
  }

  #sync(name: string): Effect.Effect<void, DiskError> {
    return Effect.suspend(() => {
      if (!MemoryDisk.exists(this.#medium, name)) {
        return Effect.fail(this.#error("sync", name, "NotFound", "no such file"))
      }
      const micros = this.#syncMicros(this.#dirtyBytes.get(name))
      this.#dirtyBytes.delete(name)
      const commit = MemoryDisk.beginSync(this.#medium, name)
      const sizeBytes = MemoryDisk.sizeBytes(this.#medium, name)
      this.#syncing += 1
      this.#scheduleCrash(micros)
      return this.#runAfter(micros, "disk sync", () => {
        this.#syncing -= 1
        if (this.#failSync) {
          this.#failSync = false
          MemoryDisk.failSync(this.#medium, name)
          return Effect.fail(this.#error("sync", name, "Failed", "input/output error"))
        }
        commit()
        this.#recordSynced(name, sizeBytes)
        const crash = this.#crashWhenSynced
        this.#crashWhenSynced = undefined
        crash?.()
        return Effect.void
      })
    })
  }

  #recordSynced(name: string, sizeBytes: number): void {
    const before = this.#synced.get(name) ?? 0
    if (sizeBytes === before) return
    this.#before.set(name, Math.min(before, sizeBytes))
    this.#synced.set(name, sizeBytes)
  }

  #scheduleCrash(syncMicros: number): void {
    const crash = this.#crashWhileWriting
    if (crash === undefined) return
    this.#crashWhileWriting = undefined
    const { chooser, timeline } = this.#world
    const micros = chooser.between("process", 0, Math.max(0, syncMicros - 1))
    timeline.after(micros, this.#owner, "crash while writing", crash)
  }

  #syncMicros(bytes = 0): number {
    const { chooser, nowMicros, scenario: { disk } } = this.#world
    if (this.#isHealed) return HEALED_SYNC_MICROS
    const stall = chooser.chance("disk", disk.stallPerMille) ? this.#micros(disk.stall) : 0
    const stalled = Math.max(0, this.#stalledUntilMicros - nowMicros)
    const micros = this.#enqueue(bytes) + this.#micros(disk.sync) + stall + this.slowerSyncMicros
    return Math.max(1, micros, stalled)
  }

  /**
   * Queues bytes for the device, which all files share. Returns the time until they are written.
   */
  #enqueue(bytes: number): number {
    const { nowMicros, scenario: { disk: { bytesPerSecond } } } = this.#world
    if (bytesPerSecond === undefined) return 0
    const fromMicros = Math.max(nowMicros, this.#idleFromMicros, this.#stalledUntilMicros)
    this.#idleFromMicros = fromMicros + Math.ceil(1_000_000 * bytes / bytesPerSecond)
    return this.#idleFromMicros - nowMicros
  }

  #readMicros(): number {
    const { read } = this.#world.scenario.disk
    if (read === undefined) return 0
    return this.#isHealed ? HEALED_READ_MICROS : Math.max(1, this.#micros(read))
  }

  #micros({ leastMicros, meanMicros }: Delay): number {
    return this.#world.chooser.delay("disk", leastMicros, meanMicros)
  }

  #run<A>(
    operation: Operation,
    name: string,
    micros: number,
    exists: () => boolean,
    run: () => A
  ): Effect.Effect<A, DiskError> {
    return this.#runAfter(micros, `disk ${operation}`, () =>
      exists()
        ? Effect.sync(run)
        : Effect.fail(this.#error(operation, name, "NotFound", "no such file")))
  }

  /** Calls `run` after `micros`, unless the power was cut or the process has died by then. */
  #runAfter<A>(
    micros: number,
    why: string,
    run: () => Effect.Effect<A, DiskError>
  ): Effect.Effect<A, DiskError> {
    if (micros === 0) return Effect.suspend(run)
    return Effect.callback((resume) => {
      const power = this.#power
      const finish = (): void => {
        if (!this.#inFlight.delete(finish)) return
        timer.isCancelled = true
        if (power !== this.#power) return
        const outcome = run()
        if (power === this.#power) resume(outcome)
      }
      const timer = this.#world.timeline.after(micros, this.#owner, why, finish)
      this.#inFlight.add(finish)
    })
  }

  #error(operation: Operation, file: string, reason: DiskError["reason"], cause: string) {
    return new DiskError({ operation, file, reason, cause })
  }
}
