/**
 * A small file that is replaced as a whole, by a rename, so that a crash leaves either the old or
 * the new contents. It is text, so that operators can read it: one line of JSON, and one with the
 * CRC-32 of that line. Every future format must keep this layout, and the number `format` in the
 * JSON.
 */
import { Effect, Schema } from "effect"
import { crc32 } from "node:zlib"
import type { Disk, DiskError } from "../../service/Disk.ts"
import type { StorageError } from "../../service/Storage.ts"
import * as StorageFailure from "./StorageFailure.ts"

/** Name of the temporary file that is written before it replaces `file`. */
export const temporaryOf = (file: string): string => `${file}.new`

const Format = Schema.fromJsonString(Schema.Struct({ format: Schema.Number }))

/** Reads `file`. Fails if it is missing, damaged or in another format. */
export const read = <A>(
  disk: Disk["Service"],
  file: string,
  formatVersion: number,
  contents: Schema.Codec<A, string>
): Effect.Effect<A, DiskError | StorageError> =>
  Effect.gen(function*() {
    const { location } = disk
    const text = new TextDecoder().decode(yield* disk.read(file))
    const line = text.slice(0, text.indexOf("\n"))
    const corrupt = (why: string) => StorageFailure.corrupt(location, file, why)
    if (text !== render(line)) return yield* corrupt("the checksum of the file is wrong")
    const decode = <A>(schema: Schema.Codec<A, string>) =>
      Effect.mapError(Schema.decodeEffect(schema)(line), ({ message }) => corrupt(message))
    const { format } = yield* decode(Format)
    if (format !== formatVersion) return yield* StorageFailure.otherFormat(location, file, format)
    return yield* decode(contents)
  })

/** Replaces `file`. Returns when the new contents are durable. */
export const write = <A>(
  disk: Disk["Service"],
  file: string,
  contents: Schema.Codec<A, string>,
  value: A
): Effect.Effect<void, DiskError> =>
  Effect.gen(function*() {
    const temporary = temporaryOf(file)
    const line = yield* Effect.orDie(Schema.encodeEffect(contents)(value))
    // Remove the file that an interrupted attempt has left.
    if ((yield* disk.list).includes(temporary)) yield* disk.remove(temporary)
    yield* disk.append(temporary, new TextEncoder().encode(render(line)))
    yield* disk.sync(temporary)
    yield* disk.rename(temporary, file)
    yield* disk.syncDirectory
  })

const render = (line: string): string => `${line}\n${crc32(line).toString(16).padStart(8, "0")}\n`
