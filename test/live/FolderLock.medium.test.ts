import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import type { ChildProcess } from "node:child_process"
import { spawn } from "node:child_process"
import { once } from "node:events"
import * as FileSystem from "node:fs/promises"
import * as Net from "node:net"
import * as Path from "node:path"
import * as FolderLock from "../../src/live/FolderLock.ts"
import * as StorageFailure from "../../src/node/log/StorageFailure.ts"
import { isInstalled } from "../Installed.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

/** Tries to lock the folder. Returns the result, and an effect that releases the lock. */
const hold = (folder: string) =>
  Effect.gen(function*() {
    const scope = yield* Scope.make()
    const exit = yield* Effect.exit(Scope.provide(FolderLock.acquire(folder), scope))
    yield* Effect.addFinalizer(() => Scope.close(scope, Exit.void))
    return { exit, release: Scope.close(scope, Exit.void) }
  })

const assertHeld = (folder: string) =>
  Effect.map(Effect.flip(Effect.scoped(FolderLock.acquire(folder))), (error) => {
    assert.strictEqual(error.reason, "Locked")
    assert.strictEqual(error.file, folder)
  }).pipe(Effect.catch(() => Effect.die("it was not held")))

const assertFree = (folder: string) => Effect.orDie(Effect.scoped(FolderLock.acquire(folder)))

const filesIn = (folder: string) => Effect.promise(() => FileSystem.readdir(folder))

const exited = (child: ChildProcess) => Effect.promise(() => once(child, "exit"))

/** Starts another process that locks the folder. */
const holder = (folder: string) =>
  Effect.acquireRelease(
    Effect.promise(async () => {
      const script = Path.join(import.meta.dirname, "FolderHolder.ts")
      const child = spawn(process.execPath, [script, folder], {
        stdio: ["ignore", "pipe", "inherit"]
      })
      await once(child.stdout, "data")
      return child
    }),
    (child) => Effect.sync(() => child.kill("SIGKILL"))
  )

describe("a folder lock", () => {
  it.effect("has one holder at a time, until it is released", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const first = yield* hold(folder)
      assert.isTrue(Exit.isSuccess(first.exit))
      yield* assertHeld(folder)
      yield* assertHeld(folder)
      yield* first.release
      assert.deepStrictEqual(yield* filesIn(folder), [])
      yield* assertFree(folder)
    }))

  it.effect("has at most one holder under concurrent attempts, and is free after that", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      for (let round = 0; round < 10; round++) {
        const all = yield* Effect.replicateEffect(hold(folder), 8, { concurrency: "unbounded" })
        const holding = all.filter(({ exit }) => Exit.isSuccess(exit))
        assert.isAtMost(holding.length, 1)
        yield* Effect.forEach(all, ({ release }) => release)
        yield* assertFree(folder)
      }
    }))

  it.effect(
    "is held by another process until it dies, even while that is stopped",
    () =>
      Effect.gen(function*() {
        const folder = yield* temporaryFolder
        const child = yield* holder(folder)
        yield* assertHeld(folder)
        child.kill("SIGSTOP")
        yield* assertHeld(folder)
        child.kill("SIGKILL")
        yield* exited(child)
        assert.lengthOf(yield* filesIn(folder), 1)
        yield* assertFree(folder)
        assert.deepStrictEqual(yield* filesIn(folder), [])
      }),
    20_000
  )

  it.effect("works for a path that is too long for a socket", () =>
    Effect.gen(function*() {
      const folder = Path.join(yield* temporaryFolder, "long".repeat(40))
      yield* Effect.promise(() => FileSystem.mkdir(folder))
      const first = yield* hold(folder)
      assert.isTrue(Exit.isSuccess(first.exit))
      assert.deepStrictEqual(yield* filesIn(folder), [])
      yield* assertHeld(folder)
      yield* first.release
      yield* assertFree(folder)
    }))

  it.effect.each(["short", "long".repeat(40)])(
    "is the same for a symbolic link to the folder: %s",
    (name) =>
      Effect.gen(function*() {
        const folder = Path.join(yield* temporaryFolder, name)
        const other = Path.join(yield* temporaryFolder, "link")
        yield* Effect.promise(() => FileSystem.mkdir(folder))
        yield* Effect.promise(() => FileSystem.symlink(folder, other))
        yield* hold(folder)
        yield* assertHeld(other)
      })
  )

  it.effect.each(["short", "long".repeat(40)])(
    "says whether this process or another one holds it: %s",
    (name) =>
      Effect.gen(function*() {
        const folder = Path.join(yield* temporaryFolder, name)
        yield* Effect.promise(() => FileSystem.mkdir(folder))
        const refusal = Effect.map(
          Effect.flip(Effect.scoped(FolderLock.acquire(folder))),
          (error) => StorageFailure.fromDisk(folder)(error).message
        )
        const first = yield* hold(folder)
        assert.include(yield* refusal, "this process has already opened")
        yield* first.release
        yield* holder(folder)
        for (const message of [yield* refusal, yield* refusal]) {
          assert.include(message, "another running node")
        }
      }),
    20_000
  )

  it.effect("does not remove a file with the name of a lock", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      yield* Effect.promise(() => FileSystem.writeFile(Path.join(folder, "lock-1"), "mine"))
      yield* assertFree(folder)
      assert.deepStrictEqual(yield* filesIn(folder), ["lock-1"])
    }))
})

/**
 * Simulates a file system without sockets, such as Windows and macOS folders that WSL and Docker
 * Desktop mount.
 */
const holdNoSockets = () =>
  vi.spyOn(Net.Server.prototype, "listen").mockImplementation(function(this: Net.Server) {
    const cause = Object.assign(new Error("listen ENOTSUP"), { code: "ENOTSUP" })
    queueMicrotask(() => this.emit("error", cause))
    return this
  })

describe("a folder lock on a file system without sockets", () => {
  const hasFlock = isInstalled("flock")

  afterEach(() => {
    vi.restoreAllMocks()
    vi.unstubAllEnvs()
  })

  it.effect.runIf(hasFlock)(
    "has one holder at a time, and leaves no file",
    () =>
      Effect.gen(function*() {
        const folder = yield* temporaryFolder
        holdNoSockets()
        const all = yield* Effect.replicateEffect(hold(folder), 4, { concurrency: "unbounded" })
        assert.lengthOf(all.filter(({ exit }) => Exit.isSuccess(exit)), 1)
        yield* assertHeld(folder)
        assert.strictEqual(yield* FolderLock.stateOf(folder), "Held")
        yield* Effect.forEach(all, ({ release }) => release)
        assert.strictEqual(yield* FolderLock.stateOf(folder), "Free")
        yield* assertFree(folder)
        assert.deepStrictEqual(yield* filesIn(folder), [])
      })
  )

  it.effect.runIf(hasFlock)(
    "is not available while another process holds it by a socket",
    () =>
      Effect.gen(function*() {
        const folder = yield* temporaryFolder
        yield* hold(folder)
        holdNoSockets()
        yield* assertHeld(folder)
      })
  )

  it.effect("fails with the reason if the system has no other lock, either", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      holdNoSockets()
      vi.stubEnv("PATH", folder)
      const error = yield* Effect.flip(Effect.scoped(FolderLock.acquire(folder)))
      assert.strictEqual(error.reason, "Unlockable")
      assert.match(
        String(error.cause),
        /sockets do not work in this folder \(listen ENOTSUP\), and/
      )
      const { message } = StorageFailure.fromDisk(folder)(error)
      assert.match(
        message,
        /cannot be locked: sockets do not work .* Without a lock, .* Install the command "flock"/
      )
    }))
})
