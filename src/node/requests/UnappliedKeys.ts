/**
 * Which keys are touched by the entries that this node has and has not applied. Under a lease,
 * every other key has its newest value in the state machine (raft/reads/ReadLease.ts). Entries are
 * examined only when a read asks, and each only once.
 */
import type { EntryId, Index } from "../../raft/EntryId.ts"
import * as EntryIds from "../../raft/EntryId.ts"
import type { Log } from "../../raft/Log.ts"
import * as Logs from "../../raft/Log.ts"
import type { Footprint, StateMachine } from "../../service/StateMachine.ts"
import * as Proposal from "../../wire/Proposal.ts"
import type { Bounds } from "../Bounds.ts"

/** Maximum number of entries that one read examines. With more, every key counts as touched. */
export const EXAMINED_ENTRIES = 1_024

/** Maximum number of keys that are remembered. With more, every key counts as touched. */
export const REMEMBERED_KEYS = 16_384

const NOTHING: Footprint = { keys: [] }

export class UnappliedKeys {
  readonly #footprintOf: StateMachine["Service"]["footprint"]
  readonly #entriesLimit: number
  readonly #keysLimit: number
  /** By key: the last examined entry that touches it. */
  readonly #touchedAt = new Map<string, Index>()
  /** The last examined entry that may touch every key. */
  #allTouchedAt: Index = 0
  #timeMillis = 0
  /** The last examined entry. While the log has it, it also has those before it. */
  #examined: EntryId = EntryIds.zero

  constructor(footprintOf: StateMachine["Service"]["footprint"], bounds?: Bounds) {
    this.#entriesLimit = bounds?.examinedEntries ?? EXAMINED_ENTRIES
    this.#keysLimit = bounds?.rememberedKeys ?? REMEMBERED_KEYS
    this.#footprintOf = footprintOf
  }

  /**
   * Undefined if an entry after `applied` and up to `horizon` may touch one of `keys`, or any key
   * if `keys` is undefined. Otherwise a time, in milliseconds since 1970, that none of those
   * entries exceeds: what expires by then is touched, too.
   */
  timeIfUntouched(
    log: Log,
    applied: Index,
    horizon: Index,
    keys: ReadonlyArray<string> | undefined
  ): number | undefined {
    if (applied >= horizon) return 0
    if (keys === undefined || applied < log.unloaded) return undefined
    if (this.#examined.index <= applied || !Logs.has(log, this.#examined)) this.#forget()
    const first = Math.max(applied, this.#examined.index) + 1
    if (horizon - first >= this.#entriesLimit) return undefined
    for (let index = first; index <= horizon; index++) this.#examine(log, index)
    if (this.#allTouchedAt > applied) return undefined
    for (const key of keys) if ((this.#touchedAt.get(key) ?? 0) > applied) return undefined
    return this.#timeMillis
  }

  #forget(): void {
    this.#touchedAt.clear()
    this.#allTouchedAt = 0
    this.#timeMillis = 0
    this.#examined = EntryIds.zero
  }

  #examine(log: Log, index: Index): void {
    const entry = log.at(index)
    if (entry === undefined) throw new Error(`the unapplied entry ${index} is not in memory`)
    this.#examined = EntryIds.make(entry.term, index)
    const command = Proposal.commandIn(entry)
    const footprint = command === undefined ? NOTHING : this.#footprintOf?.(command)
    // The first command after a configuration may bring a feature level, which changes some reads.
    const isFirst = command !== undefined && (log.at(index - 1)?.kind ?? "Command") !== "Command"
    const keys = isFirst ? Infinity : this.#touchedAt.size + (footprint?.keys.length ?? 0)
    if (footprint === undefined || keys > this.#keysLimit) {
      this.#touchedAt.clear()
      this.#allTouchedAt = index
      // The entry may set the time back.
      this.#timeMillis = 0
      return
    }
    for (const key of footprint.keys) this.#touchedAt.set(key, index)
    this.#timeMillis = Math.max(this.#timeMillis, footprint.timeMillis ?? 0)
  }
}
