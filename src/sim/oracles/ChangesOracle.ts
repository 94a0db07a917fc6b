/**
 * Checks the stream of changes with which an application can maintain a copy of the store
 * (kv/store/ChangeReader.ts). Simulated readers (`Follower`, unrelated to Raft followers) maintain
 * such copies, each at its own pace. A reader moves to another node periodically, and when the
 * process of its node ends. At each `Synced` change, the copy must equal the store of the node.
 *
 * These readers change no store. They send no requests and make no random choices, so a run is the
 * same with and without them.
 */
import type { Key } from "../../contract/Key.ts"
import { LOST } from "../../kv/store/ChangeHistory.ts"
import type { Change, Position } from "../../kv/store/ChangeReader.ts"
import { ChangeReader, placeOf } from "../../kv/store/ChangeReader.ts"
import type { Store } from "../../kv/store/Store.ts"
import { isString } from "../../kv/types/Types.ts"
import type { Application } from "../Application.ts"
import type { Host } from "../cluster/Host.ts"
import type { Replica } from "../cluster/ReplicaWatch.ts"
import type { World } from "../engine/World.ts"
import { sameBytes } from "./DurableState.ts"
import type { Applied } from "./History.ts"

/** For each simulated reader of changes: the number of simulator events between two reads. */
const PACES = [1, 61, 1_009]

/** A reader moves to another node after this number of `Synced` changes. */
const SYNCED_PER_NODE = 20

/**
 * Maximum number of reads that a reader may need to reach the last change. This is far more than it
 * takes to list all keys of a run.
 */
const READS_LIMIT = 10_000

const ALL_KEYS = "" as Key

type Copied = Omit<Extract<Change, { readonly _tag: "Set" }>, "_tag">

interface Follower {
  readonly pace: number
  readonly copy: Map<Key, Copied>
  /** The log position of the last `Synced` change. Undefined if a `Reset` has followed it. */
  position: Position | undefined
  /** Whether the last change that was applied to the copy is a `Synced`. */
  isSynced: boolean
  node: number
  replica: Replica | undefined
  reader: ChangeReader | undefined
  /** Number of `Synced` changes that were read from the current node. */
  synced: number
}

export class ChangesOracle {
  readonly #world: World
  readonly #hosts: ReadonlyArray<Host>
  readonly #followers: ReadonlyArray<Follower>

