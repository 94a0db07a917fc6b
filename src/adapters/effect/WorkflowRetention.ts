/**
 * Decides when the requests of durable workflows expire. The finished requests of a workflow are
 * its memory: a suspended run is resumed by its request, and an activity or a child workflow is not
 * repeated because its request has a result. So none of them may expire before the workflow and all
 * workflows that have started it have ended.
 *
 * The storage writes these requests without a TTL. Each process follows the writes, and corrects
 * TTLs by what it reads in a transaction. So it does not matter which process dies in between, and
 * a workflow also loses the TTLs that a process of an earlier release has set.
 *
 * The names and payloads are those of `ClusterWorkflowEngine`.
 */
import { Duration, Effect, Option, Predicate, Result, Schedule, Stream } from "effect"
import * as RaftCache from "../../cache/Api.js"
import * as Keys from "../../cache/Keys.js"
import type { Request, Table } from "./StoredRequest.js"
import * as StoredRequest from "./StoredRequest.js"

/** The beginning of the entity types of workflows, and so of the primary keys of their requests. */
const WORKFLOW = "Workflow/"
const CLOCK = "Workflow/-/DurableClock"
const PARENT = "~effect/cluster/ClusterWorkflowEngine/payloadParentKey"

/** How many requests are corrected at once. */
const CONCURRENCY = 64

const RETRY_MILLIS = 1_000

export const isOfWorkflow = ({ envelope, primaryKey }: Request): boolean =>
  primaryKey !== null && envelope.address.entityType.startsWith(WORKFLOW)

const fieldOf = (value: unknown, name: string): unknown =>
  Predicate.hasProperty(value, name) ? value[name] : undefined

/** The primary key of the request that runs the workflow to which `request` belongs. */
const runOf = ({ envelope: { address: { entityId, entityType }, payload } }: Request): string =>
  entityType === CLOCK
    ? `${WORKFLOW}${fieldOf(payload, "workflowName")}/${entityId}/run/`
    : `${entityType}/${entityId}/run/`

/** The primary key of the run that has started `run` as its child, if there is one. */
const parentOf = (run: Request): string | undefined => {
  const parent = fieldOf(run.envelope.payload, PARENT)
  return parent === undefined
    ? undefined
    : `${WORKFLOW}${fieldOf(parent, "workflowName")}/${fieldOf(parent, "executionId")}/run/`
}

const hasEnded = ({ replies }: Request): boolean => {
  const last = replies.at(-1)
  return last?._tag === "WithExit" && fieldOf(fieldOf(last.exit, "value"), "_tag") !== "Suspended"
}

/**
 * Finds a run that has not ended and may still read `request`: its own, or an ancestor. Returns the
 * key of that run's id.
 */
const findUser = (table: Table, tx: RaftCache.Transaction, request: Request) =>
  Result.gen(function*() {
    // Parents can form a cycle: a child may start its parent anew after the parent has expired.
    const seen = new Set<string>()
    let next: string | undefined = runOf(request)
    while (next !== undefined && !seen.has(next)) {
      seen.add(next)
      const run: Option.Option<Request> = yield* StoredRequest.find(table, tx, table.idKey(next))
      if (Option.isNone(run)) break
      if (!hasEnded(run.value)) return table.idKey(next)
      next = parentOf(run.value)
    }
    return undefined
  })

/**
 * Removes the TTL of a finished request that a run still uses, and gives an unused one a TTL.
 * Returns the key whose change may let the request expire, if there is one.
 */
const correct = (table: Table, idKey: string, keepMillis: number) =>
  RaftCache.transaction((tx) =>
    Result.gen(function*() {
      const hasTtl = Option.exists(tx.ttl(idKey), Duration.isFinite)
      const isKeptForever = keepMillis === Infinity
      if (isKeptForever && !hasTtl) return undefined
      const request = Option.getOrUndefined(yield* StoredRequest.find(table, tx, idKey))
      if (request === undefined || !StoredRequest.isFinished(request)) return undefined
      const user = yield* findUser(table, tx, request)
      // Do not change the length of a TTL: processes with different options would never agree.
      if (hasTtl === (user !== undefined)) {
        StoredRequest.write(table, tx, request, hasTtl ? Infinity : keepMillis)
      }
      return isKeptForever ? undefined : user
    })
  )

/** Corrects each request of a workflow when it is written, and when its user is. */
const follow = (table: Table, keepMillis: number) =>
  Effect.suspend(() => {
    /** The requests that each run uses. Both are named by the keys of their ids. */
    const used = new Map<string, Set<string>>()
    const check = (key: string) =>
      Effect.map(correct(table, key, keepMillis), (user) => {
        if (user !== undefined) used.set(user, (used.get(user) ?? new Set<string>()).add(key))
      }).pipe(Effect.catchIf(
        // Trying again would not help, and would hold up all other requests.
        ({ _tag }) => _tag === "Undecodable" || _tag === "Invalid",
        ({ message }) => Effect.logWarning(`Could not decide when ${key} expires: ${message}`)
      ))
    return Stream.runForEachArray(Keys.changes(table.idKey(WORKFLOW), { after: 0 }), (changes) => {
      const keys = new Set<string>()
      for (const change of changes) {
        if (change._tag === "Reset") used.clear()
        if (change._tag === "Reset" || change._tag === "Synced") continue
        if (change._tag === "Set") keys.add(change.key)
        for (const key of used.get(change.key) ?? []) keys.add(key)
        used.delete(change.key)
      }
      return Effect.forEach(keys, check, { concurrency: CONCURRENCY, discard: true })
    })
  })

/** Lets requests expire `keepMillis` after their workflows have ended, until the node stops. */
export const run = (
  table: Table,
  keepMillis: number
): Effect.Effect<void, never, RaftCache.RaftCache> =>
  follow(table, keepMillis).pipe(
    // The node has applied the change that causes a check, and the cluster validates each write.
    RaftCache.withRequestOptions({ reads: "stale" }),
    Effect.retry({
      schedule: Schedule.spaced(RETRY_MILLIS),
      until: (error) => error._tag === "Unavailable" && error.reason === "Stopping"
    }),
    Effect.ignore
  )
