/**
 * The smallest shell that fulfils the core's contract (Action.ts). Writes become durable only when
 * a test says so. The state machine is the list of applied entries.
 */
import type { Action, Persist } from "../../src/raft/Action.ts"
import * as Assertions from "../../src/raft/Assertions.ts"
import type { Entry } from "../../src/raft/Entry.ts"
import type { Event } from "../../src/raft/Event.ts"
import * as Raft from "../../src/raft/Raft.ts"
import type { Config, Recovered, State } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import * as DeepFreeze from "./DeepFreeze.ts"

/** The contents of a disk after one more write. */
export const written = (disk: Recovered, write: Persist): Recovered => ({
  hardState: write.hardState ?? disk.hardState,
  entries: write.truncateFrom === undefined && write.append.length === 0 ? disk.entries : [
    ...disk.entries.slice(0, (write.truncateFrom ?? Infinity) - 1),
    ...write.append
  ]
})

export class Shell {
  readonly config: Config
  /** The contents of the disk that survive a crash. */
  disk: Recovered
  /** Number of starts. */
  lives = 0
  /** While the node is down, its last state before the crash. */
  state: State
  isUp = true
  /** The contents of the disk after all pending writes. */
  handedOut: Recovered
  /** Requested writes that are not durable yet. */
  writes: Array<Persist> = []
  /** Requested entries that are not applied yet. */
  applying: Array<Entry> = []
  applied: Array<Entry> = []

  constructor(config: Config, disk: Recovered = States.nothing) {
    this.config = config
    this.disk = disk
    this.handedOut = disk
    this.state = this.#boot()
  }

  #boot(): State {
    this.lives += 1
    return Raft.boot({ ...this.config, seed: this.config.seed + this.lives }, this.disk)
  }

  step(event: Event): ReadonlyArray<Action> {
    const [state, actions] = DeepFreeze.step(this.state, event, Assertions.step)
    this.state = state
    for (const action of actions) {
      if (action._tag === "Persist") {
        this.writes.push(action)
        this.handedOut = written(this.handedOut, action)
      } else if (action._tag === "Apply") {
        this.applying.push(...action.entries)
      }
    }
    return actions
  }

  /** Makes the first `count` pending writes durable. Returns the `seq` of the last one. */
  sync(count: number): number {
    const done = this.writes.splice(0, count)
    for (const write of done) this.disk = written(this.disk, write)
    return done[done.length - 1]?.seq ?? 0
  }

  /** Applies the next `count` entries. Returns the index of the last one. */
  apply(count: number): number {
    this.applied.push(...this.applying.splice(0, count))
    return this.applied.length
  }

  /** Crashes the node. Only the first `surviving` pending writes have reached the disk. */
  crash(surviving: number): void {
    this.sync(surviving)
    this.isUp = false
    this.handedOut = this.disk
    this.writes = []
    this.applying = []
    this.applied = []
  }

  restart(): void {
    this.isUp = true
    this.state = this.#boot()
  }
}
