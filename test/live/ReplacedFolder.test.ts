/** Another folder takes the place of a data folder that is open. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Logger, Scope } from "effect"
import { TestClock } from "effect/testing"
import * as FileSystem from "node:fs"
import { dirname, join } from "node:path"
import { onTestFinished, vi } from "vitest"
import * as NodeFolder from "../../src/cli/NodeFolder.ts"
import { Watch } from "../../src/live/LostFile.ts"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import * as DataFolder from "../../src/node/log/DataFolder.ts"
import { Disk } from "../../src/service/Disk.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

const { mkdirSync, renameSync } = FileSystem
const SEGMENT = "000000000001.log"
const BYTE = Uint8Array.of(7)
const OPTIONS = { clusterId: "0".repeat(16), nodeId: "n1", members: {} }

const filesOf = (folder: string) =>
  FileSystem.readdirSync(folder).filter((file) => !file.startsWith("lock-")).sort()

const transfer = (from: string, to: string, how = FileSystem.copyFileSync as typeof renameSync) => {
  mkdirSync(to, { recursive: true })
  for (const file of filesOf(from)) how(join(from, file), join(to, file))
}

/** The message of the refusal, if there is one. */
const start = (folder: string) =>
  DataFolder.open(OPTIONS).pipe(
    Effect.provide(NodeDisk.layer(folder)),
    Effect.match({ onFailure: ({ message }) => message, onSuccess: () => "starts" })
  )

const REFUSED = /lacks the end of the log.* delete the file "replaced" .* to accept the loss/

/** An open folder, and a copy that lacks its last write. */
const opened = Effect.gen(function*() {
  const root = yield* temporaryFolder
  const [folder, copy, old] = [join(root, "data/n1"), join(root, "copy"), join(root, "old")]
  const logged: Array<string> = []
  const scope = yield* Effect.acquireRelease(Scope.make(), Scope.close)
  const logger = Logger.layer([Logger.make((it) => logged.push(`${it.message}`))])
  const context = yield* Effect.provide(Layer.buildWithScope(NodeDisk.layer(folder), scope), logger)
  const disk = yield* Effect.provide(Effect.andThen(DataFolder.open(OPTIONS), Disk), context)
  yield* Effect.all([disk.append("a", BYTE), disk.append(SEGMENT, BYTE)])
  transfer(folder, copy)
  yield* disk.append(SEGMENT, BYTE)
  return { folder, copy, old, disk, logged, close: Scope.close(scope, Exit.void) }
})

/** Lets a second pass, and waits for its check. Returns the number of blocking inspections. */
const idleCheck = Effect.gen(function*() {
  const [looks, inspections] = [
    vi.spyOn(Watch.prototype, "seemsInPlace"),
    vi.spyOn(Watch.prototype, "inspect")
  ]
  onTestFinished(() => [looks, inspections].forEach((spy) => spy.mockRestore()))
  const before = inspections.mock.calls.length
  yield* TestClock.adjust("1 second")
  yield* Effect.promise(async () => looks.mock.results.at(-1)?.value)
  yield* TestClock.adjust(0)
  return inspections.mock.calls.length - before
})

type Opened = Effect.Success<typeof opened>

/** Each returns the path of the original's files. */
const swaps = {
  "a copy": ({ copy, folder, old }) => (renameSync(folder, old), renameSync(copy, folder), old),
  "an empty folder": ({ folder, old }) => (renameSync(folder, old), mkdirSync(folder), old),
  "a link to a copy": ({ copy, folder, old }) => {
    renameSync(folder, old)
    FileSystem.symlinkSync(copy, folder)
    return old
  },
  "an empty parent": ({ folder, old }) => {
    renameSync(dirname(folder), old)
    mkdirSync(dirname(folder))
    return join(old, "n1")
  },
  "itself without its files": ({ folder, old }) => (transfer(folder, old, renameSync), old)
} satisfies Record<string, (opened: Opened) => string>

