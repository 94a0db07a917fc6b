/**
 * Reads unloaded entries back from the disk (raft/LogTail.ts), in a fiber of its own. If an entry
 * cannot be read and is not applied yet, the node stops.
 */
import { Effect, Queue } from "effect"
import type { ReadEntries } from "../raft/Action.ts"
import type { Entry } from "../raft/Entry.ts"
import type { Index } from "../raft/EntryId.ts"
import type { Log } from "../raft/Log.ts"
import * as LogTail from "../raft/LogTail.ts"
import type { Storage } from "../service/Storage.ts"
import { StorageError } from "../service/Storage.ts"
import type { Input } from "./Input.ts"
import * as JoinCommand from "./JoinCommand.ts"

/**
 * Returns an entry of the log to a caller that goes through them in order. Undefined if the entry
 * must be read first: the node then gets another turn.
 */
export type Cursor = (log: Log, index: Index) => Entry | undefined

export interface LogReader {
  readonly read: (action: ReadEntries) => void
  readonly cursor: () => Cursor
  /** Never succeeds. `isNeeded` tells whether this node has still to apply an unloaded entry. */
  readonly run: (isNeeded: (index: Index) => boolean) => Effect.Effect<never, StorageError>
}

interface Job {
  readonly from: Index
  readonly wantedBytes?: number | undefined
  /** Gets no entries after a failure. */
  readonly done: (entries?: ReadonlyArray<Entry>) => void
}

const ADVICE = "Check the disk. A node does not start from a damaged log, so if the damage " +
  `stays, start a new node in place of this one: ${JoinCommand.replace("ID")}`

export const make = (
  { readEntries }: Pick<Storage["Service"], "readEntries">,
  offer: (input: Input) => void
): Effect.Effect<LogReader> =>
  Effect.map(Queue.unbounded<Job>(), (jobs) => ({
    read: ({ from, reader, wantedBytes }) =>
      void Queue.offerUnsafe(jobs, {
        from,
        wantedBytes,
        done: (entries) =>
          offer(
            entries === undefined
              ? { _tag: "EntriesNotRead", reader, from }
              : { _tag: "EntriesRead", reader, entries }
          )
      }),
    cursor: () => makeCursor((job) => Queue.offerUnsafe(jobs, job), () => offer({ _tag: "Wake" })),
    run: (isNeeded) =>
      Effect.forever(
        Effect.flatMap(
          Queue.take(jobs),
          ({ done, from, wantedBytes }) =>
            readEntries(from, wantedBytes).pipe(
              Effect.catch((error) => isNeeded(from) ? fatal(error, from) : warn(error)),
              Effect.map(done)
            )
        )
      )
  }))

const fatal = ({ cause, message, reason }: StorageError, index: Index): StorageError =>
  new StorageError({
    reason,
    cause,
    message: `${message} The node stops, because it has not applied entry ${index}. ${ADVICE}`
  })

const warn = ({ message }: StorageError): Effect.Effect<undefined> =>
  Effect.as(
    Effect.logWarning(
      `${message} Followers get a snapshot instead of these entries. Check the disk`
    ),
    undefined
  )

const makeCursor = (submit: (job: Job) => void, wake: () => void): Cursor => {
  /** Undefined during a read. */
  let held: ReadonlyArray<Entry> | undefined = []
  const done: Job["done"] = (entries = []) => {
    held = entries
    wake()
  }
  return (log, index) => {
    if (index > log.unloaded) return log.at(index)
    if (held === undefined) return undefined
    const entry = LogTail.validAt(log, held, index)
    if (entry !== undefined) return entry
    held = undefined
    submit({ from: index, done })
    return undefined
  }
}
