/**
 * Gives a connection its user and that user's permissions: when a command such as AUTH changes the
 * user, and when ACL LOAD or SIGHUP replaces the users.
 */
import { Effect } from "effect"
import * as Permissions from "../../kv/acl/Permissions.ts"
import type { Client, Server } from "../commands/Command.ts"
import * as Subscriptions from "../state/Subscriptions.ts"
import * as Users from "../state/Users.ts"

/** Whether the client has a subscription that it could not make with these permissions. */
const losesSubscription = ({ subscribed }: Client, permissions: Permissions.Permissions) =>
  Subscriptions.KINDS.some((kind) =>
    [...subscribed[kind]].some((name) => !Subscriptions.isPermitted(permissions, kind, name))
  )

/** Whether the client may have cached a key whose changes it would not be notified of any more. */
const losesInvalidations = (client: Client, { keys }: Permissions.Permissions) =>
  client.caching?.mode !== undefined &&
  [...client.permissions.keys.none.sources].some((pattern) => !keys.none.covers(pattern))

/**
 * Changes the user and the permissions together. Closes the connection if the client relies on
 * messages that it may not receive any more, and would wait for them without noticing. `requester`
 * is the client whose command causes the change: that client still receives its reply.
 *
 * A command that calls this must be a barrier, because requests are checked when they are parsed.
 */
export const setUser = (
  client: Client,
  user: string | undefined,
  users: Users.Users,
  requester: Client | undefined
): void => {
  const permissions = user === undefined ? Permissions.NONE : Users.grantOf(users, user).permissions
  const loses = permissions !== client.permissions &&
    (losesSubscription(client, permissions) || losesInvalidations(client, permissions))
  client.user = user
  client.permissions = permissions
  client.blocked?.authorize()
  client.link?.authorize()
  if (loses) client.kill(requester)
}

/**
 * Reads the users file again, and closes the connections of the users that are removed or off. The
 * server must have such a file.
 */
export const reload = (
  server: Server,
  requester?: Client
): Effect.Effect<void, string> =>
  Effect.gen(function*() {
    const users = yield* server.users.reload!
    server.users = users
    for (const warning of users.warnings ?? []) server.warn(warning)
    for (const { client } of server.connections) {
      const isDismissed = client.user !== undefined && !Users.mayLogIn(users, client.user)
      setUser(client, isDismissed ? undefined : client.user, users, requester)
      if (isDismissed) client.kill(requester)
    }
  })