describe.skipIf(process.platform === "win32")("a folder that is replaced", () => {
  it.effect.each(Object.entries(swaps))(
    "by %s stays whole, and only the replacement is refused",
    ([, swap]) =>
      Effect.gen(function*() {
        const made = yield* opened
        const { close, disk, folder } = made
        const original = swap(made)
        const before = FileSystem.existsSync(folder) ? filesOf(folder) : []
        expect((yield* Effect.flip(disk.append("peers.new", BYTE))).reason).toBe("Replaced")
        expect((yield* Effect.flip(disk.append(SEGMENT, BYTE))).reason).toBe("Replaced")
        yield* close
        expect(filesOf(folder)).toEqual([...before, "replaced"])
        expect(yield* NodeFolder.choose(dirname(folder), "n1")).toBe(folder)
        expect(yield* start(folder)).toMatch(REFUSED)
        expect(filesOf(original)).toEqual([SEGMENT, "a", "identity"])
        expect(yield* start(original)).toBe("starts")
      })
  )

  it.effect.each(
    Object.entries<(made: Opened) => Effect.Effect<unknown, unknown>>({
      "a sync": ({ disk }) => Effect.flip(disk.sync(SEGMENT)),
      "a rename": ({ disk }) => Effect.flip(disk.rename("a", "b")),
      "a removal": ({ disk }) => Effect.flip(disk.remove("a")),
      "a truncation": ({ disk }) => Effect.flip(disk.truncate("a", 0)),
      "an idle second": () => idleCheck,
      "the shutdown": ({ close }) => close
    })
  )("is noticed by %s", ([, act]) =>
    Effect.gen(function*() {
      const made = yield* opened
      swaps["a copy"](made)
      yield* act(made)
      expect(filesOf(made.folder)).toEqual([SEGMENT, "a", "identity", "replaced"])
    }))

  it.effect("is looked for without a blocking call, which a hung disk would never end", () =>
    Effect.gen(function*() {
      yield* opened
      expect(yield* idleCheck).toBe(0)
    }))

  it.effect("passes its mark on to a folder that replaces it in turn", () =>
    Effect.gen(function*() {
      const made = yield* opened
      swaps["an empty folder"](made)
      yield* idleCheck
      FileSystem.rmSync(made.folder, { recursive: true })
      renameSync(made.copy, made.folder)
      yield* idleCheck
      expect([filesOf(made.folder).includes("replaced"), made.logged.length]).toEqual([true, 1])
    }))

  const marked = Effect.tap(opened, (made) => (swaps["a copy"](made), made.close))

  it.effect.each([["moved", renameSync], ["copied", undefined]] as const)(
    "loses its mark when the original's files are %s back",
    ([, how]) =>
      Effect.gen(function*() {
        const { folder, old } = yield* marked
        transfer(old, folder, how)
        expect(yield* start(folder)).toBe("starts")
        expect(filesOf(folder)).not.toContain("replaced")
      })
  )

  it.effect("keeps its mark in a copy, and with other entries, until the mark is deleted", () =>
    Effect.gen(function*() {
      const { copy, folder } = yield* marked
      transfer(folder, copy)
      FileSystem.appendFileSync(join(copy, SEGMENT), "other entries")
      expect(yield* start(copy)).toMatch(REFUSED)
      FileSystem.truncateSync(join(copy, "replaced"))
      expect(yield* start(copy)).toMatch(REFUSED)
      FileSystem.rmSync(join(copy, "replaced"))
      expect(yield* start(copy)).toBe("starts")
    }))

  it.effect("is marked if its files were moved to another disk, which deletes them", () =>
    Effect.gen(function*() {
      const { disk, folder } = yield* opened
      for (const file of filesOf(folder)) FileSystem.rmSync(join(folder, file))
      expect((yield* Effect.flip(disk.sync(SEGMENT))).reason).toBe("NotFound")
      expect(filesOf(folder)).toEqual(["replaced"])
    }))

  it.effect("says so if it cannot be marked", () =>
    Effect.gen(function*() {
      const made = yield* opened
      mkdirSync(join(made.copy, "replaced"))
      swaps["a copy"](made)
      yield* made.close
      expect(made.logged).toEqual([expect.stringMatching(/stop the service, because nothing/)])
    }))

  it.effect("by nothing stays in use, and gets no mark", () =>
    Effect.gen(function*() {
      const { close, disk, folder, logged, old } = yield* opened
      renameSync(folder, old)
      yield* Effect.all([disk.append(SEGMENT, BYTE), disk.sync(SEGMENT), close])
      expect([logged, FileSystem.existsSync(folder)]).toEqual([[], false])
    }))
})
