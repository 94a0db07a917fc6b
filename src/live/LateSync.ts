/**
 * Knows whether a sync of a folder's log is late. The device may then hang, and any system call on
 * its file system may block. On the main thread, that would freeze a node which can still serve.
 */
import type { StatsFs } from "node:fs"
import { statfsSync } from "node:fs"
import { monotonicMillis } from "./SystemTime.ts"

/** Far above the sync of a healthy disk, and far below an election timeout. */
export const LATE_MILLIS = 50

export class LateSync {
  /** A field, so that a test can replace it. */
  now: () => number = monotonicMillis
  readonly #folder: string
  readonly #waiting = new Set<() => void>()
  #running = 0
  /** When the oldest running sync began, or when a sync last ended, if that is later. */
  #sinceMillis = 0
  #space: StatsFs | undefined

  constructor(folder: string) {
    this.#folder = folder
  }

  get isLate(): boolean {
    return this.#running > 0 && this.now() - this.#sinceMillis >= LATE_MILLIS
  }

  began(): void {
    if (this.#running++ === 0) this.#sinceMillis = this.now()
  }

  ended(): void {
    this.#running--
    this.#sinceMillis = this.now()
    if (this.#waiting.size === 0) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const run of waiting) run()
  }

  /** Calls `run` at once, or when the late sync has ended. */
  whenNotLate(run: () => void): void {
    if (this.isLate) this.#waiting.add(run)
    else run()
  }

  /** While a sync is late, this is the last known value. Undefined if the system does not tell. */
  space(): StatsFs | undefined {
    this.whenNotLate(this.#readSpace)
    return this.#space
  }

  readonly #readSpace = (): void => {
    try {
      this.#space = statfsSync(this.#folder)
    } catch {
      this.#space = undefined
    }
  }
}

/** The folders that this process has open, by their absolute paths. */
export const ofFolders = new Map<string, LateSync>()
