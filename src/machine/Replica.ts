/**
 * One node's copy of the state of an application's state machine. It applies the commands of the
 * log, in production and in simulation.
 */
import { Result, Schema } from "effect"
import type { Invalid } from "../cache/CacheError.ts"
import * as StoredJson from "../cache/collections/StoredJson.ts"
import * as StorageFailure from "../node/log/StorageFailure.ts"
import type { Chore, Restoring } from "../service/StateMachine.ts"
import { StorageError } from "../service/Storage.ts"
import * as DefensiveCopies from "./DefensiveCopies.ts"
import type { Rules } from "./Definition.ts"
import type { Announcement } from "./LogCommand.ts"
import * as LogCommand from "./LogCommand.ts"

const FIRST_VERSION = 1

export type Outcome<Answer> =
  | { readonly _tag: "Answered"; readonly answer: Answer }
  | { readonly _tag: "Threw"; readonly defect: unknown }

/**
 * This process cannot apply the log or read the snapshot: another version or another state machine
 * has written it. If it went on, its state would differ from that of the other members.
 */
export class Unsupported extends Error {
  override readonly name = "Unsupported"
}

/**
 * The first record of each snapshot: the state machine's name, the cluster's time, the version in
 * use, and each member's version. The application's state follows.
 */
const Head = Schema.fromJsonString(Schema.Struct({
  machine: Schema.String,
  now: Schema.Number,
  inForce: Schema.Number,
  versions: Schema.Record(Schema.String, Schema.Number)
}))

const encodeHead = Schema.encodeSync(Head)
const decodeHead = Schema.decodeUnknownResult(Head)

const encoder = new TextEncoder()
const decoder = new TextDecoder()

const noSnapshot = (name: string, cause: unknown): StorageError =>
  new StorageError({
    reason: "Failed",
    message: `No snapshot of the state machine ${name} was taken, because its state could not be ` +
      `restored from it: ${StorageFailure.describe(cause)}. Nothing is ` +
      "lost, but the log grows until `snapshot` returns parts that the schema `part` can store " +
      "as JSON.",
    cause
  })

export class Replica<State, Command, Answer> {
  readonly #definition: Rules<State, Command, Answer>
  readonly #decodeCommand: (text: string) => Result.Result<Command, string>
  readonly #encodeCommand: (command: Command) => Result.Result<StoredJson.Stored<Command>, Invalid>
  #state: State
  #now = 0
  /** The highest version that all members know. */
  #inForce = FIRST_VERSION
  /** For each member, the version that it has announced last. */
  #versions: Readonly<Record<string, number>> = {}
  #last: { readonly index: number; readonly outcome: Outcome<Answer> } | undefined

  constructor(definition: Rules<State, Command, Answer>) {
    this.#definition = definition
    this.#decodeCommand = StoredJson.decoderOf(definition.command)
    this.#encodeCommand = StoredJson.encoderOf(definition.command)
    this.#state = DefensiveCopies.copy(definition.initial)
  }

  get state(): State {
    return this.#state
  }

  get name(): string {
    return this.#definition.name
  }

  /** The version of the state machine that this process knows. */
  get version(): number {
    return this.#definition.version ?? FIRST_VERSION
  }

  /** The version that `member` has announced last; `FIRST_VERSION` if it has announced none. */
  versionOf(member: string): number {
    return this.#versions[member] ?? FIRST_VERSION
  }

