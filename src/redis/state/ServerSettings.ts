/**
 * The settings that `CONFIG GET` returns for a node, under their Redis names. Some can be changed.
 * Others are fixed by the options of the node or by the design of this server, and are listed
 * because tools read them. Redis settings that do not apply to this server are omitted.
 */
import * as Command from "../../contract/Command.ts"
import { DATABASES } from "../../contract/Command.ts"
import { KEEP_ALIVE_MILLIS } from "../../service/RedisServer.ts"
import type { Client, Server } from "../commands/Command.ts"
import { PUSHED_LIMIT_BYTES } from "../server/ServerContext.ts"
import { seesCluster } from "./ConnectedClient.ts"
import * as MemorySettings from "./MemorySettings.ts"
import type { Setting } from "./Settings.ts"
import * as Settings from "./Settings.ts"

const { fixed } = Settings

const yesOrNo = (isEnabled: boolean): string => isEnabled ? "yes" : "no"

/** Returned in place of a password: the node only knows its hash. */
const HIDDEN = "(hidden)"

const PASSWORDS_ARE_GIVEN = "passwords can only be set when a node starts. Restart it with " +
  "--requirepass-file or --users"

/**
 * The setting `requirepass`, by which tools check whether a password is set. The password can
 * neither be read nor changed.
 */
const password = ({ users }: Server): Setting => {
  const isNeeded = users.initial === undefined
  return {
    name: "requirepass",
    get: () => isNeeded ? HIDDEN : "",
    prepare: ({ length }) => length === 0 && !isNeeded ? () => {} : PASSWORDS_ARE_GIVEN
  }
}

export const make = (server: Server, client: Client): ReadonlyArray<Setting> => [
  // There is neither an RDB file nor an AOF: the Raft log provides durability.
  fixed("save", () => ""),
  fixed("appendonly", () => "no"),
  fixed("databases", () => DATABASES),
  fixed("cluster-enabled", () => yesOrNo(seesCluster(client, server))),
  // Without a majority of the members, no slot is served.
  fixed("cluster-require-full-coverage", () => "yes"),
  // Every node accepts writes and forwards them to the leader.
  fixed("replica-read-only", () => "no"),
  fixed("slave-read-only", () => "no"),
  fixed("latency-monitor-threshold", () => 0),
  fixed("maxclients", () => server.connectionsLimit),
  ...MemorySettings.make(server.store),
  Settings.duration(
    "script-time-limit",
    () => server.store.trials.timeLimitMillis,
    (millis) => void (server.store.trials.timeLimitMillis = millis)
  ),
  ...server.encodings,
  server.notifications.setting,
  fixed("bind", () => server.host),
  fixed("port", server.port),
  fixed("protected-mode", () => yesOrNo(server.isProtected)),
  password(server),
  fixed("proto-max-bulk-len", () => Command.VALUE_LIMIT_BYTES),
  fixed(
    "client-output-buffer-limit",
    () => `normal 0 0 0 slave 0 0 0 pubsub ${PUSHED_LIMIT_BYTES} 0 0`
  ),
  fixed("tcp-keepalive", () => KEEP_ALIVE_MILLIS / 1_000),
  fixed("timeout", () => 0),
  server.tracking.setting,
  ...server.slowLog.settings
]
