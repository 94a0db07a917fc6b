/**
 * A disk in virtual time, whose speed can change. The syncs of all files queue for its throughput,
 * and then take its latency. All times are in seconds.
 */
import { Context, Effect, Layer } from "effect"
import { Disk } from "../../src/service/Disk.ts"
import * as DiskLayer from "../../src/sim/disk/DiskLayer.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"

export interface Speed {
  readonly bytesPerSecond?: number
  readonly latency?: number
  /** Each sync also takes a random time up to this. */
  readonly jitter?: number
  /** Number of seconds for which the disk first stands still. */
  readonly stall?: number
}

const FAST = { bytesPerSecond: Infinity, latency: 0.001, jitter: 0.0002 }
const APPEND_SECONDS = 0.0001

interface Time {
  readonly now: number
  readonly random: () => number
  readonly later: (seconds: number, call: () => void) => void
}

export class Device {
  readonly #time: Time
  readonly #dirtyBytes = new Map<string, number>()
  #speed = FAST
  #freeAt = -Infinity

  constructor(time: Time) {
    this.#time = time
  }

  change({ stall = 0, ...speed }: Speed): void {
    this.#speed = { ...this.#speed, ...speed }
    this.#occupy(stall)
  }

  layer(): Layer.Layer<Disk> {
    return Layer.flatMap(MemoryDisk.layer(MemoryDisk.make()), (services) => {
      const disk = Context.get(services, Disk)
      return DiskLayer.make({
        ...disk,
        append: (file, bytes) =>
          Effect.tap(disk.append(file, bytes), () => {
            this.#dirtyBytes.set(file, (this.#dirtyBytes.get(file) ?? 0) + bytes.length)
            return this.#wait(APPEND_SECONDS)
          }),
        sync: (file) => Effect.tap(disk.sync(file), () => this.#sync(file))
      })
    })
  }

  #sync(file: string): Effect.Effect<void> {
    const { bytesPerSecond, jitter, latency } = this.#speed
    this.#occupy((this.#dirtyBytes.get(file) ?? 0) / bytesPerSecond)
    this.#dirtyBytes.delete(file)
    return this.#wait(this.#freeAt - this.#time.now + latency + jitter * this.#time.random())
  }

  #occupy(seconds: number): void {
    this.#freeAt = Math.max(this.#freeAt, this.#time.now) + seconds
  }

  #wait(seconds: number): Effect.Effect<void> {
    return Effect.callback((resume) => this.#time.later(seconds, () => resume(Effect.void)))
  }
}