  /**
   * Encodes a command for the log. Fails with a message if the command would not
   * be decoded as it is: JSON has no `NaN`, for example. Such a command must not enter the log,
   * because it could stop every node.
   */
  encode(command: Command, id?: number): Result.Result<Uint8Array, string> {
    return Result.mapBoth(this.#encodeCommand(command), {
      onFailure: ({ message }) => message,
      onSuccess: ({ text }) => LogCommand.encode({ _tag: "Command", json: text, ...(id && { id }) })
    })
  }

  /** Describes which members do not know this command yet. Undefined if all do. */
  unknownTo(command: Command, members: ReadonlyArray<string>): string | undefined {
    const since = this.#definition.since?.(command) ?? FIRST_VERSION
    if (since <= this.#inForce) return undefined
    const older = members.filter((member) => this.versionOf(member) < since)
    const { name } = this.#definition
    return `the command needs version ${since} of the state machine ${name}, and not all members ` +
      `know it yet${older.length === 0 ? "" : `. To use it, update ${older.join(", ")}`}`
  }

  /**
   * Applies an entry of the log. Throws `Unsupported` if this process does not know the entry or
   * its version.
   */
  apply(bytes: Uint8Array, index: number): Outcome<Answer> | undefined {
    const entry = LogCommand.decode(bytes)
    switch (entry?._tag) {
      case undefined:
        throw this.#unsupported(`entry ${index} of the log was written by another program`)
      case "Time":
        this.#now = Math.max(this.#now, entry.millis)
        return undefined
      case "Announcement":
        this.#announced(entry)
        return undefined
      case "Command": {
        const command = this.#decodeCommand(entry.json)
        if (Result.isFailure(command)) {
          throw this.#undecodable(`the command at index ${index}`, command.failure)
        }
        const outcome = this.#carryOut(command.success, index)
        this.#last = { index, outcome }
        return outcome
      }
    }
  }

  #carryOut(command: Command, index: number): Outcome<Answer> {
    const at = { index, now: this.#now, version: this.#inForce }
    try {
      const [state, answer] = this.#definition.apply(this.#state, command, at)
      this.#state = state
      return { _tag: "Answered", answer }
    } catch (defect) {
      return { _tag: "Threw", defect }
    }
  }

  /** The outcome of the command at `index`, if it was the last one that was applied. */
  outcomeAt(index: number): Outcome<Answer> | undefined {
    return this.#last?.index === index ? this.#last.outcome : undefined
  }

  #announced({ machine, member, members, version }: Announcement): void {
    if (machine !== this.#definition.name) {
      throw this.#unsupported(`the log belongs to the state machine ${machine}`)
    }
    this.#versions = { ...this.#versions, [member]: version }
    const common = Math.min(...members.map((each) => this.versionOf(each)))
    this.#comeIntoForce(Math.max(this.#inForce, common))
  }

  #comeIntoForce(version: number): void {
    if (version > this.version) {
      throw this.#unsupported(
        `the cluster uses version ${version} of the application, and this process knows at most ` +
          `version ${this.version}`
      )
    }
    this.#inForce = version
  }

  #undecodable(what: string, why: string): Unsupported {
    return this.#unsupported(`${what} cannot be decoded: ${why}`, this.#definition.ifUndecodable)
  }

  #unsupported(why: string, advice = ""): Unsupported {
    const { name } = this.#definition
    return new Unsupported(
      `This process cannot take part in the cluster of the state machine ${name}: ${why}. Start ` +
        "it with the version of the application that the other members run, and with its own " +
        `data folder.${advice && ` ${advice}`}`
    )
  }

  /**
   * Returns the current state in parts. Each part is encoded when the iterator reaches it. Later
   * commands do not change the result. The iterator throws a `StorageError` at a part that would
   * not be restored as it is, so that the node keeps its log.
   */
  snapshot(): Iterable<Uint8Array> {
    const head = encodeHead({
      machine: this.#definition.name,
      now: this.#now,
      inForce: this.#inForce,
      versions: this.#versions
    })
    const state = this.#state
    const { name, part: schema, snapshot } = this.#definition
    const encode = StoredJson.encoderOf(schema)
    return (function*() {
      yield encoder.encode(head)
      try {
        for (const part of snapshot(state)) {
          yield encoder.encode(Result.getOrThrowWith(encode(part), (error) => error).text)
        }
      } catch (cause) {
        throw noSnapshot(name, cause)
      }
    })()
  }

  /** Receives a snapshot. `done` replaces the state, or throws `Unsupported`. */
  restore(): Restoring {
    const texts: Array<string> = []
    return {
      add: (part) => void texts.push(decoder.decode(part)),
      done: () => {
        const [first = "", ...parts] = texts
        const head = decodeHead(first)
        if (Result.isFailure(head)) {
          throw this.#unsupported("another program has written the snapshot")
        }
        const { inForce, machine, now, versions } = head.success
        if (machine !== this.#definition.name) {
          throw this.#unsupported(`the snapshot belongs to the state machine ${machine}`)
        }
        this.#comeIntoForce(inForce)
        this.#state = this.#definition.restore(parts.map((text) => this.#decodePart(text)))
        this.#now = now
        this.#versions = versions
      }
    }
  }

  #decodePart(text: string): unknown {
    const part = StoredJson.decoderOf(this.#definition.part)(text)
    if (Result.isSuccess(part)) return part.success
    throw this.#undecodable("the state in the snapshot", part.failure)
  }

  /** The commands that the leader proposes on its own: only entries with the current time. */
  get chores(): ReadonlyArray<Chore> {
    return [{
      propose: (millis) =>
        millis > this.#now ? LogCommand.encode({ _tag: "Time", millis }) : undefined,
      dueMillis: () => Infinity,
      grainMillis: 1,
      isOutdated: () => true
    }]
  }
}
