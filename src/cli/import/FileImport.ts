/**
 * The import of an RDB file. As from a server, a key whose writes an election has interrupted is
 * written anew from its beginning: from memory if it is in one batch, and otherwise from the file.
 */
import { Clock, Effect, type Scope } from "effect"
import type { Head } from "../../kv/rdb/FileReader.ts"
import { FileReader, RdbError } from "../../kv/rdb/FileReader.ts"
import { codeOf } from "../../live/SystemError.ts"
import { CommandError } from "../CommandError.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as Aof from "./Aof.ts"
import type { Copier } from "./Copier.ts"
import { isTransient, toError } from "./Copier.ts"
import * as Destination from "./Destination.ts"
import type { Batch } from "./FileBatches.ts"
import { FileBatches } from "./FileBatches.ts"
import * as Gzip from "./Gzip.ts"
import type { RdbFile } from "./RdbFile.ts"

/** `redis-cli --rdb -` leaves a mark of this many hexadecimal digits after the end. */
const MARK_BYTES = 40

const isMark = (bytes: Buffer): boolean => /^[\da-f]+$/.test(bytes.toString("latin1"))

const NEWER = "has a newer version of RDB than Redis 8.8 and Valkey 9.1 write. The import stops " +
  "if it finds a type or an opcode that it does not know"

const OF_NEWER =
  "The file uses a feature of its newer version, unless it is corrupt. Load it into " +
  "the version of Redis or Valkey that wrote it, and import from that server"

/** A database of the file, and its copier or why the cluster does not take it. */
interface Database {
  readonly copier: Copier | string
  keys: number
}

/** A string is an error reply of the cluster. */
type Writing = Effect.Effect<void, CommandError | string>

export const run = (
  file: RdbFile,
  destination: Destination.Destination
): Effect.Effect<void, CommandError, Scope.Scope> =>
  Effect.gen(function*() {
    const self = new FileImport(file, destination, yield* Clock.currentTimeMillis)
    yield* ProgressBar.follow(process.stderr, Effect.sync(() => self.position()))
    yield* self.run()
  })

class FileImport {
  readonly #file: RdbFile
  readonly #destination: Destination.Destination
  readonly #nowMillis: number
  readonly #databases = new Map<number, Database>()
  /** How far the file was read, before and after decompression. */
  #storedBytes = 0
  #readBytes = 0
  #keys = 0
  /** Number of batches that were written at least once. */
  #counted = 0
  /** Number of batches up to the last written one that ends with a key. */
  #settled = 0
  /** The keys that the cluster has refused since then. */
  readonly #refused = new Set<string>()

  constructor(file: RdbFile, destination: Destination.Destination, nowMillis: number) {
    this.#file = file
    this.#destination = destination
    this.#nowMillis = nowMillis
  }

