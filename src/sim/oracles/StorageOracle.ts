/**
 * Observes the storage of all nodes: every entry that is written, what is reported as durable, and
 * what is recovered after a restart.
 */
import { Effect, Exit } from "effect"
import type { Write } from "../../raft/Action.ts"
import type { Entry } from "../../raft/Entry.ts"
import * as Entries from "../../raft/Entry.ts"
import type { EntryId, Term } from "../../raft/EntryId.ts"
import { Log } from "../../raft/Log.ts"
import type { Recovered, Storage } from "../../service/Storage.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { DurableState } from "./DurableState.ts"
import type { OnStep, SnapshotOracle } from "./SnapshotOracle.ts"

/**
 * The key of an entry in `#entries`. The terms and indexes of a simulated run are so small that
 * both fit into one number.
 */
const keyOf = (term: Term, index: number): number => term * 0x1_0000_0000 + index

export class StorageOracle {
  readonly #world: World
  readonly #durable: ReadonlyArray<DurableState>
  /**
   * Every entry that any node ever wrote, by term and index, with the term of the previous entry.
   */
  readonly #entries = new Map<number, { readonly entry: Entry; readonly before: Term }>()

  readonly #snapshots: SnapshotOracle

  constructor(world: World, durable: ReadonlyArray<DurableState>, snapshots: SnapshotOracle) {
    this.#world = world
    this.#snapshots = snapshots
    this.#durable = durable
  }

  /** The entry of `log` at `index`, even if it is unloaded. */
  entryAt(log: Log, index: number): Entry | undefined {
    return log.at(index) ?? this.#entries.get(keyOf(log.termAt(index) ?? 0, index))?.entry
  }

  /** Wraps the storage of a node. Checks what was recovered, and records what becomes durable. */
  watch(node: number, service: Storage["Service"], onStep: OnStep): Storage["Service"] {
    const durable = this.#durable[node]!
    const { hadMore, wrong } = durable.recovered(this.#withEntries(service.recovered))
    if (durable.hasLostEntries) this.#world.marks.hit("acknowledged entries lost by a node")
    if (hadMore) this.#world.marks.hit("unacknowledged write survived a crash")
    if (wrong !== undefined) {
      this.#world.violate(
        "durable",
        `${nodeId(node)} did not recover its durable state: ` +
          wrong
      )
    }
    if (service.recovered.snapshot !== undefined) {
      this.#world.marks.hit("node started from a snapshot")
    }
    return {
      recovered: service.recovered,
      releaseLog: service.releaseLog,
      readEntries: service.readEntries,
      ...service.fileChecks && { fileChecks: service.fileChecks },
      knownPeers: service.knownPeers,
      votePromise: service.votePromise,
      hasRejoined: Effect.suspend(() => {
        durable.rejoins()
        return Effect.tap(service.hasRejoined, () => Effect.sync(() => {
          durable.mayLackEntries = false
          this.#world.marks.hit("node rejoined after a power cut")
        }))
      }),
      snapshots: this.#snapshots.watch(node, service, onStep),
      persist: (writes, done) => {
        const terms = new Map<number, Term>()
        for (const write of writes) this.#written(node, write, terms)
        durable.begin(writes)
        if (durable.isInstalling) onStep("installing")
        service.persist(writes, (exit) => {
          if (Exit.isSuccess(exit)) {
            durable.done()
            this.#checkTerm(node, durable)
          }
          done(exit)
        })
      }
    }
  }

  /** Replaces the outline of a long log by the entries that it stands for. */
  #withEntries(recovered: Recovered): Recovered {
    const { base, outline } = recovered
    if (outline === undefined) return recovered
    const log = Log.after(base, outline)
    const indexes = Array.from({ length: log.last - base.index }, (_, at) => base.index + at + 1)
    return { ...recovered, entries: indexes.flatMap((index) => this.entryAt(log, index) ?? []) }
  }

  /**
   * Checks that no entry on the node's disk has a higher term than the durable term. Otherwise the
   * node would restart in a term that is older than its log.
   */
  #checkTerm(node: number, { entries, hardState }: DurableState): void {
    const last = entries.at(-1)
    if (last === undefined || hardState.term === 0 || last.term <= hardState.term) return
    this.#world.violate(
      "promise-before-durable",
      `${nodeId(node)} has an entry of term ${last.term} on its disk, but its durable term is ` +
        `only ${hardState.term}`
    )
  }

  /**
   * A snapshot may replace a log only if the log lacks the snapshot's last entry. Otherwise the
   * entries after that one, which the node may have acknowledged, would be lost.
   */
  #checkNeeded(node: number, { index, term }: EntryId): void {
    if (this.#durable[node]!.termAt(index) !== term) return
    this.#world.violate(
      "snapshot-is-needed",
      `${nodeId(node)} replaces its log by a snapshot up to ${index}, although its log has entry ` +
        `${index}`
    )
  }

  /**
   * Checks log matching: two entries with the same term and index are equal, and so are all entries
   * before them. `terms` maps index to term for the earlier entries of this batch of writes. Those
   * entries are not durable yet.
   */
  #written(node: number, write: Write, terms: Map<number, Term>): void {
    if (write._tag !== "Persist") {
      if (write._tag === "InstallSnapshot") this.#checkNeeded(node, write.snapshot.id)
      this.#snapshots.begins(node, write)
      terms.set(write.snapshot.id.index, write.snapshot.id.term)
      return
    }
    const { append, truncateFrom } = write
    if (truncateFrom !== undefined) this.#world.marks.hit("entries truncated")
    for (const entry of append) {
      const { index, term } = entry
      const key = keyOf(term, index)
      const before = terms.get(index - 1) ?? this.#durable[node]!.termAt(index - 1) ?? -1
      terms.set(index, term)
      const known = this.#entries.get(key)
      if (known === undefined) {
        this.#entries.set(key, { entry, before })
      } else if (known.before !== before || !Entries.equals(known.entry, entry)) {
        this.#world.violate(
          "log-matching",
          `${nodeId(node)} writes entry ${index} of term ${term}, but an entry with this ` +
            "index and term was already written, with other contents or after a different entry"
        )
      }
    }
  }
}
