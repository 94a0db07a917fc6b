/**
 * Some programs ask whether their server is a Redis Cluster, and choose their key names by the
 * answer. They find no imported key if the nodes answer differently from the source.
 */
import { Effect } from "effect"
import type { CommandError } from "../CommandError.js"
import type { ImportReport } from "./ImportReport.js"
import type { Server } from "./Server.js"
import * as SourceInfo from "./SourceInfo.js"

const RISK = "Programs that detect a cluster, such as JuiceFS and Centrifugo, then use other key " +
  "names and do not find their data."

const TURN_OFF = `${RISK} For those programs, start the nodes with --cluster-mode no. Redis ` +
  "Cluster clients then fail, and a program that has already stored data in these nodes may no " +
  "longer find it."

const ADVICE = {
  fromUnknown:
    `The nodes answer as a Redis Cluster, which the source may not have been. ${TURN_OFF}`,
  fromStandalone: `The nodes answer as a Redis Cluster, but the source is not one. ${TURN_OFF}`,
  fromCluster: `The source is a Redis Cluster, but the nodes do not answer as one. ${RISK} For ` +
    "those programs, start the nodes without --cluster-mode no."
}

/** "1", "0", or undefined if the server refuses `INFO`. */
const modeOf = (server: Server): Effect.Effect<string | undefined, CommandError> =>
  Effect.map(SourceInfo.read(server, "cluster"), (info) => info.get("cluster_enabled"))

/** Tells the user if the modes may differ. Without `source`, the source is a file. */
export const advise = (
  { say }: ImportReport,
  node: Server,
  source?: Server
): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const [before, after] = [source && (yield* modeOf(source)), yield* modeOf(node)]
    if (before === "1" && after === "0") say(ADVICE.fromCluster)
    if (before !== "1" && after === "1") say(before ? ADVICE.fromStandalone : ADVICE.fromUnknown)
  })
