/**
 * Marks a prefix as one whose workflows have the execution ids of this major version of Effect. An
 * id is a hash, so a stored workflow does not show which version has named it.
 */
import { Effect, Option, Stream } from "effect"
import * as RaftCache from "../../cache/Api.ts"
import * as Keys from "../../cache/keys/Keys.ts"
import * as StoredRequest from "./StoredRequest.ts"
import { WORKFLOW } from "./WorkflowRetention.ts"

const VERSION = "4"

const refusal = (prefix: string, mark: string, example: string) =>
  new RaftCache.Invalid({
    message: `layerMessageStorage refuses the prefix ${JSON.stringify(prefix)}, because it has ` +
      `workflows of Effect 3, such as ${example}. Effect 4 derives other execution ids from ` +
      "their idempotency keys, so their finished steps would run again. Let them finish on " +
      "Effect 3, make sure that none is executed again, and then accept the prefix with the " +
      `command SET ${JSON.stringify(mark)} ${VERSION} (docs/upgrades.md#workflows)`
  })

/** Marks the prefix, unless it has workflows without a mark. Only the first use scans the cache. */
export const ensure = (
  prefix: string
): Effect.Effect<void, RaftCache.WriteError, RaftCache.RaftCache> =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    // Outside of the prefixes of requests and runners, where every release reads all keys.
    const mark = `${prefix}effect`
    const isMarked = Effect.map(cache.get(mark), Option.contains(VERSION))
    if (yield* isMarked) return
    const workflows = Keys.withPrefix(StoredRequest.tableOf(prefix).idKey(WORKFLOW))
    const found = yield* Stream.runHead(workflows)
    if (Option.isNone(found)) yield* cache.set(mark, VERSION)
    // During the scan, another runner may have marked the prefix and started this workflow.
    else if (!(yield* isMarked)) return yield* refusal(prefix, mark, found.value)
  }).pipe(RaftCache.withRequestOptions({ reads: "linearizable" }))
