import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import { Effect, Logger } from "effect"
import FileSystem from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { join } from "node:path"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import * as StorageFailure from "../../src/node/log/StorageFailure.ts"
import { Disk } from "../../src/service/Disk.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

const { copyFileSync, renameSync } = FileSystem
const SEGMENT = "000000000001.log"
const BYTE = new Uint8Array(1)
const REPLACED = /was replaced by a copy .* Do not start it from the copy/

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

type Stat = (...given: Array<unknown>) => FileSystem.BigIntStats
type Change = (stats: FileSystem.BigIntStats) => object

/** Changes what the system reports about paths, and about open files. */
const report = (ofPath: Change, ofHandle: Change = () => ({})) => {
  for (const [name, change] of [["statSync", ofPath], ["fstatSync", ofHandle]] as const) {
    const real = FileSystem[name] as Stat
    vi.spyOn(FileSystem as unknown as Record<string, Stat>, name).mockImplementation((...given) => {
      const stats = real(...given)
      return typeof stats.ino === "bigint" ? Object.assign(stats, change(stats)) : stats
    })
  }
  syncBuiltinESMExports()
}

/**
 * Writes a file, copies it, and writes `laterBytes` more. After `change`, it writes `nextBytes` and
 * syncs. Returns the error of that sync, and what was logged until the folder was closed.
 */
const after = (change: (path: string, copy: string) => void, laterBytes = 1, nextBytes = 1) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const [path, copy] = [join(folder, SEGMENT), join(folder, "copy")]
    const logged: Array<string> = []
    const logger = Logger.make(({ message }) => logged.push(String(message)))
    const error = yield* Effect.gen(function*() {
      const disk = yield* Disk
      yield* disk.append(SEGMENT, BYTE)
      copyFileSync(path, copy)
      yield* disk.append(SEGMENT, new Uint8Array(laterBytes))
      yield* disk.sync(SEGMENT)
      change(path, copy)
      yield* disk.append(SEGMENT, new Uint8Array(nextBytes))
      yield* disk.sync(SEGMENT)
    }).pipe(
      Effect.provide(NodeDisk.layer(folder)),
      Effect.match({
        onFailure: (error) => StorageFailure.fromDisk(folder)(error).message,
        onSuccess: () => undefined
      }),
      Effect.provide(Logger.layer([logger]))
    )
    return { error, logged }
  })

const replace = (path: string, copy: string) => renameSync(copy, path)

const swap = (path: string, copy: string) => {
  renameSync(path, `${path}.old`)
  renameSync(copy, path)
}

describe.skipIf(process.platform === "win32")("an open file", () => {
  it.effect.each(
    [
      ["is deleted for a copy", replace, 1, 1],
      ["is deleted for a copy that has all its bytes", replace, 0, 0],
      ["is moved aside for a copy", swap, 1, 1],
      [
        "is moved aside for a longer file",
        (path: string, copy: string) => {
          FileSystem.appendFileSync(copy, "longer")
          swap(path, copy)
        },
        1,
        1
      ],
      ["is overwritten by a copy", (path: string, copy: string) => copyFileSync(copy, path), 1, 1],
      [
        "is overwritten after a long append",
        (path: string, copy: string) => {
          copyFileSync(copy, path)
        },
        300_000,
        300_000
      ]
    ] as const
  )("that %s fails the next sync", ([, change, laterBytes, nextBytes]) =>
    Effect.gen(function*() {
      expect((yield* after(change, laterBytes, nextBytes)).error).toMatch(REPLACED)
    }))

  it.effect("that is replaced is reported when the folder is closed", () =>
    Effect.gen(function*() {
      expect((yield* after(swap)).logged).toEqual([expect.stringMatching(REPLACED)])
    }))

  it.effect.each(
    [
      ["on another device", { dev: 1n, ino: 1n }, { dev: 2n, ino: 1n }],
      ["beyond 2^53", { ino: 2n ** 60n }, { ino: 2n ** 60n + 1n }]
    ] as const
  )("is told from a copy whose number is %s", ([, named, open]) =>
    Effect.gen(function*() {
      report(() => named, () => open)
      expect((yield* after(swap)).error).toMatch(REPLACED)
    }))

  it.effect("is told from a copy of the same size by its time of birth", () =>
    Effect.gen(function*() {
      report(() => ({ birthtimeNs: 2n }), () => ({ birthtimeNs: 1n }))
      expect((yield* after(swap, 0, 0)).error).toMatch(REPLACED)
    }))

  const otherNumber = ({ ino }: { ino: bigint }) => ({ ino: ino + 1n })
  const noLinks = () => ({ nlink: 0n })

  it.effect.each(
    [
      ["its number changes later", () => report(otherNumber)],
      ["its device changes later", () => report(({ dev }) => ({ dev: dev + 1n }))],
      ["its number changes, and no file has links", () => {
        report((stats) => ({ ...otherNumber(stats), ...noLinks() }), noLinks)
      }],
      ["its number changes, and another thread appends during the check", (path: string) => {
        report((stats) => {
          FileSystem.appendFileSync(path, "x")
          return { ...otherNumber(stats), size: stats.size + 1n }
        })
      }]
    ] as const
  )("stays in use if %s", ([, change]) =>
    Effect.gen(function*() {
      expect(yield* after(change)).toEqual({ error: undefined, logged: [] })
    }))
})
