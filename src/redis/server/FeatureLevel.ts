/**
 * Refuses commands that some members do not support yet, as during a rolling upgrade. Such a
 * command must not enter the log, because members of different versions would apply it differently.
 * It is refused until the cluster's feature level (raft/FeatureLevel.ts), a version number that all
 * members support, is high enough.
 */
import * as Levels from "../../contract/Levels.js"
import { OUT_OF_RANGE } from "../../kv/commands/Selection.js"
import * as FeatureLevels from "../../node/FeatureLevels.js"
import type { Client, Runnable, Server } from "../commands/Command.js"

/** How long a command waits for a level that all members support, and how often it looks. */
const RAISE_LIMIT_MILLIS = 2_000
const POLL_MILLIS = 5

/**
 * Whether the command needs a higher level than this node has applied. The cluster may have that
 * level nevertheless: a node that has just started finds out only by catching up.
 */
export const isAhead = (command: Runnable | string, { features }: Server): boolean =>
  typeof command !== "string" && command.featureLevel !== undefined &&
  command.featureLevel > features.level()

/**
 * Calls `then` once the command is not about to be supported: because it is, or because a member
 * holds the level back. A new cluster serves reads one commit before it raises its level, and its
 * first commands must not be refused for that. Ends silently once `isWanted` is false.
 */
export const whenSettled = (
  command: Runnable,
  server: Server,
  isWanted: () => boolean,
  then: () => void
): void => {
  const untilMillis = server.loop.monotonicMillis() + RAISE_LIMIT_MILLIS
  const look = (): void => {
    if (!isWanted()) return
    const [{ features }, needed] = [server, command.featureLevel!]
    const isImminent = isAhead(command, server) &&
      (features.logged() >= needed || features.membersBlocking(needed).length === 0)
    if (isImminent && server.loop.monotonicMillis() < untilMillis) {
      server.loop.after(POLL_MILLIS, look)
    } else then()
  }
  look()
}

/**
 * Whether a client is in database 0 only because its SELECT came too early. It must connect again,
 * or it would use other keys than the clients of the same program that connect now.
 */
export const isStranded = ({ lacksDatabase }: Client, { features }: Server): boolean =>
  lacksDatabase && features.level() >= Levels.DATABASES

const NO_FLUSH = "ERR FLUSHDB is refused, because SELECT was refused on this connection: it " +
  "would delete database 0. Finish the upgrade of the cluster, or SELECT 0"

/** Returns the command, or the error to reply if the cluster cannot execute it yet. */
export const supported = (
  command: Runnable | string,
  client: Client,
  server: Server
): Runnable | string => {
  if (typeof command === "string") return command
  const { belowLevel, featureLevel: needed, name } = command
  const isRefused = isAhead(command, server)
  // Clients such as ioredis go on in database 0, and would clear that in place of their own.
  if (name === "select") client.lacksDatabase = isRefused
  if (client.lacksDatabase && name === "flushdb") return NO_FLUSH
  if (!isRefused) return command
  const refusal = FeatureLevels.refusal(name.toUpperCase(), needed!, server.features)
  return belowLevel ?? (name === "select" ? `${OUT_OF_RANGE}: ${refusal}` : `ERR ${refusal}`)
}
