/** What an import does only with a flag, because it can destroy or hide data. */
import { Effect, Number as Numbers } from "effect"
import { CommandError } from "../CommandError.ts"
import * as ProbeKeys from "./ProbeKeys.ts"
import type { Server } from "./Server.ts"
import * as SourceInfo from "./SourceInfo.ts"

export interface Flags {
  readonly replace: boolean
  readonly ignoreClusterMode: boolean
}

const RISK = "Programs that detect a cluster, such as JuiceFS and Centrifugo, would use other " +
  "key names and not find their data."

const IGNORE = "If no program detects a cluster, add --ignore-cluster-mode."

const TO_CLUSTER = "The nodes answer as a Redis Cluster, but the source is not known to be one. " +
  `${RISK} For those, start the nodes with --cluster-mode no, with which Redis Cluster clients ` +
  `fail. ${IGNORE}`

const FROM_CLUSTER = "The source is a Redis Cluster, but the nodes do not answer as one. " +
  `${RISK} For those, start the nodes without --cluster-mode no. ${IGNORE}`

const NO_INFO = "The nodes refuse INFO, which tells whether they have keys and whether they " +
  "answer as a Redis Cluster. Allow it to the user, or add --replace and --ignore-cluster-mode."

const has = (count: number, what: string, flush: string): string | false =>
  count > 0 &&
  `The target has ${count} ${what}, and the import would overwrite those with the same names. ` +
    `Check --at. Then add --replace, or use ${flush} if nobody needs any of the target's ${what}.`

const countLibraries = (server: Server): Effect.Effect<number, CommandError> =>
  Effect.map(
    SourceInfo.read(server, "memory"),
    (info) => Number(info.get("number_of_libraries") ?? 0)
  )

/** Undefined if the server does not tell. */
export const answersAsCluster = (
  server: Server
): Effect.Effect<boolean | undefined, CommandError> =>
  Effect.map(
    SourceInfo.read(server, "cluster"),
    (info) => info.has("cluster_enabled") ? info.get("cluster_enabled") === "1" : undefined
  )

/** Fails with all that is missing. `clusters` has a node of each cluster that is filled. */
export const check = (
  clusters: ReadonlyArray<Server>,
  isSourceCluster: boolean,
  { ignoreClusterMode, replace }: Flags
): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const modes = yield* Effect.forEach(clusters, answersAsCluster)
    const total = (count: typeof countLibraries): Effect.Effect<number, CommandError> =>
      Effect.map(Effect.forEach(replace ? [] : clusters, count), Numbers.sumAll)
    const problems = [
      has(yield* total(ProbeKeys.countOthers), "keys", "FLUSHALL"),
      has(yield* total(countLibraries), "libraries of functions", "FUNCTION FLUSH"),
      !ignoreClusterMode && modes.includes(!isSourceCluster) &&
      (isSourceCluster ? FROM_CLUSTER : TO_CLUSTER),
      !(replace && ignoreClusterMode) && modes.includes(undefined) && NO_INFO
    ].filter((problem) => problem !== false)
    if (problems.length === 0) return
    return yield* new CommandError({ message: ["nothing was imported.", ...problems].join("\n") })
  })
