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
 * in the same way, replace its `host` and `port`. Warnings say that the address is from `flag`.
 */
export const of = (
  options: Options,
  given: Flags.Given,
  flag = "--at"
): Effect.Effect<RedisClient.Address, Flags.UsageError> =>
  Effect.gen(function*() {
    const { at, caFile, certFile, keyFile } = options
    const url = at.password === undefined ? at : { user: options.user, ...at }
    const credentials = yield* Secrets.credentials(options, [url])
    const access: RedisUrl.Access = { credentials, tls: { caFile, certFile, keyFile } }
    for (const why of RedisUrl.unusedOf(url, access)) yield* Effect.logWarning(`${flag}: ${why}`)
    yield* Flags.warnOfUnused(given, ["users"], "only a node reads it")
    if ((at.password ?? options.passwordFile ?? options.password) !== undefined) {
      yield* Flags.warnOfUnused(given, ["requirepass-file"], "another password is given")
    }
    const address = RedisUrl.addressOf(url, access)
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
