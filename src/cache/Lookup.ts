/**
 * A read whose keys are known beforehand, described as a value. So it is written once, and can be
 * carried out in each way: directly, by a callback (promise/FastPaths.ts), or as an effect.
 */
import { Effect, Either } from "effect"
import type { Fetch, Fetched } from "../access/Access.js"
import type { ReadMode } from "../node/Node.js"
import * as Arguments from "./Arguments.js"
import type { Invalid } from "./CacheError.js"
import type { RaftCache, ReadError } from "./CacheService.js"
import * as RequestOptions from "./RequestOptions.js"
import * as Requests from "./Requests.js"

export interface Lookup<A, E = Invalid> {
  readonly query: Fetch
  /** Runs outside the node's turn, because it may call a schema of the application. */
  readonly finish: (fetched: Fetched) => Either.Either<A, E>
}

/** A lookup, unless its arguments are invalid. */
export type Checked<A, E = Invalid> = Either.Either<Lookup<A, E>, Invalid>

/** Converts the result of a lookup. */
export const andThen = <A, E, B, E2>(
  self: Checked<A, E>,
  convert: (result: A) => Either.Either<B, E2>
): Checked<B, E | E2> =>
  Either.map(self, ({ finish, query }) => ({
    query,
    finish: (fetched) => Either.flatMap(finish(fetched), convert)
  }))

/**
 * Reads directly if the node allows it, and otherwise like `Requests.lookUp`. A direct read is one
 * step of the fiber, because a step takes about as long as the read.
 */
export const run = <A, E>(
  { lookUp, readNow }: Requests.Requests,
  checked: Checked<A, E>,
  reads?: ReadMode
): Effect.Effect<A, E | ReadError> => {
  if (Either.isLeft(checked)) return Effect.fail(checked.left)
  const mode = Arguments.reads(reads)
  if (Either.isLeft(mode)) return Effect.fail(mode.left)
  const { finish, query } = checked.right
  return Effect.withFiberRuntime((fiber) => {
    const named = mode.right ?? RequestOptions.optionsOf(fiber).reads
    const fetched = readNow(query, named, true)
    return fetched === undefined
      ? Effect.flatMap(lookUp(query, named, true), finish)
      : finish(fetched)
  })
}

/** Checks the arguments of a lookup, and runs it on the service `RaftCache`. */
export const ofService = <A, E>(
  checked: () => Checked<A, E>,
  reads: ReadMode | undefined
): Effect.Effect<A, E | ReadError, RaftCache> =>
  Effect.flatMap(Requests.ofService, (requests) => run(requests, checked(), reads))
