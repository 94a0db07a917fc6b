/**
 * `raftcache export FILE.rdb`: fetches a backup from a running node, and converts it on the way
 * into a file from which Redis starts (kv/rdb/FileWriter.ts).
 */
import { Effect } from "effect"
import type { FileHandle } from "node:fs/promises"
import * as Path from "node:path"
import { Crc64 } from "../../kv/rdb/Crc64.ts"
import type { Patch, Tally } from "../../kv/rdb/FileWriter.ts"
import { FileWriter } from "../../kv/rdb/FileWriter.ts"
import { CHECKSUM_BYTES, HEADER_BYTES, MAGIC, VALKEY_MAGIC } from "../../kv/rdb/Format.ts"
import * as InputFile from "../../live/InputFile.ts"
import * as BackupFile from "../backup/BackupFile.ts"
import * as BackupSource from "../backup/BackupSource.ts"
import * as Download from "../backup/Download.ts"
import * as OutputFile from "../backup/OutputFile.ts"
import { CommandError, failOnSignal } from "../CommandError.ts"
import * as CommandFlags from "../CommandFlags.ts"
import * as Flags from "../Flags.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as Target from "../Target.ts"

/** For its checksum, the file is read in pieces of this length. */
const READ_BYTES = 1024 * 1024

const HEADER = new RegExp(`^(${MAGIC}|${VALKEY_MAGIC})\\d+$`)

const RDB_FILE: OutputFile.Kind = {
  name: "an RDB file",
  isAt: (source) =>
    Effect.map(
      BackupFile.read(source, 0, HEADER_BYTES),
      (bytes) => HEADER.test(String.fromCharCode(...bytes))
    )
}

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { positionals: [file, ...more], given } = yield* Effect.fromResult(
      Flags.parse(argv, CommandFlags.operate)
    )
    if (!file || more.length > 0) {
      return yield* new Flags.UsageError({ message: "export needs one argument: the file" })
    }
    const { json, ...options } = yield* Flags.read(CommandFlags.operate, given)
    const isStream = yield* Effect.promise(() => InputFile.isStream(file))
    if (isStream || InputFile.isStandardOutput(file)) {
      return yield* new Flags.UsageError({
        message: "export cannot write to a pipe or a device, because it goes back to fill in " +
          "the sizes of collections. Give the name of a file"
      })
    }
    const path = Path.resolve(file)
    const addresses = yield* Target.all(options, given)
    const { head, sizeBytes, tally } = yield* OutputFile.replace(
      path,
      RDB_FILE,
      (handle) => convert(addresses, path, handle)
    )
    const moment = BackupFile.toJson(path, head)
    process.stdout.write(
      json
        ? `${JSON.stringify({ ...moment, bytes: sizeBytes, ...toJson(tally) })}\n`
        : `wrote ${path}: cluster ${moment.cluster_id} at ${moment.taken_at}, ` +
          `${sizeBytes} bytes\n${describe(tally)}`
    )
    if (tally.fieldTtls > 0) return yield* lostTtls(tally)
  }).pipe(failOnSignal("No file was written"))

const convert = (addresses: Target.Addresses, path: string, handle: FileHandle) =>
  Effect.gen(function*() {
    const writer = new FileWriter()
    const flush = OutputFile.attempt(path, () => writeAll(handle, writer.take()))
    // The next piece is taken only when what came before is written, so nothing piles up.
    const next = Effect.andThen(flush, yield* Download.open(addresses))
    let isFirst = true
    const { head } = yield* BackupFile.verify(BackupSource.ofPieces("of the node", next, "once"), {
      verb: "converted",
      addSlice: (bytes, from, to) => {
        // The parts of the store follow the node's table of sessions (node/Applier.ts).
        if (!isFirst) writer.add(bytes.subarray(from, to))
        isFirst = false
      }
    })
    writer.end()
    yield* flush
    return { head, tally: writer.tally, sizeBytes: yield* appendChecksum(path, handle) }
  })

const writeAll = async (handle: FileHandle, patches: ReadonlyArray<Patch>): Promise<void> => {
  for (const { bytes, offset } of patches) {
    for (let at = 0; at < bytes.length;) {
      at += (await handle.write(bytes, at, bytes.length - at, offset + at)).bytesWritten
    }
  }
}

/** Reads the file again, because patches have changed it. Returns its final length. */
const appendChecksum = (path: string, handle: FileHandle): Effect.Effect<number, CommandError> =>
  Effect.scoped(Effect.gen(function*() {
    const { size } = yield* OutputFile.attempt(path, () => handle.stat())
    const checksum = new Crc64()
    const piece = new Uint8Array(READ_BYTES)
    let offset = 0
    const position = Effect.sync(() => ProgressBar.ofBytes("checksummed", offset, size))
    yield* ProgressBar.follow(process.stderr, position)
    const read = OutputFile.attempt(path, () => handle.read(piece, 0, READ_BYTES, offset))
    for (;;) {
      const { bytesRead } = yield* read
      if (bytesRead === 0) break
      checksum.add(piece, 0, bytesRead)
      offset += bytesRead
    }
    yield* OutputFile.attempt(path, () => writeAll(handle, [{ offset, bytes: checksum.bytes() }]))
    return offset + CHECKSUM_BYTES
  }))

const describe = ({ keys, leases, libraries }: Tally): string =>
  `keys: ${keys}, libraries of functions: ${libraries}\n` +
  (leases === 0 ? "" : `Redis has no leases. Left out: ${leases}, held or waited for\n`)

const toJson = ({ fieldTtls, keys, leases, libraries }: Tally) => ({
  keys,
  libraries,
  lost_field_ttls: fieldTtls,
  lost_leases: leases
})

/** A longer name of a key is cut off in a message. */
const SHOWN_CHARACTERS = 100

const lostTtls = ({ fieldTtls, keysWithFieldTtls }: Tally): CommandError => {
  const keys = keysWithFieldTtls.map(({ database, name }) => {
    const text = Buffer.from(name.slice(0, SHOWN_CHARACTERS), "latin1").toString()
    return `\n  ${JSON.stringify(text)} in database ${database}`
  })
  return new CommandError({
    message: "Redis 7.0 has no TTLs of fields, so the file has such fields without their TTLs, " +
      "and they will not expire. All else is complete. To keep the TTLs, copy these hashes to " +
      `Redis 7.4 or later with DUMP and RESTORE. Fields: ${fieldTtls}. The first keys:` +
      keys.join("")
  })
}
