/**
 * The known peers of a new node, on an empty disk in memory.
 */
import { Effect } from "effect"
import * as KnownPeers from "../../src/node/log/KnownPeers.ts"
import type * as Storage from "../../src/service/Storage.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"

export const make = (nodeId: string): Storage.KnownPeers =>
  Effect.runSync(
    Effect.provide(Effect.orDie(KnownPeers.make(nodeId)), MemoryDisk.layer(MemoryDisk.make()))
  )
