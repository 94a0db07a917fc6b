/**
 * The data folder on a mock of Windows. It has the differences that the documentation of Node.js
 * and the sources of libuv describe; no test has run on Windows itself.
 */
import { afterEach, assert, beforeEach, describe, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import FileSystem from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import Net from "node:net"
import * as Path from "node:path"
import * as FolderLock from "../../src/live/FolderLock.ts"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import * as StorageContract from "../node/log/StorageContract.ts"
import * as DiskContract from "../sim/disk/DiskContract.ts"
import { temporaryFolder } from "./TemporaryFolder.ts"

const errorOf = (code: string) => Object.assign(new Error(code), { code })

const PIPES = "\\\\.\\pipe\\"

/** An abstract socket of Linux is like a named pipe: it has one owner, and ends with it. */
const socketOf = (pipe: string): string => `\0${pipe}`

/** Only names of pipes can be listened on ("IPC support" in the documentation of `node:net`). */
const mockPipes = (): void => {
  const { listen } = Net.Server.prototype
  const { connect } = Net
  vi.spyOn(Net.Server.prototype, "listen").mockImplementation(
    function(this: Net.Server, { path }: { path: string }, listening) {
      if (path.startsWith(PIPES)) return listen.call(this, socketOf(path), listening)
      queueMicrotask(() => this.emit("error", errorOf("EACCES")))
      return this
    }
  )
  vi.spyOn(Net, "connect").mockImplementation((path) => connect(socketOf(path)))
}

/**
 * libuv opens neither a folder nor a file for appending with the right to write its data. Windows
 * requires that right to sync the first and to truncate the second.
 */
const mockRights = (): void => {
  const { close, fsync, ftruncate, openSync } = FileSystem
  const appending = new Set<number>()
  vi.spyOn(FileSystem, "openSync").mockImplementation((path, flags, mode) => {
    const handle = openSync(path, flags, mode)
    if (Number(flags) & FileSystem.constants.O_APPEND) appending.add(handle)
    return handle
  })
  vi.spyOn(FileSystem, "close").mockImplementation((handle, done) => {
    appending.delete(handle)
    close(handle, done)
  })
  vi.spyOn(FileSystem, "fsync").mockImplementation((handle, done) =>
    FileSystem.fstatSync(handle).isDirectory() ? done(errorOf("EPERM")) : fsync(handle, done)
  )
  const truncate = (handle: number, size: number, done: FileSystem.NoParamCallback) =>
    appending.has(handle) ? done(errorOf("EPERM")) : ftruncate(handle, size, done)
  vi.spyOn(FileSystem, "ftruncate").mockImplementation(truncate as typeof ftruncate)
}

describe.runIf(process.platform === "linux")("on Windows", () => {
  beforeEach(() => {
    vi.spyOn(process, "platform", "get").mockReturnValue("win32")
    mockPipes()
    mockRights()
    syncBuiltinESMExports()
  })
  afterEach(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })

  const newFolder = Effect.map(temporaryFolder, (parent) => Path.join(parent, "new", "folder"))

  DiskContract.contract("a folder", Effect.map(newFolder, NodeDisk.layer))

  StorageContract.contract(
    "the write-ahead log in a folder",
    Effect.map(newFolder, (folder) => (options) => NodeDisk.layerStorage(folder, options))
  )

  it.effect("a folder has one holder at a time, in whichever case its path is written", () =>
    Effect.gen(function*() {
      const parent = yield* temporaryFolder
      const make = (name: string) => FileSystem.mkdirSync(`${parent}/${name}`, { recursive: true })!
      const [folder, same, other] = [make("data"), make("DATA"), make("other")]
      yield* Effect.scoped(Effect.gen(function*() {
        yield* FolderLock.acquire(folder)
        assert.strictEqual(yield* FolderLock.stateOf(folder), "Held")
        assert.strictEqual((yield* Effect.flip(FolderLock.acquire(same))).reason, "Locked")
        yield* FolderLock.acquire(other)
      }))
      assert.strictEqual(yield* FolderLock.stateOf(folder), "Free")
      yield* FolderLock.acquire(folder)
    }))
})
