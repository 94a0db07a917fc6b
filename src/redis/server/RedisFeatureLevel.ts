/**
 * Refuses commands that some members do not support yet, as during a rolling upgrade. Such a
 * command must not enter the log, because members of different versions would apply it differently.
 * It is refused until the cluster's feature level (raft/FeatureLevel.ts), a version number that all
 * members support, is high enough.
 */
import * as FeatureLevels from "../../node/FeatureLevels.js"
import type { Runnable, Server } from "../commands/RedisCommand.js"

/** Returns the command, or the error to reply if the cluster cannot execute it yet. */
export const supported = (command: Runnable | string, { features }: Server): Runnable | string => {
  if (typeof command === "string" || command.featureLevel === undefined) return command
  const { featureLevel: needed, name } = command
  return features.level() >= needed
    ? command
    : `ERR ${FeatureLevels.refusal(name.toUpperCase(), needed, features)}`
}