  constructor(world: World, hosts: ReadonlyArray<Host>) {
    this.#world = world
    this.#hosts = hosts
    this.#followers = PACES.map((pace, at) => ({
      pace,
      copy: new Map(),
      position: undefined,
      isSynced: false,
      node: at % hosts.length,
      replica: undefined,
      reader: undefined,
      synced: 0
    }))
  }

  observe(): void {
    const { events } = this.#world.recorder
    for (const follower of this.#followers) {
      if (events % follower.pace === 0) this.#follow(follower)
    }
  }

  /**
   * Checks at the end of a run that every reader can read up to the last change, however far behind
   * it is.
   */
  checkEnd(): void {
    for (const follower of this.#followers) {
      const { node, replica } = follower
      if (replica?.isChanging !== false || this.#hosts[node]!.replica !== replica) continue
      let reads = 0
      while (follower.reader?.isWaiting === false && reads < READS_LIMIT) {
        this.#follow(follower)
        reads++
      }
      if (reads < READS_LIMIT) continue
      this.#world.violate("changes-complete", "a reader of the changes never receives the last one")
    }
  }

  /**
   * Checks that a reader of changes can continue after `raftcache recover`. That command starts a
   * new cluster from one surviving node. The check simulates a survivor that lacks one write. All
   * other writes keep their log indexes.
   */
  checkRecovery(application: Application, commands: ReadonlyArray<Applied>): void {
    const follower = this.#followers.find(({ copy, isSynced }) => isSynced && copy.size > 0)
    if (follower?.position === undefined) return
    const machine = application.machine()
    const lost = Math.max(...Array.from(follower.copy.values(), ({ revision }) => revision))
    for (const { command, featureLevel, index } of commands) {
      if (index !== lost) machine.apply(command, index, featureLevel)
    }
    const { cacheStore: store } = machine
    if (store?.history === undefined) return
    const applied = { history: "recovered", index: commands.at(-1)!.index }
    const place = placeOf(store.history, follower.position, applied)
    const reader = new ChangeReader(store, store.history, ALL_KEYS, place)
    follower.isSynced = false
    while (!follower.isSynced && !reader.isWaiting) {
      this.#apply(follower, reader.read(), store, applied.history, "a recovered cluster")
    }
  }

  #follow(follower: Follower): void {
    const hasEnded = this.#hosts[follower.node]!.replica !== follower.replica
    if ((hasEnded || follower.synced >= SYNCED_PER_NODE) && !this.#move(follower)) return
    const { reader, replica } = follower
    const store = replica?.machine.cacheStore
    if (reader === undefined || store === undefined || replica?.isChanging !== false) return
    const { id, node } = this.#hosts[follower.node]!
    if (node !== undefined) this.#apply(follower, reader.read(), store, node.historyId(), id)
  }

  /**
   * Moves a reader of changes to the next up-to-date node. As for a linearizable read, the node
   * must have applied all committed entries. Returns false if there is no such node.
   */
  #move(follower: Follower): boolean {
    for (let step = 1; step <= this.#hosts.length; step++) {
      const number = (follower.node + step) % this.#hosts.length
      const { node, replica } = this.#hosts[number]!
      const store = replica?.machine.cacheStore
      if (node === undefined || replica === undefined || store?.history === undefined) continue
      if (replica.isChanging || replica.appliedIndex < this.#world.known.index) continue
      const applied = { history: node.historyId(), index: node.state().applied }
      const { position } = follower
      const place = position === undefined ? LOST : placeOf(store.history, position, applied)
      if (place !== LOST && number !== follower.node) {
        this.#world.marks.hit("changes continued on another node")
      }
      follower.node = number
      follower.replica = replica
      follower.reader = new ChangeReader(store, store.history, ALL_KEYS, place)
      follower.synced = 0
      return true
    }
    return false
  }

  #apply(
    follower: Follower,
    changes: ReadonlyArray<Change>,
    store: Store,
    history: string,
    where: string
  ): void {
    const { copy } = follower
    for (const change of changes) {
      follower.isSynced = change._tag === "Synced"
      switch (change._tag) {
        case "Reset":
          if (follower.position !== undefined) this.#world.marks.hit("changes began anew")
          // Forget the position: the copy is incomplete until the next `Synced`, so the reader must
          // not resume from that position on another node.
          follower.position = undefined
          copy.clear()
          break
        case "Set":
          copy.set(change.key, change)
          break
        case "Removed":
          copy.delete(change.key)
          break
        case "Synced": {
          follower.position = { history, index: change.revision }
          follower.synced++
          const wrong = difference(copy, store)
          if (wrong === undefined) break
          // Example: "the copy built from changes of n1 up to index 7 has 2 keys instead of 3".
          const message = `the copy built from changes of ${where} up to index ${change.revision}`
          return this.#world.violate("changes-complete", `${message} ${wrong}`)
        }
      }
    }
  }
}

/** Says how the copy differs from the strings in the store. */
const difference = (copy: ReadonlyMap<Key, Copied>, store: Store): string | undefined => {
  let count = 0
  for (const record of store.keys.all()) {
    const { name, revision, value } = record
    if (store.isExpired(record) || !isString(value)) continue
    count++
    const copied = copy.get(name)
    if (copied === undefined) return `lacks ${name}`
    if (copied.revision !== revision) {
      return `has ${name} of revision ${copied.revision} instead of ${revision}`
    }
    if (!sameBytes(copied.value, value)) return `has another value for ${name}`
  }
  return count === copy.size ? undefined : `has ${copy.size} keys instead of ${count}`
}
