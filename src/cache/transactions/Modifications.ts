/**
 * The calls of `modify` that wait for one key share a transaction, in the order of the calls: one
 * read, then each call's change on the result of the one before, and one write of the last value.
 * With a transaction each, all but one would conflict, and would then be repeated one at a time.
 */
import { Result } from "effect"
import type { Cancel, Fetched, Found } from "../../access/Access.ts"
import * as Command from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import * as AsyncContext from "../../live/AsyncContext.ts"
import type { ReadMode } from "../../node/Node.ts"
import * as CacheError from "../CacheError.ts"
import type { WriteError } from "../CacheService.ts"
import * as Call from "../requests/Call.ts"
import * as Encoding from "../requests/Encoding.ts"
import type { Pending } from "../requests/RequestOptions.ts"
import type * as Requests from "../requests/Requests.ts"
import * as Senders from "../requests/Senders.ts"

type Stored = Pick<Found, "revision" | "value"> | undefined

/** Without a `value` in its result, nothing is to be written. It may throw. */
export type Change<A, E> = (
  stored: Stored
) => Result.Result<{ readonly result: A; readonly value?: Uint8Array }, E>

/** The changes of a batch block the process, so those that do not fit wait for the next one. */
const BATCH_MILLIS = 3

const overloaded = (): WriteError =>
  CacheError.unavailable({
    reason: "Overloaded",
    message: "modify timed out, because too many other requests change its key. Divide the data " +
      "among more keys, or try again later"
  })

/** One run of a change. */
interface Step {
  readonly value?: Uint8Array | undefined
  /** Gives the caller what the change has returned or thrown. */
  readonly succeed: () => void
}

interface Caller {
  readonly mode: ReadMode
  readonly run: (stored: Stored) => Step
  readonly fail: (error: WriteError) => void
  /** Starts the `timeout` of the call again. */
  readonly restart: () => void
}

interface Place {
  readonly arrival: number
  stopDeadline?: Cancel
  /** Whether `requestTimeout` has passed while its change was being written. */
  isLate?: true
}

/** A read, and the write that depends on it. */
interface Attempt {
  /** The last caller that may use the read. */
  readonly upTo: number
  /** Undefined after a conflict, when the read is current for all of these callers. */
  readonly mode: ReadMode | undefined
  leaveTurn?: Cancel
  pending?: Pending<WriteError> | undefined
}

type Batch = ReadonlyMap<Caller, Step>

/** A queue is `Idle` between two attempts. After a conflict, `Reading` first waits for its turn. */
type State =
  | { readonly phase: "Idle" | "Ended"; readonly attempt?: never }
  | { readonly phase: "Reading" | "Changing"; readonly attempt: Attempt }
  | { readonly phase: "Writing"; readonly attempt: Attempt; readonly batch: Batch }

/** The phases that may follow each phase. So a queue has at most one attempt, with one write. */
const NEXT: Readonly<Record<State["phase"], ReadonlyArray<State["phase"]>>> = {
  Idle: ["Reading", "Ended"],
  Reading: ["Changing", "Idle"],
  Changing: ["Writing", "Idle"],
  Writing: ["Idle"],
  Ended: []
}

const bug = (breach: string): Error => new Error(`a bug in raftcache: a queue of modify ${breach}`)

/** The callers that wait for one key. */
export class ModifyQueue {
  readonly #requests: Requests.Requests
  readonly #key: Key
  readonly #unwatch: Cancel
  readonly #callers = new Map<Caller, Place>()
  /** The callers for which no read has begun yet. */
  readonly #newcomers: Array<Caller> = []
  #arrivals = 0
  #state: State = { phase: "Idle" }

  constructor(requests: Requests.Requests, key: Key) {
    this.#requests = requests
    this.#key = key
    this.#unwatch = requests.lifetime.onEnd(() => this.#state.phase === "Writing" || this.#stop())
  }

