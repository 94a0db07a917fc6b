import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { statSync } from "node:fs"
import * as FileSystem from "node:fs/promises"
import * as Path from "node:path"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import { Disk } from "../../src/service/Disk.ts"
import { Storage } from "../../src/service/Storage.ts"
import * as StorageContract from "../node/log/StorageContract.ts"
import * as DiskContract from "../sim/disk/DiskContract.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

DiskContract.contract("a folder", Effect.map(temporaryFolder, NodeDisk.layer))

StorageContract.contract(
  "the write-ahead log in a folder",
  Effect.map(temporaryFolder, (folder) => (options) => NodeDisk.layerStorage(folder, options))
)

StorageContract.contract(
  "the write-ahead log in a folder, in many small segments",
  Effect.map(
    temporaryFolder,
    (folder) => (options) => NodeDisk.layerStorage(folder, { ...options, segmentLimitBytes: 1 })
  )
)

const using = <A, E>(folder: string, use: (disk: Disk["Service"]) => Effect.Effect<A, E>) =>
  Effect.provide(Effect.flatMap(Disk, use), NodeDisk.layer(folder))

const isRoot = process.getuid?.() === 0

describe("a folder on disk", () => {
  it.effect.skipIf(process.platform === "win32")(
    "is private if it is new, unlike its parents",
    () =>
      Effect.gen(function*() {
        const root = yield* temporaryFolder
        const modeOf = (name: string) => statSync(Path.join(root, name)).mode & 0o777
        yield* Effect.promise(() => FileSystem.mkdir(Path.join(root, "old")))
        const usual = modeOf("old")
        for (const name of ["old", "a/b/new"]) {
          yield* using(Path.join(root, name), () => Effect.void)
        }
        assert.deepStrictEqual(["old", "a", "a/b", "a/b/new"].map(modeOf), [
          usual,
          usual,
          usual,
          0o700
        ])
      })
  )

  it.effect("is created if it does not exist, as are its parent folders", () =>
    Effect.gen(function*() {
      const folder = Path.join(yield* temporaryFolder, "a", "b", "c")
      const files = yield* using(folder, ({ list }) => list)
      assert.deepStrictEqual(files, [])
    }))

  it.effect("lists its files, but not its lock or subfolders", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      yield* Effect.promise(() => FileSystem.mkdir(Path.join(folder, "lost+found")))
      yield* Effect.promise(() => FileSystem.writeFile(Path.join(folder, "file"), "text"))
      const { files, inside } = yield* using(
        folder,
        ({ list }) =>
          Effect.all({ files: list, inside: Effect.promise(() => FileSystem.readdir(folder)) })
      )
      assert.deepStrictEqual(files, ["file"])
      assert.lengthOf(inside, 3)
    }))

  it.effect("completes a large write even if the writing fiber is interrupted", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const bytes = Uint8Array.from({ length: 5_000_000 }, (_, at) => at)
      yield* using(folder, (disk) =>
        Effect.gen(function*() {
          yield* disk.append("a", new Uint8Array(1))
          const writer = yield* Effect.forkChild(disk.append("a", bytes))
          yield* Effect.yieldNow
          yield* Fiber.interrupt(writer)
          assert.strictEqual(statSync(Path.join(folder, "a")).size, 1 + bytes.length)
          assert.deepStrictEqual((yield* disk.read("a")).subarray(1), bytes)
        }))
    }))

  it.effect("cannot be opened twice in a process, which gets a helpful message", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const storage = NodeDisk.layerStorage(folder, StorageContract.options)
      yield* Layer.build(storage)
      const error = yield* Effect.flip(Effect.scoped(Layer.build(Layer.fresh(storage))))
      assert.strictEqual(error.reason, "Locked")
      assert.include(error.message, `The data folder ${folder} is in use`)
      assert.include(error.message, "Close that node first")
    }))

  it.effect("cannot be a file", () =>
    Effect.gen(function*() {
      const file = Path.join(yield* temporaryFolder, "file")
      yield* Effect.promise(() => FileSystem.writeFile(file, "text"))
      const { operation, reason } = yield* Effect.flip(using(file, () => Effect.void))
      assert.deepStrictEqual({ operation, reason }, { operation: "open", reason: "NotFolder" })
      const below = yield* Effect.flip(using(Path.join(file, "n1"), () => Effect.void))
      assert.strictEqual(below.reason, "NotFolder")
    }))

  it.effect("that is removed causes an error at the next sync", () =>
    Effect.gen(function*() {
      const folder = Path.join(yield* temporaryFolder, "n1")
      yield* using(folder, (disk) =>
        Effect.gen(function*() {
          yield* disk.append("a", new Uint8Array(1))
          yield* disk.sync("a")
          yield* Effect.promise(() => FileSystem.rm(folder, { recursive: true }))
          yield* disk.append("a", new Uint8Array(1))
          assert.strictEqual((yield* Effect.flip(disk.sync("a"))).reason, "NotFound")
        }))
    }))

  it.effect.skipIf(isRoot)(
    "must be writable (skipped as root, who may write anywhere)",
    () =>
      Effect.gen(function*() {
        const folder = yield* temporaryFolder
        yield* Effect.promise(() => FileSystem.chmod(folder, 0o500))
        const storage = NodeDisk.layerStorage(folder, StorageContract.options)
        const error = yield* Effect.flip(Effect.provide(Effect.asVoid(Storage), storage))
        assert.strictEqual(error.reason, "ReadOnly")
        assert.include(error.message, folder)
      })
  )
})
