/** The Redis port that an operator's command talks to, from the flags `CommandFlags.operate`. */
import { Effect } from "effect"
import * as RedisClient from "../live/RedisClient.js"
import * as RedisUrl from "../live/tls/RedisUrl.js"
import * as TlsFiles from "../live/tls/TlsFiles.js"
import type * as CommandFlags from "./CommandFlags.js"
import * as Flags from "./Flags.js"
import * as Secrets from "./Secrets.js"

export type Options = Omit<Flags.Values<typeof CommandFlags.operate>, "json">

/**
 * The address in `--at`, with the user, the password and the files for TLS. To reach another member
 * in the same way, replace its `host` and `port`.
 */
export const of = (options: Options): Effect.Effect<RedisClient.Address, Flags.UsageError> =>
  Effect.gen(function*() {
    const { at, caFile, certFile, keyFile } = options
    const credentials = yield* Secrets.credentials(options)
    const url = at.password === undefined ? at : { user: options.user, ...at }
    const address = RedisUrl.addressOf(url, { credentials, tls: { caFile, certFile, keyFile } })
    yield* Effect.mapError(
      TlsFiles.read(address.tls ?? {}),
      (message) => new Flags.UsageError({ message })
    )
    return address
  })

const LOGIN = "Give the user's password with --password-file or RAFTCACHE_PASSWORD, and the user " +
  "name with --user"

/**
 * Rewrites a node's error for an operator: removes the code `ERR`, and names the flags for the
 * password if it is missing or wrong. The node cannot name these flags, because its errors have the
 * text that Redis clients know.
 */
export const forOperators = (
  { message, reason, reply = "Other" }: RedisClient.RedisClientError,
  login = LOGIN
): RedisClient.RedisClientError =>
  new RedisClient.RedisClientError({
    reason,
    reply,
    message: reply === "NoPassword" || reply === "WrongPassword"
      ? `${message.replace(/\.$/, "")}. ${login}`
      : message.replace(/^ERR /, "")
  })
