/** Where the bytes of a backup come from: a file, or a stream that can be read only once. */
import { Effect, Semaphore } from "effect"
import * as Path from "node:path"
import * as FolderReader from "../../live/FolderReader.ts"
import * as InputFile from "../../live/InputFile.ts"
import * as StorageFailure from "../../node/log/StorageFailure.ts"
import { Disk } from "../../service/Disk.ts"
import { CommandError } from "../CommandError.ts"

export interface Source {
  /** For messages. */
  readonly name: string
  /** Fills `target` unless the backup ends before that. Returns the number of bytes. */
  readonly read: (offset: number, target: Uint8Array) => Effect.Effect<number, CommandError>
}

const unreadable = (name: string, cause: unknown): CommandError =>
  new CommandError({ message: `${name} cannot be read: ${StorageFailure.describe(cause)}` })

export const ofFile = (path: string): Source => ({
  name: path,
  read: (offset, target) =>
    Effect.flatMap(Disk, ({ readPart }) => readPart(Path.basename(path), offset, target)).pipe(
      Effect.provide(FolderReader.layer(Path.dirname(path))),
      Effect.mapError(({ cause, reason }) =>
        reason === "NotFound"
          ? new CommandError({ message: `${path} does not exist` })
          : unreadable(path, cause)
      )
    )
})

/** How often a stream is read. For `once`, offsets must not decrease, and little is kept. */
export type Passes = "once" | "again"

/** `next` returns the next piece, or undefined at the end. */
export const ofPieces = (
  name: string,
  next: Effect.Effect<Uint8Array | undefined, CommandError>,
  passes: Passes
): Source => {
  const kept: Array<{ readonly offset: number; readonly bytes: Uint8Array }> = []
  let end = 0
  let failure: CommandError | undefined
  const read: Source["read"] = (offset, target) =>
    Effect.gen(function*() {
      while (end < offset + target.length) {
        if (failure !== undefined) return yield* failure
        const bytes = yield* Effect.tapError(next, (error) => Effect.succeed(failure = error))
        if (bytes === undefined) break
        kept.push({ offset: end, bytes })
        end += bytes.length
        while (passes === "once" && (kept[1]?.offset ?? Infinity) <= offset) kept.shift()
      }
      const first = kept.findLastIndex((piece) => piece.offset <= offset)
      for (const piece of kept.slice(first)) {
        const at = piece.offset - offset
        if (at >= target.length) break
        target.set(piece.bytes.subarray(Math.max(0, -at), target.length - at), Math.max(0, at))
      }
      return Math.max(0, Math.min(target.length, end - offset))
    })
  const oneAtATime = Semaphore.makeUnsafe(1).withPermits(1)
  return { name, read: (offset, target) => oneAtATime(read(offset, target)) }
}

/** The backup that an argument of a command names. */
export const open = (file: string, passes: Passes): Effect.Effect<Source> =>
  Effect.map(Effect.promise(() => InputFile.isStream(file)), (isStream) => {
    if (!isStream) return ofFile(Path.resolve(file))
    const name = InputFile.isStandardInput(file) ? "/dev/stdin" : file
    const pieces = InputFile.open(file)[Symbol.asyncIterator]()
    const next = Effect.tryPromise({
      try: async () => (await pieces.next()).value as Uint8Array | undefined,
      catch: (cause) => unreadable(name, cause)
    })
    return ofPieces(name, next, passes)
  })
