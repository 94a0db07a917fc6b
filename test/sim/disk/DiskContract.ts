/**
 * Tests that every implementation of `Disk` must pass. A disk in a `Place` can be opened several
 * times, as by a node that restarts.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Layer, type Scope } from "effect"
import type { DiskError } from "../../../src/service/Disk.ts"
import { Disk } from "../../../src/service/Disk.ts"

export type DiskSource = Effect.Effect<Layer.Layer<Disk, DiskError>, never, Scope.Scope>

const bytes = (...values: ReadonlyArray<number>): Uint8Array => Uint8Array.from(values)

const sorted = (files: ReadonlyArray<string>): ReadonlyArray<string> => [...files].sort()

export const contract = (name: string, source: DiskSource): void => {
  const spec = (title: string, run: Effect.Effect<void, DiskError, Disk>) =>
    it.effect(title, () => Effect.flatMap(source, (layer) => Effect.provide(run, layer)))

  const fails = (reason: DiskError["reason"], run: Effect.Effect<unknown, DiskError, Disk>) =>
    run.pipe(
      Effect.flip,
      Effect.catch(() => Effect.die("it did not fail")),
      Effect.map((error) => assert.strictEqual(error.reason, reason))
    )

  describe(`${name}, as a disk,`, () => {
    spec(
      "is empty at first",
      Effect.gen(function*() {
        const disk = yield* Disk
        assert.deepStrictEqual(yield* disk.list, [])
      })
    )

    spec(
      "appends to a file",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* disk.append("a", bytes(1, 2))
        yield* disk.append("b", bytes(9))
        yield* disk.append("a", bytes(3))
        yield* disk.sync("a")
        yield* disk.append("a", bytes())
        assert.deepStrictEqual(yield* disk.read("a"), bytes(1, 2, 3))
        assert.deepStrictEqual(sorted(yield* disk.list), ["a", "b"])
      })
    )

    spec(
      "appends and syncs in one call if the file exists",
      Effect.gen(function*() {
        const disk = yield* Disk
        const add = (file: string, content: Uint8Array) =>
          Effect.callback<void, DiskError>((resume) =>
            disk.appendAndSync(file, content, (error) => resume(error ?? Effect.void))
          )
        yield* disk.append("a", bytes(1))
        yield* add("a", bytes(2, 3))
        yield* add("a", bytes(4))
        assert.deepStrictEqual(yield* disk.read("a"), bytes(1, 2, 3, 4))
      })
    )

    spec(
      "reads written data from the medium, synced or not",
      Effect.gen(function*() {
        const disk = yield* Disk
        const long = Uint8Array.from({ length: 5_000_000 }, (_, at) => at % 251)
        yield* disk.append("a", long)
        assert.deepStrictEqual(yield* disk.readBack("a"), long)
        yield* disk.sync("a")
        yield* disk.append("a", bytes(1))
        assert.deepStrictEqual((yield* disk.readBack("a")).subarray(-2), bytes(long.at(-1)!, 1))
        yield* disk.append("b", bytes())
        assert.deepStrictEqual(yield* disk.readBack("b"), bytes())
        yield* fails("NotFound", disk.readBack("c"))
      })
    )

    spec(
      "keeps the written data if the caller changes its buffer",
      Effect.gen(function*() {
        const disk = yield* Disk
        const buffer = bytes(0, 1, 2, 3)
        yield* disk.append("a", buffer.subarray(1, 3))
        buffer.fill(7)
        const read = yield* disk.read("a")
        yield* disk.append("a", bytes(4))
        assert.deepStrictEqual(read, bytes(1, 2))
      })
    )

    spec(
      "reads a part of a file into the caller's buffer",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* disk.append("a", bytes(1, 2, 3, 4, 5))
        const target = bytes(9, 9, 9)
        assert.strictEqual(yield* disk.readPart("a", 1, target), 3)
        assert.deepStrictEqual(target, bytes(2, 3, 4))
        assert.strictEqual(yield* disk.readPart("a", 4, target), 1)
        assert.deepStrictEqual(target, bytes(5, 3, 4))
        assert.strictEqual(yield* disk.readPart("a", 7, target), 0)
        yield* fails("NotFound", disk.readPart("b", 0, target))
      })
    )

    spec(
      "returns a Uint8Array, not a Buffer",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* disk.append("a", bytes(1, 2, 3))
        const read = yield* disk.read("a")
        const slice = read.slice(1)
        read.fill(0)
        assert.deepStrictEqual(slice, bytes(2, 3))
        assert.deepStrictEqual(yield* disk.read("a"), bytes(1, 2, 3))
      })
    )

    spec(
      "truncates a file, and appends after the new end",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* disk.append("a", bytes(1, 2, 3))
        yield* disk.truncate("a", 1)
        yield* disk.append("a", bytes(4))
        yield* disk.sync("a")
        assert.deepStrictEqual(yield* disk.read("a"), bytes(1, 4))
        yield* disk.truncate("a", 0)
        assert.deepStrictEqual(yield* disk.read("a"), bytes())
      })
    )

    spec(
      "replaces one file with another, and can then use both names",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* disk.append("a", bytes(1))
        yield* disk.append("b", bytes(2))
        yield* disk.rename("a", "b")
        yield* disk.syncDirectory
        assert.deepStrictEqual(yield* disk.list, ["b"])
        yield* disk.append("b", bytes(3))
        yield* disk.append("a", bytes(4))
        assert.deepStrictEqual(yield* disk.read("b"), bytes(1, 3))
        assert.deepStrictEqual(yield* disk.read("a"), bytes(4))
      })
    )

    spec(
      "removes a file, and can create another one with the same name",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* disk.append("a", bytes(1))
        yield* disk.remove("a")
        yield* disk.syncDirectory
        assert.deepStrictEqual(yield* disk.list, [])
        yield* disk.append("a", bytes(2))
        assert.deepStrictEqual(yield* disk.read("a"), bytes(2))
      })
    )

    spec(
      "reports a missing file",
      Effect.gen(function*() {
        const disk = yield* Disk
        yield* fails("NotFound", disk.read("a"))
        yield* fails("NotFound", disk.sync("a"))
        yield* fails("NotFound", disk.truncate("a", 0))
        yield* fails("NotFound", disk.rename("a", "b"))
        yield* fails("NotFound", disk.remove("a"))
        assert.deepStrictEqual(yield* disk.list, [])
      })
    )

    it.effect("keeps its files when it is opened again", () =>
      Effect.gen(function*() {
        const layer = yield* source
        yield* Effect.provide(Effect.flatMap(Disk, (disk) => disk.append("a", bytes(1))), layer)
        const read = Effect.gen(function*() {
          const disk = yield* Disk
          yield* disk.sync("a")
          yield* disk.append("a", bytes(2))
          return yield* disk.read("a")
        })
        assert.deepStrictEqual(yield* Effect.provide(read, layer), bytes(1, 2))
      }))
  })
}
