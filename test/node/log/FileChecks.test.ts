import { afterEach, describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as NodeDisk from "../../../src/live/NodeDisk.ts"
import * as SnapshotFiles from "../../../src/node/log/SnapshotFiles.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import { Storage } from "../../../src/service/Storage.ts"
import { cleanUp, temporaryFolder } from "../../process/Cluster.ts"

afterEach(cleanUp)

describe.each(["quick", "thorough"] as const)("a %s check of a real disk", (mode) => {
  it.live("passes sound files, and finds a wrong bit, a short file and a missing one", () => {
    const folder = temporaryFolder()
    const options = { clusterId: "0123456789abcdef", nodeId: "n1", members: { n1: "" } }
    return Effect.gen(function*() {
      const { fileChecks, snapshots } = yield* Storage
      const parts = [300_001, 1_200_003, 5].map((bytes) => new Uint8Array(bytes).fill(bytes))
      const saved = yield* snapshots.save(
        { term: 1, index: 1 },
        Configurations.bootstrap(["n1"]),
        parts
      )
      const check = fileChecks!.snapshot(saved, mode)
      expect([yield* check, yield* fileChecks!.log(mode)]).toEqual([undefined, undefined])

      const file = join(folder, SnapshotFiles.fileOf(saved))
      const bytes = readFileSync(file)
      writeFileSync(file, bytes.with(bytes.length - 1, 4))
      expect(yield* check).toMatch(/is damaged, from byte 1500\d{3} on/)
      truncateSync(file, 400_000)
      expect(yield* check).toMatch(/is damaged, from byte 300\d{3} on/)
      rmSync(file)
      expect(yield* check).toMatch("cannot be read")
    }).pipe(Effect.provide(NodeDisk.layerStorage(folder, options)))
  })
})
