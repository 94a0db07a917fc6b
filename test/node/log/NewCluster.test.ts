/**
 * Creates a new cluster from the data of one surviving node, on disks in memory. All data is
 * copied. After a crash, the new folder is either complete or unused.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, References, Result } from "effect"
import * as DataFolder from "../../../src/node/log/DataFolder.ts"
import * as NewCluster from "../../../src/node/log/NewCluster.ts"
import * as WriteAheadLog from "../../../src/node/log/WriteAheadLog.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as Entry from "../../../src/raft/Entry.ts"
import * as EntryId from "../../../src/raft/EntryId.ts"
import { Disk } from "../../../src/service/Disk.ts"
import type { StorageError } from "../../../src/service/Storage.ts"
import { Storage } from "../../../src/service/Storage.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import type { InEffects } from "./StorageContract.ts"
import { entry, inEffects, options, persist } from "./StorageContract.ts"

const self = { id: "n1", address: "10.0.0.1:7101" }

const alone = Configurations.bootstrap(["n1"], { n1: self.address })

const grown: Configurations.Configuration = {
  ...Configurations.bootstrap(["n1", "n2", "n3", "n4"], { ...options.members, n4: "d:1" }),
  index: 4
}

/** Opens the log on `disk` as its node does. */
const using = <A>(
  disk: MemoryDisk.MemoryDisk,
  use: (storage: InEffects) => Effect.Effect<A, StorageError>
) =>
  Effect.runSync(
    Effect.flatMap(Storage, (storage) => use(inEffects(storage))).pipe(
      Effect.provide(Layer.provide(WriteAheadLog.layer(options), MemoryDisk.layer(disk))),
      Effect.provideService(References.MinimumLogLevel, "None"),
      Effect.result
    )
  )

const parts = [Uint8Array.of(1, 2, 3), new Uint8Array(3_000).fill(7)]

/**
 * The disk of a surviving node: three initial voters, four since entry 4, and entries up to 6. The
 * last term is 2.
 */
const survivor = (hasSnapshot: boolean): MemoryDisk.MemoryDisk => {
  const disk = MemoryDisk.make()
  Result.getOrThrow(using(disk, ({ persist: write, snapshots }) =>
    Effect.gen(function*() {
      yield* write([persist({
        hardState: { term: 2, vote: "n2" },
        append: [entry(1, 1, 0), entry(2, 1, 40), entry(3, 2, 9)]
      })])
      if (hasSnapshot) {
        const first = Configurations.bootstrap(["n1", "n2", "n3"], options.members)
        const snapshot = yield* snapshots.save(EntryId.make(1, 2), first, parts)
        yield* write([{ _tag: "Compact", seq: 1, snapshot, upTo: EntryId.make(1, 1) }])
      }
      yield* write([persist({
        append: [Entry.configuration(2, 4, grown), entry(5, 2, 300), entry(6, 2, 2_000)]
      })])
    })))
  return disk
}

const read = (disk: MemoryDisk.MemoryDisk) =>
  Effect.runSync(Effect.provide(NewCluster.read, MemoryDisk.layer(disk)))

/** Creates the new cluster on `target` from the data on `source`. */
const attempt = (source: MemoryDisk.MemoryDisk, target: MemoryDisk.MemoryDisk) =>
  Effect.runSync(
    Effect.gen(function*() {
      const from = yield* Effect.provide(Disk, MemoryDisk.layer(source))
      return yield* NewCluster.make(read(source), from, self)
    }).pipe(Effect.provide(MemoryDisk.layer(target)), Effect.result)
  )

/** What a node finds when it starts from this disk. */
const found = (disk: MemoryDisk.MemoryDisk) =>
  Result.getOrThrow(using(disk, ({ recovered, snapshots }) =>
    Effect.gen(function*() {
      const loaded: Array<Uint8Array> = []
      if (recovered.snapshot !== undefined) {
        yield* snapshots.load(
          recovered.snapshot,
          (bytes, from, to) => void loaded.push(bytes.slice(from, to))
        )
      }
      return { ...recovered, loaded }
    })))

