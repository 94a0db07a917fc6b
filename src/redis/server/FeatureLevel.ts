/**
 * Refuses commands that some members do not support yet, as during a rolling upgrade. Such a
 * command must not enter the log, because members of different versions would apply it differently.
 * It is refused until the cluster's feature level (raft/FeatureLevel.ts), a version number that all
 * members support, is high enough.
 */
import * as FeatureLevels from "../../node/FeatureLevels.js"
import type { Runnable, Server } from "../commands/Command.js"

/**
 * Whether the command needs a higher level than this node has applied. The cluster may have that
 * level nevertheless: a node that has just started finds out only by catching up.
 */
export const isAhead = (command: Runnable | string, { features }: Server): boolean =>
  typeof command !== "string" && command.featureLevel !== undefined &&
  command.featureLevel > features.level()

/** Returns the command, or the error to reply if the cluster cannot execute it yet. */
export const supported = (command: Runnable | string, server: Server): Runnable | string => {
  if (typeof command === "string" || !isAhead(command, server)) return command
  const { featureLevel: needed, name } = command
  return `ERR ${FeatureLevels.refusal(name.toUpperCase(), needed!, server.features)}`
}
