/** Reads the users file and the certificates again on request, as the command does at SIGHUP. */
import { Context, Effect, Option, type Scope } from "effect"
import * as Login from "../acl/Login.ts"
import type { Server } from "../commands/Command.ts"
import type { ClientTls } from "../tls/ClientTls.ts"

/** Only the command provides this: the signals of an application's process are its own. */
export class ReloadRequests extends Context.Service<ReloadRequests, {
  /** Waits for the next request. */
  readonly next: Effect.Effect<void>
}>()("raftcache/ReloadRequests") {}

const reloadUsers = (server: Server): Effect.Effect<void> =>
  server.users.reload === undefined ? Effect.void : Effect.matchEffect(Login.reload(server), {
    onFailure: (why) =>
      Effect.logError(`cannot reload the users file, so the previous users stay in force: ${why}`),
    onSuccess: () => Effect.logInfo(`reloaded the users file: ${server.users.names.length} users`)
  })

export const follow = (
  server: Server,
  tls: ClientTls | undefined
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function*() {
    const requests = yield* Effect.serviceOption(ReloadRequests)
    if (Option.isNone(requests)) return
    const each = Effect.all([requests.value.next, reloadUsers(server), tls?.reload ?? Effect.void])
    yield* Effect.forkScoped(Effect.forever(each))
  })