const contents = (disk: MemoryDisk.MemoryDisk) =>
  MemoryDisk.fileNames(disk).map((name) => [name, MemoryDisk.contents(disk, name)])

describe("a new cluster from the data of a surviving node", () => {
  it("has all entries of the survivor, and this node as its only member", () => {
    const target = MemoryDisk.make()
    Result.getOrThrow(attempt(survivor(false), target))
    const { bootstrap, entries, hardState, snapshot, start } = found(target)
    assert.deepStrictEqual(entries, [
      entry(1, 1, 0),
      entry(2, 1, 40),
      entry(3, 2, 9),
      Entry.noop(2, 4),
      entry(5, 2, 300),
      entry(6, 2, 2_000)
    ])
    assert.deepStrictEqual(hardState, { term: 2, vote: undefined })
    assert.deepStrictEqual(bootstrap, alone)
    assert.strictEqual(snapshot, undefined)
    assert.strictEqual(start, 1)
  })

  it("has the survivor's snapshot, with this node as its only member", () => {
    const target = MemoryDisk.make()
    Result.getOrThrow(attempt(survivor(true), target))
    const { base, entries, loaded, snapshot } = found(target)
    assert.deepStrictEqual(base, EntryId.make(1, 2))
    assert.deepStrictEqual(entries.map(({ index }) => index), [3, 4, 5, 6])
    assert.deepStrictEqual(snapshot?.configuration, alone)
    assert.deepStrictEqual(loaded, parts)
  })

  it("has a new cluster id and a new incarnation of the node", () => {
    const source = survivor(true)
    const target = MemoryDisk.make()
    const made = Result.getOrThrow(attempt(source, target))
    const { folder } = read(source)
    assert.strictEqual(made.nodeId, folder.nodeId)
    assert.notStrictEqual(made.clusterId, folder.clusterId)
    assert.notStrictEqual(made.incarnation, folder.incarnation)
  })

  it("does not change the survivor's folder", () => {
    const source = survivor(true)
    const before = contents(source)
    Result.getOrThrow(attempt(source, MemoryDisk.make()))
    assert.deepStrictEqual(contents(source), before)
  })

  it("is created from the latest configuration of the old cluster, committed or not", () => {
    const { configuration, last } = read(survivor(true))
    assert.deepStrictEqual(configuration, grown)
    assert.deepStrictEqual(last, EntryId.make(2, 6))
  })

  it("is not created in a folder that is not empty", () => {
    const source = survivor(false)
    const taken = MemoryDisk.make()
    Result.getOrThrow(attempt(source, taken))
    const again = Result.getOrThrow(Result.flip(attempt(source, taken)))
    assert.include(again.message, "cannot be used: the folder is not empty")
    const lost = survivor(false)
    MemoryDisk.alter(lost, "identity", () => new Uint8Array(0))
    const refused = Result.getOrThrow(Result.flip(attempt(source, lost)))
    assert.include(refused.message, "cannot be used: the folder is not empty")
  })

  it.each([0, 1])(
    "is either complete or not there after a crash at any operation: unsynced share %i",
    (part) => {
      const source = survivor(true)
      for (let operations = 0, hasFailed = true; hasFailed; operations++) {
        const target = MemoryDisk.make()
        let left = operations
        target.fault = () => left-- > 0 ? undefined : "Failed"
        hasFailed = Result.isFailure(attempt(source, target))
        target.fault = () => undefined
        MemoryDisk.crash(target, {
          steps: (_, count) => part * count,
          names: (count) => part * count
        })
        const isMade = MemoryDisk.fileNames(target).includes(DataFolder.FILE)
        if (!hasFailed) assert.isTrue(isMade)
        // An incomplete folder can be used again.
        if (!isMade) Result.getOrThrow(attempt(source, target))
        const { bootstrap, entries, loaded } = found(target)
        assert.deepStrictEqual(bootstrap, alone)
        assert.deepStrictEqual(entries.map(({ index }) => index), [3, 4, 5, 6])
        assert.deepStrictEqual(loaded, parts)
      }
    }
  )
})
