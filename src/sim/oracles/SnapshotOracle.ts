/**
 * Checks the snapshots of the simulated nodes. A node may remove entries from its log only if a
 * durable snapshot covers them. A snapshot must cover committed entries only. All nodes that take
 * or restore a snapshot at the same index must have the same state there.
 */
import { Effect } from "effect"
import * as SnapshotFiles from "../../node/log/SnapshotFiles.ts"
import type { Compact, InstallSnapshot } from "../../raft/Action.ts"
import type { Entry } from "../../raft/Entry.ts"
import type { EntryId } from "../../raft/EntryId.ts"
import type { Snapshot } from "../../raft/snapshots/Snapshot.ts"
import type { Snapshots, Storage } from "../../service/Storage.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { MemberOracle } from "./MemberOracle.ts"

export type OnStep = (step: "receiving" | "installing") => void

export class SnapshotOracle {
  readonly #world: World
  readonly #committed: (index: number) => Entry | undefined
  /** By node: the snapshot files that its storage has reported as durable. */
  readonly #durable: ReadonlyArray<Set<string>>
  /** By index: the digest of the state when the first snapshot up to this index was taken. */
  readonly #digests = new Map<number, string>()

  readonly #members: MemberOracle

  constructor(
    world: World,
    committed: (index: number) => Entry | undefined,
    members: MemberOracle
  ) {
    this.#world = world
    this.#committed = committed
    this.#members = members
    this.#durable = Array.from({ length: world.scenario.nodes }, () => new Set<string>())
  }

  /**
   * Wraps the snapshots of a node's storage, to record which of them become durable. `onStep` is
   * called when the node begins to receive a snapshot from another node.
   */
  watch(node: number, { recovered, snapshots }: Storage["Service"], onStep: OnStep): Snapshots {
    const durable = this.#durable[node]!
    durable.clear()
    if (recovered.snapshot !== undefined) durable.add(SnapshotFiles.fileOf(recovered.snapshot))
    return {
      ...snapshots,
      store: (snapshot, offset, bytes) => {
        if (offset === 0) onStep("receiving")
        return snapshots.store(snapshot, offset, bytes)
      },
      save: (id, configuration, parts) =>
        Effect.tap(snapshots.save(id, configuration, parts), (snapshot) => Effect.sync(() => {
          durable.add(SnapshotFiles.fileOf(snapshot))
        })),
      finish: (snapshot) =>
        Effect.tap(snapshots.finish(snapshot), () => Effect.sync(() => {
          durable.add(SnapshotFiles.fileOf(snapshot))
        }))
    }
  }

  /**
   * Checks a snapshot before the node uses it to compact its log (`Compact`) or to replace its
   * whole log (`InstallSnapshot`).
   */
  begins(node: number, write: Compact | InstallSnapshot): void {
    const { snapshot } = write
    const base = write._tag === "Compact" ? write.upTo : snapshot.id
    if (!this.#durable[node]!.has(SnapshotFiles.fileOf(snapshot))) {
      this.#wrong(
        node,
        `removes entries, although its snapshot up to ${snapshot.id.index} is not durable`
      )
    }
    if (base.index > snapshot.id.index) {
      this.#wrong(node, `removes entry ${base.index}, which its snapshot does not cover`)
    }
    this.#checkCommitted(node, snapshot)
    this.#members.snapshot(node, snapshot.id.index, snapshot.configuration)
    if (base.index > 0 && !this.#isCommitted(base)) {
      this.#wrong(node, `removes entry ${base.index} of term ${base.term}, which is not committed`)
    }
  }

  #checkCommitted(node: number, { id }: Snapshot): void {
    if (this.#isCommitted(id)) return
    this.#wrong(node, `has a snapshot up to ${id.index} of term ${id.term}, which is not committed`)
  }

  #isCommitted({ index, term }: EntryId): boolean {
    return this.#committed(index)?.term === term
  }

  #wrong(node: number, what: string): void {
    this.#world.violate("compacted-is-covered", `${nodeId(node)} ${what}`)
  }

  /**
   * Checks a snapshot that the node begins to take. `digest` describes the state at `index`. All
   * nodes must have the same state there.
   */
  taken(node: number, index: number, digest: string): void {
    if (this.#digests.getOrInsert(index, digest) !== digest) {
      this.#world.violate(
        "same-snapshot",
        `${nodeId(node)} takes a snapshot up to ${index} that differs from an earlier one`
      )
    }
  }

  restored(node: number, index: number, digest: string): void {
    if (this.#digests.get(index) === digest) return
    this.#world.violate(
      "same-snapshot",
      `${nodeId(node)} has restored the snapshot up to ${index}, but its state differs from the ` +
        "one that was saved"
    )
  }
}
