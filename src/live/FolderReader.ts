/**
 * A folder of this machine as a read-only `Disk`. It takes no lock, keeps no file open and creates
 * nothing. Operations that would change the folder fail with `ReadOnly`.
 */
import { Effect, Layer } from "effect"
import * as FileSystem from "node:fs/promises"
import * as Path from "node:path"
import { Disk, DiskError } from "../service/Disk.ts"
import * as DirectRead from "./DirectRead.ts"
import * as SystemError from "./SystemError.ts"

/** Whether the folder exists and contains the file. */
export const holds = (folder: string, file: string): Effect.Effect<boolean> =>
  Effect.flatMap(Disk, ({ list }) => list).pipe(
    Effect.map((files) => files.includes(file)),
    Effect.orElseSucceed(() => false),
    Effect.provide(layer(folder))
  )

export const layer = (folder: string): Layer.Layer<Disk> => {
  const location = Path.resolve(folder)
  const read = (file: string) =>
    Effect.tryPromise({
      try: async () => {
        const bytes = await FileSystem.readFile(Path.join(location, file))
        // Return a plain `Uint8Array`: `slice` of a Buffer returns a view, not a copy.
        return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
      },
      catch: (cause) => SystemError.toDisk("read", file, cause)
    })
  return Layer.succeed(Disk, {
    location,
    bootId: undefined,
    list: Effect.tryPromise({
      try: async () => {
        const found = await FileSystem.readdir(location, { withFileTypes: true })
        return found.filter((each) => each.isFile()).map((each) => each.name)
      },
      catch: (cause) => SystemError.toDisk("list", location, cause)
    }),
    read,
    readBack: (file) => DirectRead.readBack(location, file, read(file)),
    readPart: (file, offset, target) =>
      Effect.tryPromise({
        try: () => readPart(Path.join(location, file), offset, target),
        catch: (cause) => SystemError.toDisk("read", file, cause)
      }),
    append: (file) => refuse("append", file),
    sync: (file) => refuse("sync", file),
    appendAndSync: (file, _, done) => done(refuse("append", file)),
    appendWithoutSync: (file, _, done) => done(refuse("append", file)),
    truncate: (file) => refuse("truncate", file),
    rename: (from) => refuse("rename", from),
    remove: (file) => refuse("remove", file),
    syncDirectory: refuse("syncDirectory", location)
  })
}

const readPart = async (path: string, offset: number, target: Uint8Array): Promise<number> => {
  const handle = await FileSystem.open(path)
  try {
    let at = 0
    while (at < target.length) {
      const { bytesRead } = await handle.read(target, at, target.length - at, offset + at)
      if (bytesRead === 0) break
      at += bytesRead
    }
    return at
  } finally {
    await handle.close()
  }
}

const refuse = (operation: DiskError["operation"], file: string) =>
  new DiskError({ operation, file, reason: "ReadOnly", cause: new Error("it is open read-only") })
