/** While a sync of the log is late, the main thread makes no call on its file system. */
import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import FileSystem from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { LATE_MILLIS, ofFolders } from "../../src/live/LateSync.ts"
import * as DiskMetrics from "../../src/live/metrics/DiskMetrics.ts"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import { Disk } from "../../src/service/Disk.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

const SEGMENT = "000000000001.log"
const BYTE = Uint8Array.of(7)
const WATCHED = ["fstatSync", "openSync", "readdir", "statfsSync", "statSync", "writeSync"] as const

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Begins a sync of `file`, which has taken `millis` so far, and ends with `recover`. */
const syncing = (file: string, millis: number) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const disk = yield* Effect.provide(Disk, yield* Layer.build(NodeDisk.layer(folder)))
    const freeBytes = () => DiskMetrics.rows[0]!.read({ folder })
    const before = freeBytes()
    yield* disk.append(file, BYTE)
    const clock = vi.spyOn(ofFolders.get(folder)!, "now").mockReturnValue(0)
    let end = (): void => {}
    vi.spyOn(FileSystem, "fdatasync").mockImplementationOnce((_, done) => {
      end = () => done(null)
    })
    const spies = WATCHED.map((name) => vi.spyOn(FileSystem, name))
    syncBuiltinESMExports()
    const sync = yield* Effect.tap(Effect.forkChild(disk.sync(file)), Effect.yieldNow)
    clock.mockReturnValue(millis)
    const calls = () => WATCHED.filter((_, at) => spies[at]!.mock.calls.length > 0)
    const recover = Effect.andThen(Effect.sync(() => end()), Fiber.join(sync))
    return { before, calls, disk, freeBytes, recover }
  })

describe("while a sync of the log is late", () => {
  it.effect("appends and reads go on in other threads", () =>
    Effect.gen(function*() {
      const { calls, disk, recover } = yield* syncing(SEGMENT, LATE_MILLIS)
      yield* disk.append(SEGMENT, BYTE)
      const count = yield* disk.readPart(SEGMENT, 0, new Uint8Array(9))
      const made = calls()
      yield* recover
      expect([count, made]).toEqual([2, []])
    }))

  it.effect("the metrics have the last known free space", () =>
    Effect.gen(function*() {
      const { before, calls, freeBytes, recover } = yield* syncing(SEGMENT, LATE_MILLIS)
      const seen = [freeBytes(), calls()]
      yield* recover
      expect(seen).toEqual([before, []])
      expect(calls()).toContain("statfsSync")
    }))

  it.effect("other files wait for its end", () =>
    Effect.gen(function*() {
      const { calls, disk, recover } = yield* syncing(SEGMENT, LATE_MILLIS)
      const others = [disk.append("peers", BYTE), disk.list, disk.read(SEGMENT)]
      const fibers = yield* Effect.forEach(others, (each) => Effect.forkChild(Effect.asVoid(each)))
      const made = yield* Effect.map(Effect.yieldNow, calls)
      yield* Effect.andThen(recover, Fiber.joinAll(fibers))
      expect([made, [...yield* disk.read("peers")]]).toEqual([[], [7]])
    }))
})

it.effect.each([[SEGMENT, LATE_MILLIS - 1], ["snapshot", LATE_MILLIS]] as const)(
  "a small append takes no thread-pool round trip while %s has been syncing for %i ms",
  ([file, millis]) =>
    Effect.gen(function*() {
      const { calls, disk, recover } = yield* syncing(file, millis)
      yield* disk.append(file, BYTE)
      const made = calls()
      yield* recover
      expect(made).toEqual(["writeSync"])
    })
)