  position(): ProgressBar.Position {
    const { storedBytes } = this.#file
    return storedBytes === undefined
      ? { fraction: 0, text: `${this.#keys} keys` }
      : ProgressBar.ofBytes(`${this.#keys} keys,`, this.#storedBytes, Math.max(1, storedBytes))
  }

  run(): Effect.Effect<void, CommandError> {
    const isPipe = this.#file.storedBytes === undefined
    return this.#pass().pipe(
      Effect.catchIf((error) => isPipe && isTransient(error), () =>
        new CommandError({
          message: "a leader election has interrupted the import of a large key, and a pipe " +
            "cannot be read again. Import again, preferably from a file"
        })),
      Effect.retry({ while: isTransient }),
      Effect.mapError(toError),
      Effect.ensuring(Effect.sync(() => this.#report()))
    )
  }

  #report(): void {
    for (const [number, { copier, keys }] of this.#databases) {
      if (typeof copier !== "string") copier.report()
      else this.#destination.omit(Destination.leftOut(number, keys, copier))
    }
  }

  /** Reads the file from its beginning, and writes the batches that are not settled. */
  #pass(): Writing {
    return Effect.gen({ self: this }, function*() {
      const reader = new FileReader(this.#file.lengthBytes)
      const batches = new FileBatches(this.#nowMillis)
      const chunks = this.#file.read((position) => void (this.#storedBytes = position))
      let count = 0
      let tail = Buffer.alloc(0)
      const write = (batch: Batch): Writing =>
        ++count > this.#settled
          ? Effect.andThen(this.#checkKind(reader.head), this.#write(batch, count))
          : Effect.void
      this.#readBytes = 0
      const reading = Effect.gen({ self: this }, function*() {
        for (let chunk; (chunk = yield* this.#next(chunks)) !== undefined;) {
          this.#readBytes += chunk.length
          tail = Buffer.concat([tail, chunk.subarray(-MARK_BYTES)]).subarray(-MARK_BYTES)
          const found = batches.of(reader.feed(chunk))
          for (let next; (next = yield* orDamage(() => found.next().value)) !== undefined;) {
            yield* write(next)
          }
        }
        yield* orDamage(() => reader.end())
      })
      const damage = yield* Effect.catchIf(reading, isDamage, Effect.succeed)
      yield* write(batches.end())
      if (damage !== undefined) return yield* this.#damaged(damage, reader.head)
      const rest = this.#readBytes - reader.offset
      if (rest === 0 || (rest === MARK_BYTES && isMark(tail))) return
      this.#destination.omit(`${rest} bytes after the end of RDB, such as commands of an AOF`)
    })
  }

  /** Does nothing after the first write. */
  #checkKind(head: Head): Effect.Effect<void, CommandError> {
    return Effect.gen({ self: this }, function*() {
      if (this.#counted > 0) return
      const warning = yield* Aof.check(this.#file, head)
      if (warning !== undefined) this.#destination.warn(warning)
      if (head.isNewer) this.#destination.warn(`${this.#file.name} (${head.text}) ${NEWER}`)
    })
  }

  #next(
    chunks: AsyncIterator<Uint8Array>
  ): Effect.Effect<Uint8Array | undefined, RdbError> {
    return Effect.tryPromise({
      try: async () => (await chunks.next()).value,
      catch: (cause) => new RdbError(this.#readBytes, failureOf(cause))
    })
  }

  #damaged({ message }: RdbError, { isNewer }: Head): CommandError {
    const advice = this.#keys === 0
      ? "No key was imported. Check the file"
      : `${this.#keys} keys were imported before the error, and may be corrupt. Import an ` +
        "intact copy of the file into an empty cluster"
    const ofNewer = `${this.#keys} keys were imported before the error. ${OF_NEWER}`
    const rest = isNewer ? ofNewer : advice
    return new CommandError({ message: `${this.#file.name}: ${message}. ${rest}` })
  }

  /** `count` is the number of the batch, from 1 on. */
  #write(batch: Batch, count: number): Writing {
    return Effect.gen({ self: this }, function*() {
      const database = yield* this.#databaseOf(batch.database)
      const { copier } = database
      if (typeof copier !== "string") {
        const pieces = batch.pieces.filter(({ key }) => !this.#refused.has(key))
        const refused = yield* Effect.retry(copier.write(pieces), {
          while: (error) => isTransient(error) && count === this.#settled + 1
        })
        if (batch.isOpen) refused.forEach((key) => this.#refused.add(key))
        else copier.forgetWritten()
      }
      if (count > this.#counted) {
        this.#counted = count
        this.#keys += batch.keys
        database.keys += batch.keys
        for (const code of batch.libraries) yield* Destination.loadLibrary(this.#destination, code)
        for (const omission of batch.omissions) this.#destination.omit(omission)
      }
      if (batch.isOpen) return
      this.#settled = count
      this.#refused.clear()
    })
  }

  #databaseOf(number: number): Effect.Effect<Database, CommandError> {
    return Effect.gen({ self: this }, function*() {
      if (!this.#databases.has(number)) {
        const refusal = yield* Destination.refusalOf(this.#destination, number)
        const copier = refusal ?? Destination.copierOf(this.#destination, number)
        this.#databases.set(number, { copier, keys: 0 })
      }
      return this.#databases.get(number)!
    })
  }
}

const failureOf = (cause: unknown): string =>
  Gzip.isDamage(codeOf(cause))
    ? `the gzip data is truncated or corrupt (${(cause as Error).message})`
    : `a read has failed (${codeOf(cause)})`

const isDamage = (error: unknown): error is RdbError => error instanceof RdbError

const orDamage = <A>(read: () => A): Effect.Effect<A, RdbError> =>
  Effect.catchDefect(
    Effect.sync(read),
    (defect) => isDamage(defect) ? Effect.fail(defect) : Effect.die(defect)
  )
