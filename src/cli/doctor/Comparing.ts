/** `raftcache doctor --compare`: begins a comparison of the replicas, and waits for its end. */
import { Effect } from "effect"
import * as RedisClient from "../../live/RedisClient.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as Target from "../Target.ts"
import { infoAt } from "./Examination.ts"
import { idsOf } from "./MetricChecks.ts"

const POLL_MILLIS = 200

/**
 * Number of polls in a row without a member at work, after which the members that have not reported
 * never will.
 */
const IDLE_POLLS = 25

/** Returns why not all members were compared; undefined if they were. */
export const run = (at: RedisClient.Address): Effect.Effect<string | undefined> => {
  const progress = ProgressBar.status(process.stderr)
  return Effect.gen(function*() {
    const index = Number(yield* RedisClient.ask(at, ["RAFT", "COMPARE"]))
    progress.show("comparing the replicas")
    for (let idle = 0;;) {
      yield* Effect.sleep(POLL_MILLIS)
      const info = yield* infoAt(at)
      const isNew = Number(info["comparison_index"]) >= index
      const compared = isNew ? idsOf(info["comparison_members"]) : []
      if (compared.length >= Number(info["num_nodes"])) return undefined
      idle = info["comparison_running"] === "" ? idle + 1 : 0
      if (idle < IDLE_POLLS) continue
      return `not all members were compared${isNew ? `, only ${compared.join(" and ")}` : ""}. ` +
        "The others are down, far behind, or run with --compare-replicas no"
    }
  }).pipe(
    Effect.catch((error) =>
      Effect.succeed(`the members were not compared: ${Target.forOperators(error).message}`)
    ),
    Effect.ensuring(progress.erase)
  )
}