  add(caller: Caller): Pending<WriteError> {
    if (this.#state.phase === "Ended") throw bug("has got a caller after its end")
    const place = { arrival: ++this.#arrivals }
    this.#callers.set(caller, place)
    // A request has a deadline by itself, so a lone caller needs no timer.
    if (place.arrival === 1) this.#begin(undefined)
    else {
      this.#newcomers.push(caller)
      this.#mindDeadline(caller)
    }
    let error: WriteError | undefined
    return {
      cancel: () => error ??= this.#drop(caller),
      late: () => error ?? Senders.late(this.#requests.backend.local?.node)
    }
  }

  #enter(state: State): void {
    const [from, to] = [this.#state.phase, state.phase]
    if (!NEXT[from].includes(to)) throw bug(`has gone from ${from} to ${to}`)
    this.#state = state
    if (to !== "Ended") return
    this.#unwatch()
    this.#requests.modifyQueues.delete(this.#key)
  }

  /** Begins an attempt for the callers that are there, or for those of one that has conflicted. */
  #begin(conflicted: Attempt | undefined): void {
    const [first] = this.#callers.keys()
    if (first === undefined) return this.#enter({ phase: "Ended" })
    const { askThen, backend: { access }, conflicts } = this.#requests
    const attempt: Attempt = conflicted === undefined
      ? { upTo: this.#arrivals, mode: first.mode }
      : { upTo: conflicted.upTo, mode: undefined }
    this.#enter({ phase: "Reading", attempt })
    if (conflicted === undefined) {
      for (const caller of this.#newcomers.splice(0)) {
        if (this.#callers.has(caller)) caller.restart()
      }
    }
    const query = { _tag: "Fetch", keys: [this.#key], purpose: "Use" } as const
    const isCurrent = conflicted !== undefined
    const read = (): void =>
      void (attempt.pending = askThen<Fetched>(
        (mode, answer) => access.read(query, { mode, isCurrent }, answer),
        attempt.mode ?? "linearizable",
        // The changes are functions of the application, which must not run in the node's turn.
        (fetched) =>
          this.#requests.scheduler.afterIo(() =>
            this.#state.attempt === attempt && this.#change(attempt, fetched)
          )
      ))
    if (conflicted === undefined) read()
    else attempt.leaveTurn = conflicts.join([[this.#key, "Both"]], read)
  }

  /** Runs the changes of the first callers that have asked for such a read before it began. */
  #change(attempt: Attempt, fetched: Result.Result<Fetched, WriteError>): void {
    this.#enter({ phase: "Changing", attempt })
    const { nowMillis } = this.#requests.scheduler
    const endMillis = nowMillis() + BATCH_MILLIS
    const found = Result.getOrUndefined(fetched)?.found[0]
    const revision = found?.revision ?? 0
    const batch = new Map<Caller, Step>()
    let value: Uint8Array | undefined
    for (const [caller, { arrival }] of this.#callers) {
      if (arrival > attempt.upTo || caller.mode !== (attempt.mode ?? caller.mode)) break
      if (Result.isFailure(fetched)) {
        this.#end(caller, () => caller.fail(fetched.failure))
        continue
      }
      const step = caller.run(value === undefined ? found : { revision, value })
      value = step.value ?? value
      // A result that depends on an earlier change must wait until that is committed.
      if (value === undefined) this.#end(caller, step.succeed)
      else batch.set(caller, step)
      if (nowMillis() >= endMillis) break
    }
    if (this.#state.attempt !== attempt) return
    // A change may have aborted a call of the batch.
    const isWhole = batch.keys().every((caller) => this.#callers.has(caller))
    if (value === undefined || !isWhole) return this.#next(attempt)
    const words = Command.words("set", this.#key, value, "keepttl")
    this.#write(attempt, batch, Encoding.ifRevision(this.#key, revision, words))
  }

  #write(attempt: Attempt, batch: Batch, command: Uint8Array): void {
    this.#enter({ phase: "Writing", attempt, batch })
    for (const caller of batch.keys()) caller.restart()
    attempt.pending = this.#requests.writeThen(command, (result) => {
      if (this.#state.attempt !== attempt) return
      const hasConflict = Result.isSuccess(result) && result.success.answer._tag !== "List"
      for (const [caller, step] of batch) {
        if (Result.isFailure(result)) this.#end(caller, () => caller.fail(result.failure))
        else if (hasConflict) this.#retry(caller)
        else this.#end(caller, step.succeed)
      }
      this.#next(attempt, hasConflict)
    })
  }

  #retry(caller: Caller): void {
    const place = this.#callers.get(caller)
    if (place === undefined) return
    if (place.isLate) return this.#end(caller, () => caller.fail(overloaded()))
    caller.restart()
    this.#mindDeadline(caller)
  }

  /** The next attempt begins later, so that the next calls of the batch's callers can join it. */
  #next(attempt: Attempt, hasConflict = false): void {
    const wasShared = this.#state.phase === "Writing" && this.#state.batch.size > 1
    this.#enter({ phase: "Idle" })
    attempt.leaveTurn?.()
    if (this.#requests.lifetime.end !== undefined) this.#stop()
    if (this.#callers.size === 0 && !wasShared) return this.#enter({ phase: "Ended" })
    this.#requests.scheduler.afterIo(() => this.#begin(hasConflict ? attempt : undefined))
  }

  #stop(): void {
    const error = CacheError.unavailable({ reason: "Stopping" })
    for (const caller of this.#callers.keys()) this.#end(caller, () => caller.fail(error))
  }

  #end(caller: Caller, answer?: () => void): void {
    this.#callers.get(caller)?.stopDeadline?.()
    if (this.#callers.delete(caller)) answer?.()
  }

  /**
   * Takes out a caller that has stopped waiting. If its write has not left the process, that is
   * taken back, and the others try again. Returns the error of its write, if it has one.
   */
  #drop(caller: Caller): WriteError | undefined {
    this.#end(caller)
    const state = this.#state
    const { attempt } = state
    if (attempt === undefined) return undefined
    if (state.phase === "Writing" ? !state.batch.has(caller) : this.#callers.size > 0) {
      return undefined
    }
    attempt.pending?.cancel()
    const error = state.phase === "Writing" ? attempt.pending?.late() : undefined
    if (error?._tag !== "UnknownOutcome") this.#next(attempt)
    return error
  }

  #mindDeadline(caller: Caller): void {
    const { afterTimeout, backend: { hasLeader } } = this.#requests
    const place = this.#callers.get(caller)
    if (place === undefined) throw bug("has set a deadline for a caller that has left")
    place.stopDeadline ??= afterTimeout(() => {
      const state = this.#state
      if (state.phase === "Writing" && state.batch.has(caller)) return void (place.isLate = true)
      this.#drop(caller)
      caller.fail(
        hasLeader() ? overloaded() : CacheError.unavailable({ reason: "NoLeader" })
      )
    })
  }
}

const join = (requests: Requests.Requests, key: Key, caller: Caller): Pending<WriteError> => {
  const { backend: { local }, gate, lifetime, modifyQueues: queues, scheduler } = requests
  const refusal = lifetime.end ? { reason: "Stopping" as const } : gate.refusal(caller.mode)
  if (refusal !== undefined) {
    scheduler.afterIo(() => caller.fail(CacheError.unavailable(refusal)))
    return { cancel: () => {}, late: () => Senders.late(local?.node) }
  }
  return queues.getOrInsertComputed(key, () => new ModifyQueue(requests, key)).add(caller)
}

/** Replaces the value of a key, and keeps its TTL. `change` runs in the context of the caller. */
export const call = <A, E>(key: Key, change: Change<A, E>): Call.Call<A, E | WriteError> =>
  Call.make<() => Result.Result<A, E>, A, WriteError, E>({
    kind: "Modification",
    name: () => "MULTI",
    begin: (requests, reads, answer, restart) => {
      const inContext = AsyncContext.current()
      const ending = (outcome: () => Result.Result<A, E>) => () => answer(Result.succeed(outcome))
      const run = (stored: Stored): Step => {
        try {
          const changed = inContext(() => change(stored))
          return {
            value: Result.getOrUndefined(changed)?.value,
            succeed: ending(() => Result.map(changed, ({ result }) => result))
          }
        } catch (error) {
          return {
            succeed: ending(() => {
              throw error
            })
          }
        }
      }
      const fail = (error: WriteError): void => answer(Result.fail(error))
      return join(requests, key, { mode: reads ?? requests.reads, run, fail, restart })
    }
  }, (outcome) => outcome())
