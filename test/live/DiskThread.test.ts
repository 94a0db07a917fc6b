import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { closeSync, openSync, readFileSync } from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import Threads from "node:worker_threads"
import * as DiskThread from "../../src/live/DiskThread.ts"
import * as SystemError from "../../src/live/SystemError.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

const opened = (path: string) =>
  Effect.acquireRelease(
    Effect.sync(() => openSync(path, "a")),
    (handle) => Effect.sync(() => closeSync(handle))
  )

const outcome = (call: (done: (error: Error | null) => void) => void) =>
  Effect.callback<Error | null>((resume) => call((error) => resume(Effect.succeed(error))))

describe("the thread of the log", () => {
  afterEach(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })

  it.effect("appends a part of a buffer, and leaves the buffer to its owner", () =>
    Effect.gen(function*() {
      const path = `${yield* temporaryFolder}/file`
      const [handle, thread] = [yield* opened(path), yield* DiskThread.make]
      const bytes = new TextEncoder().encode("abcd")
      assert.isNull(yield* outcome((done) => thread.append(handle, bytes.subarray(1, 3), done)))
      assert.isNull(yield* outcome((done) => thread.append(handle, bytes, done)))
      assert.isNull(yield* outcome((done) => thread.fdatasync(handle, done)))
      assert.strictEqual(readFileSync(path, "utf8"), "bcabcd")
    }))

  it.effect("appends more than its buffer holds, to two files at once", () =>
    Effect.gen(function*() {
      const [folder, thread] = [yield* temporaryFolder, yield* DiskThread.make]
      yield* Effect.forEach(["one", "other"], (name) =>
        Effect.gen(function*() {
          const [handle, bytes] = [yield* opened(`${folder}/${name}`), Buffer.alloc(9e6, name)]
          assert.isNull(yield* outcome((done) => thread.append(handle, bytes, done)))
          assert.isTrue(bytes.equals(readFileSync(`${folder}/${name}`)))
        }), { concurrency: "unbounded" })
    }))

  it.effect("reports an error with its code, to the call that has caused it", () =>
    Effect.gen(function*() {
      const handle = yield* opened(`${yield* temporaryFolder}/file`)
      const thread = yield* DiskThread.make
      const errors = yield* Effect.forEach(
        [handle, 2 ** 30, handle],
        (each) => outcome((done) => thread.fsync(each, done)),
        { concurrency: "unbounded" }
      )
      assert.deepStrictEqual(errors.map(SystemError.codeOf), [undefined, "EBADF", undefined])
    }))

  it.effect("fails calls after it has ended", () =>
    Effect.gen(function*() {
      const handle = yield* opened(`${yield* temporaryFolder}/file`)
      const thread = yield* Effect.scoped(DiskThread.make)
      assert.match(String(yield* outcome((done) => thread.fsync(handle, done))), /has exited/)
    }))

  it.effect("is replaced by the thread pool, with a warning, if it cannot be started", () =>
    Effect.gen(function*() {
      vi.spyOn(Threads, "Worker").mockImplementation(function() {
        throw new Error("Worker initialization failure")
      })
      syncBuiltinESMExports()
      const logged: Array<unknown> = []
      const logger = Logger.make(({ message }) => logged.push(message))
      const calls = yield* Effect.provide(DiskThread.make, Logger.layer([logger]))
      assert.strictEqual(calls, DiskThread.pool)
      assert.match(logged.join(), /initialization failure.*thread pool.*UV_THREADPOOL_SIZE/)
    }))
})
