/** A connection to the cluster that an import fills, and what that cluster can take. */
import { Effect } from "effect"
import type { Scope } from "effect"
import type { Address } from "../../live/RedisClient.js"
import { isError } from "../../wire/RespValue.js"
import type { Value } from "../../wire/RespValue.js"
import type { CommandError } from "../CommandError.js"
import type { Account } from "./Account.js"
import { Copier, isTransient, quote, RETRIES, toError } from "./Copier.js"
import * as Server from "./Server.js"

export interface Destination extends Pick<Account, "omit" | "warn"> {
  readonly cluster: Server.Server
  /** Whether it has lists, sets, sorted sets and streams. */
  readonly hasDataTypes: boolean
  readonly hasHyperLogLogs: boolean
}

export const open = (
  address: Address,
  { omit, warn }: Account
): Effect.Effect<Destination, CommandError, Scope.Scope> =>
  Effect.gen(function*() {
    const cluster = yield* Server.open("the cluster", address)
    const hasDataTypes = yield* Server.has(cluster, "LLEN")
    const hasHyperLogLogs = yield* Server.has(cluster, "PFCOUNT")
    return { cluster, hasDataTypes, hasHyperLogLogs, omit, warn }
  })

export const copierOf = (self: Destination, database: number): Copier =>
  new Copier({ ...self, cluster: self.cluster.inDatabase(database), database })

/** Sends a request until no election is in its way. Says why the cluster refuses it, if it does. */
const refusalTo = (
  request: Effect.Effect<Value | undefined, CommandError>
): Effect.Effect<string | undefined, CommandError> =>
  Effect.flatMap(request, (reply) => {
    if (!isError(reply)) return Effect.succeed(undefined)
    const { message } = reply
    return isTransient(message)
      ? Effect.fail(message)
      : Effect.succeed(`the cluster refuses it: ${message}`)
  }).pipe(Effect.retry({ schedule: RETRIES, while: isTransient }), Effect.mapError(toError))

/** Why the cluster does not take a database. Undefined if it does. */
export const refusalOf = (
  { cluster }: Destination,
  database: number
): Effect.Effect<string | undefined, CommandError> => refusalTo(cluster.select(database))

/** Describes a database that is not copied. */
export const leftOut = (database: number, keys: number, why: string | undefined): string =>
  `database ${database}, with ${keys} keys${why === undefined ? "" : `: ${why}`}`

/** Loads a library of functions, in place of one of the same name. */
export const loadLibrary = (
  { cluster, omit }: Destination,
  code: string
): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const loading = cluster.send([["FUNCTION", "LOAD", "REPLACE", code]])
    const why = yield* refusalTo(Effect.map(loading, ([reply]) => reply))
    const [, name = ""] = /name=(\S*)/i.exec(code) ?? []
    if (why !== undefined) omit(`the library of functions ${quote(name)}: ${why}`)
  })
