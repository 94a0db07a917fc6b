/** Files that a mock of a virus scanner has open. */
import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import FileSystem from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { join } from "node:path"
import * as OutputFile from "../../src/cli/backup/OutputFile.ts"
import * as BusyFile from "../../src/live/BusyFile.ts"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import * as SystemTime from "../../src/live/SystemTime.ts"
import * as StorageFailure from "../../src/node/log/StorageFailure.ts"
import { Disk } from "../../src/service/Disk.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

/** Makes the next `count` calls fail. Returns the pauses, which take no time. */
const refuse = (
  call: "rename" | "unlink",
  code: string,
  count: number,
  platform: NodeJS.Platform = "win32"
): ReadonlyArray<number> => {
  const pauses: Array<number> = []
  const real = FileSystem[call]
  vi.spyOn(process, "platform", "get").mockReturnValue(platform)
  vi.spyOn(FileSystem, call).mockImplementation((...given: Array<unknown>) => {
    if (pauses.length >= count) return Reflect.apply(real, FileSystem, given)
    const done = given.at(-1) as FileSystem.NoParamCallback
    // Only for this call: other timers of the worker are no pauses.
    const after = vi.spyOn(SystemTime, "after").mockImplementation((millis, work) => {
      pauses.push(millis)
      SystemTime.afterIo(work)
      return () => {}
    })
    done(Object.assign(new Error(code), { code }))
    after.mockRestore()
  })
  syncBuiltinESMExports()
  return pauses
}

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

const diskWithFile = Effect.gen(function*() {
  const disk = Context.get(yield* Layer.build(NodeDisk.layer(yield* temporaryFolder)), Disk)
  yield* disk.append("old", Uint8Array.of(1))
  return disk
})

describe("a file that another program has open", () => {
  it.effect.each(["EACCES", "EBUSY", "EPERM"])(
    "is renamed after %s",
    (code) =>
      Effect.gen(function*() {
        const disk = yield* diskWithFile
        refuse("rename", code, 3)
        yield* disk.rename("old", "new")
        expect(yield* disk.list).toEqual(["new"])
      })
  )

  it.effect("is removed", () =>
    Effect.gen(function*() {
      const disk = yield* diskWithFile
      refuse("unlink", "EBUSY", 3)
      yield* disk.remove("old")
      expect(yield* disk.list).toEqual([])
    }))

  it.effect("becomes the backup or the export", () =>
    Effect.gen(function*() {
      const path = join(yield* temporaryFolder, "backup")
      const pauses = refuse("rename", "EPERM", 3)
      const kind = { name: "a backup file", isAt: () => Effect.succeed(true) }
      yield* OutputFile.replace(path, kind, (handle) => Effect.promise(() => handle.write("keys")))
      expect([pauses.length, FileSystem.readFileSync(path, "utf8")]).toEqual([3, "keys"])
    }))

  it.effect("is given up after a limited time, with advice", () =>
    Effect.gen(function*() {
      const disk = yield* diskWithFile
      const pauses = refuse("rename", "EPERM", Infinity)
      const error = yield* Effect.flip(disk.rename("old", "new"))
      expect(pauses.reduce((sum, millis) => sum + millis, 0)).toBe(BusyFile.TIMEOUT_MILLIS)
      expect(StorageFailure.fromDisk("data")(error).message).toMatch(/EPERM.* virus scans/)
    }))
})

it.effect.each<[string, NodeJS.Platform]>([["EIO", "win32"], ["EPERM", "linux"]])(
  "a rename is not repeated after %s on %s",
  ([code, platform]) =>
    Effect.gen(function*() {
      const disk = yield* diskWithFile
      refuse("rename", code, 1, platform)
      expect((yield* Effect.flip(disk.rename("old", "new"))).cause).toMatchObject({ code })
    })
)
