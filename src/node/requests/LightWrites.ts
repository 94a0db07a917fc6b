/**
 * Decides which writes pass the line of a node whose window is full (Writes.ts).
 *
 * A Redis client that times out closes its connection, and may then delete the key on a new one.
 * The waiting writes of the old connection are orphans, and no write of a Redis connection passes
 * an orphan. In overload, orphans are refused, so that they do not hold up all light writes.
 */
import type { Admission } from "../../base/Admission.js"
import type { Trials } from "../../service/StateMachine.js"
import type { Sender } from "./Sender.js"
import type { Waiting, WaitingWrites } from "./WaitingWrites.js"

/** After this time without a backlog, an overload is over, and the next burst keeps its orphans. */
export const CALM_MILLIS = 500

export class LightWrites {
  /** The pending light writes, which have a small window of their own. */
  count = 0
  bytes = 0
  /** It stays true until `review` finds no orphan. */
  #mayHaveOrphans = false
  readonly #noteOrphan = (): void => void (this.#mayHaveOrphans = true)
  readonly #admission: Admission
  readonly #trials: Trials | undefined

  constructor(admission: Admission, trials: Trials | undefined) {
    this.#admission = admission
    this.#trials = trials
  }

  /** Whether a new write passes the whole line. */
  mayPass(command: Uint8Array | undefined, sender: Sender | undefined): boolean {
    // This is a timed read.
    if (command === undefined) return true
    // No write passes one of its own sender, and no verdict the scripts that it is to stop.
    return sender?.inLine === 0 &&
      this.#admission.mayPass(command.length, sender.pending, this) &&
      (this.#trials?.isVerdict(command) === true
        ? this.#trials.current() === undefined
        : !this.#isBehindOrphan(sender))
  }

  added({ bytes, priority, sender }: Waiting): void {
    if (priority === "Light") {
      this.count++
      this.bytes += bytes
    } else if (sender?.hasLeft === true) this.#noteOrphan()
    else if (sender !== undefined) sender.onLeft = this.#noteOrphan
  }

  released(bytes: number): void {
    this.count--
    this.bytes -= bytes
  }

  /**
   * Lets the writes in line pass that have become light. Otherwise a connection that writes
   * steadily would never leave the line again. If `refuse` is given, it gets the other orphans.
   */
  review(waiting: WaitingWrites, refuse: ((orphan: Waiting) => void) | undefined): void {
    const staying = new Set<Sender>()
    this.#mayHaveOrphans = false
    const pass = (write: Waiting): void => {
      const light: Waiting = { ...write, priority: "Light" }
      this.added(light)
      waiting.add(light)
    }
    waiting.sift("line", ({ bytes, command, sender }) => {
      if (command === undefined || sender === undefined || sender.isPatient) return undefined
      const isLight = !staying.has(sender) && !this.#isBehindOrphan(sender) &&
        this.#admission.mayPass(bytes, sender.pending - 1, this)
      if ((isLight || sender.hasLeft) && this.#trials?.isVerdict(command) !== true) {
        if (isLight) return pass
        if (refuse !== undefined) return refuse
        this.#noteOrphan()
      }
      staying.add(sender)
      return undefined
    })
  }

  #isBehindOrphan(sender: Sender): boolean {
    return sender.isConnection && this.#mayHaveOrphans
  }
}
