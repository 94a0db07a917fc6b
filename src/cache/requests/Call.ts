/**
 * A call that is one request, described as a value. So it is written once, and each API carries all
 * such calls out with one function: `run` for effects, and promise/FastPaths.ts without a fiber.
 */
import { Effect, Result } from "effect"
import type { Fetch, Fetched } from "../../access/Access.ts"
import type { Key } from "../../contract/Key.ts"
import type { ReadMode } from "../../node/Node.ts"
import type { Invalid } from "../CacheError.ts"
import type { RaftCache, ReadError, WriteError } from "../CacheService.ts"
import * as Arguments from "./Arguments.ts"
import type { Applied } from "./Replication.ts"
import type { Kind, Pending } from "./RequestOptions.ts"
import * as RequestOptions from "./RequestOptions.ts"
import * as Requests from "./Requests.ts"
import type * as Senders from "./Senders.ts"
import * as Traces from "./Traces.ts"

/** What a call sends. `reads` is the mode that the caller has named, if it has. */
export interface Request<R, E> {
  readonly kind: Kind
  /** For traces. */
  name(): string
  /** Answers without a request, if that is possible. */
  now?(requests: Requests.Requests, reads: ReadMode | undefined): R | undefined
  /** As `Requests.readThen` does. For `restart`, see `RequestOptions.Begin`. */
  begin(
    requests: Requests.Requests,
    reads: ReadMode | undefined,
    answer: (result: Result.Result<R, E>) => void,
    restart: () => void
  ): Pending<E> | undefined
}

export interface Call<A, E> {
  readonly request: Request<unknown, E>
  /** Runs outside the node's turn, because it may call a schema of the application. */
  finish(reply: unknown): Result.Result<A, E>
}

/** A call, unless its arguments are invalid. */
export type Checked<A, E> = Result.Result<Call<A, E>, Invalid>

/** For a method that needs no request with some arguments, or more than one. */
export type OrEffect<A, E> = Result.Result<Call<A, E> | Effect.Effect<A, E>, Invalid>

export const isCall = <A, E>(found: Call<A, E> | Effect.Effect<A, E>): found is Call<A, E> =>
  "request" in found

export const make = <R, A, E, E2 = never>(
  request: Request<R, E>,
  finish: (reply: R) => Result.Result<A, E2>
): Call<A, E | E2> => ({ request, finish })

/** A class, because the closures of an object would cost as much as a direct read. */
class Lookup implements Request<Fetched, ReadError> {
  readonly kind = "Read"
  readonly #query: Fetch

  constructor(keys: ReadonlyArray<Key>) {
    this.#query = { _tag: "Fetch", keys, purpose: "Lookup" }
  }

  name(): string {
    return Traces.nameOfQuery(this.#query)
  }

  now(requests: Requests.Requests, reads: ReadMode | undefined): Fetched | undefined {
    return requests.readNow(this.#query, reads, true)
  }

  begin(
    requests: Requests.Requests,
    reads: ReadMode | undefined,
    answer: (result: Result.Result<Fetched, ReadError>) => void
  ): Pending<ReadError> | undefined {
    return requests.readThen(this.#query, reads, answer, true)
  }
}

/** Reads keys, after this program's earlier writes of them. */
export const lookup = <A>(
  keys: ReadonlyArray<Key>,
  finish: (fetched: Fetched) => Result.Result<A, Invalid>
): Call<A, ReadError> => make(new Lookup(keys), finish)

/** Replicates a command. An error reply of the command becomes a failure. */
export const write = <A>(
  command: Uint8Array,
  convert: (applied: Applied) => A,
  options?: Senders.WriteOptions
): Call<A, WriteError> =>
  make<Applied, A, WriteError>(
    {
      kind: "Write",
      name: () => Traces.nameOfWrite(command),
      begin: (requests, _, answer) => requests.writeThen(command, answer, options)
    },
    (applied) => Result.succeed(convert(applied))
  )

/** Converts the result of a call. */
export const andThen = <A, E, B, E2>(
  self: Checked<A, E>,
  convert: (result: A) => Result.Result<B, E2>
): Checked<B, E | E2> =>
  Result.map(self, ({ finish, request }) => ({
    request,
    finish: (reply) => Result.flatMap(finish(reply), convert)
  }))

/** Sends the request of a call, within the `timeout` of the calling effect. Makes no trace. */
export const send = <R, E>(
  requests: Requests.Requests,
  request: Request<R, E>,
  reads: ReadMode | undefined
): Effect.Effect<R, E> =>
  RequestOptions.wait<R, E>(
    request.kind,
    (answer, options, restart) => request.begin(requests, reads ?? options.reads, answer, restart)
  )

/** A direct read is one step of the fiber, because a step takes about as long as the read. */
export const run = <A, E extends Traces.Tagged>(
  requests: Requests.Requests,
  checked: OrEffect<A, E>,
  reads?: ReadMode
): Effect.Effect<A, E | Invalid> => {
  if (Result.isFailure(checked)) return Effect.fail(checked.failure)
  if (!isCall(checked.success)) return checked.success
  const mode = Arguments.reads(reads)
  if (Result.isFailure(mode)) return Effect.fail(mode.failure)
  const { finish, request } = checked.success
  return Effect.withFiber((fiber) => {
    const direct = request.now?.(requests, mode.success ?? RequestOptions.optionsOf(fiber).reads)
    if (direct !== undefined) return Effect.fromResult(finish(direct))
    const sent = send(requests, request, mode.success)
    return Effect.flatMap(
      Traces.isWatched(fiber) ? Traces.traced(() => request.name(), sent) : sent,
      (reply) => Effect.fromResult(finish(reply))
    )
  })
}

/** Checks the arguments of a call, and runs it on the service `RaftCache`. */
export const ofService = <A, E extends Traces.Tagged>(
  checked: () => OrEffect<A, E>,
  reads?: ReadMode
): Effect.Effect<A, E | Invalid, RaftCache> =>
  Effect.flatMap(Requests.ofService, (requests) => run(requests, checked(), reads))

/** Like `ofService`, for a write that has no options. `misplaced` follows its last argument. */
export const withoutOptions = <A, E extends Traces.Tagged>(
  misplaced: unknown,
  checked: () => OrEffect<A, E>
): Effect.Effect<A, E | Invalid, RaftCache> =>
  ofService(() => Result.flatMap(Arguments.noOptions(misplaced), checked))
