/**
 * Decides when the requests of durable workflows expire. The finished requests of a workflow are
 * its memory: a suspended run is resumed by its request, and an activity or a child workflow is not
 * repeated because its request has a result. So none of them may expire before the workflow and all
 * workflows that have called it have ended.
 *
 * The storage writes these requests without a TTL. Each process follows the writes, and corrects
 * TTLs by what it reads in a transaction. So it does not matter which process dies in between, and
 * a workflow also loses the TTLs that a process of an earlier release has set.
 *
 * The names and payloads are those of `ClusterWorkflowEngine`.
 */
import { Duration, Effect, Option, Predicate, Result, Schedule, Stream } from "effect"
import * as RaftCache from "../../cache/Api.ts"
import * as Keys from "../../cache/keys/Keys.ts"
import type { Request, Table } from "./StoredRequest.ts"
import * as StoredRequest from "./StoredRequest.ts"

/** The beginning of the entity types of workflows, and so of the primary keys of their requests. */
export const WORKFLOW = "Workflow/"
export const CLOCK = "Workflow/-/DurableClock"
/** The end of the primary key of a request that runs a workflow. */
const RUN = "/run/"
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
    ? `${WORKFLOW}${fieldOf(payload, "workflowName")}/${entityId}${RUN}`
    : `${entityType}/${entityId}${RUN}`

/** The primary key of the run that has started `run` as its child, if there is one. */
const parentOf = (run: Request): string | undefined => {
  const parent = fieldOf(run.envelope.payload, PARENT)
  return parent === undefined
    ? undefined
    : `${WORKFLOW}${fieldOf(parent, "workflowName")}/${fieldOf(parent, "executionId")}${RUN}`
}

/** The end of the key of a call, with the id of the child's request. Its value is that id. */
const CALL = /\/run\/called\/(\d+)$/

/**
 * Records that the parent of `duplicate` has called the stored run, which names only its first
 * caller. Effect's own requests with the tag `parent` would not do: it sends none for a child that
 * has already ended, or whose result is discarded. Those callers also start the child again if it
 * has expired. Each call is a key of its own, because a child may have thousands.
 */
export const addCall = (
  table: Table,
  tx: RaftCache.Transaction,
  stored: Request,
  duplicate: Request
): void => {
  const caller = isOfWorkflow(duplicate) ? parentOf(duplicate) : undefined
  if (caller === undefined || caller === parentOf(stored)) return
  const { callers = 0, envelope: { requestId } } = stored
  const key = table.idKey(`${caller}called/${requestId}`)
  if (Option.isSome(tx.get(key))) return
  tx.set(key, requestId)
  StoredRequest.write(table, tx, { ...stored, callers: callers + 1 }, Infinity)
}

const hasEnded = ({ replies }: Request): boolean => {
  const last = replies.at(-1)
  return last?._tag === "WithExit" && fieldOf(fieldOf(last.exit, "value"), "_tag") !== "Suspended"
}

/**
 * Finds a run that may still read `request`, or whose further callers may: its own, or an ancestor.
 * Returns the key of that run's id.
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
      if (!hasEnded(run.value) || run.value.callers) return table.idKey(next)
      next = parentOf(run.value)
    }
    return undefined
  })

/** Deletes a call whose caller has ended. Otherwise returns the key of the caller's id. */
const endCall = (table: Table, key: string, childId: string) =>
  RaftCache.transaction((tx) =>
    Result.gen(function*() {
      if (!Option.contains(tx.get(key), childId)) return undefined
      const callerKey = key.replace(CALL, RUN)
      const caller = yield* StoredRequest.find(table, tx, callerKey)
      if (Option.exists(caller, (run) => !hasEnded(run))) return callerKey
      tx.delete(key)
      const child = Option.getOrUndefined(yield* table.requests.in(tx).get(childId))
      if (child?.callers) {
        StoredRequest.write(table, tx, { ...child, callers: child.callers - 1 }, Infinity)
      }
      return undefined
    })
  )

/**
 * Removes the TTL of a finished request that a run still uses, and gives an unused one a TTL.
 * Returns the key whose change may alter that decision, if there is one.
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
      if (isKeptForever) return undefined
      // A deferred can be completed before its run begins.
      const own = table.idKey(runOf(request))
      return user ?? (Option.isNone(tx.get(own)) ? own : undefined)
    })
  )

/** For each request, the run on which its TTL depends. Both are named by the keys of their ids. */
class Dependencies {
  readonly #runs = new Map<string, string>()
  readonly #requests = new Map<string, Set<string>>()

  set(request: string, run: string | undefined): void {
    const before = this.#runs.get(request)
    if (before !== undefined) {
      const requests = this.#requests.get(before)!
      if (requests.delete(request) && requests.size === 0) this.#requests.delete(before)
    }
    if (run === undefined) return void this.#runs.delete(request)
    this.#runs.set(request, run)
    this.#requests.getOrInsertComputed(run, () => new Set()).add(request)
  }

  on(run: string): Iterable<string> {
    return this.#requests.get(run) ?? []
  }
}

/** Corrects each request of a workflow when it is written, and when the run it depends on is. */
const follow = (table: Table, keepMillis: number) =>
  Effect.suspend(() => {
    let dependencies = new Dependencies()
    const check = (key: string) =>
      Effect.gen(function*() {
        const [, childId] = CALL.exec(key) ?? []
        const run = yield* childId ? endCall(table, key, childId) : correct(table, key, keepMillis)
        dependencies.set(key, run === key ? undefined : run)
      }).pipe(Effect.catchIf(
        // Trying again would not help, and would hold up all other requests.
        ({ _tag }) => _tag === "Undecodable" || _tag === "Invalid",
        ({ message }) => Effect.logWarning(`Could not decide when ${key} expires: ${message}`)
      ))
    return Stream.runForEachArray(Keys.changes(table.idKey(WORKFLOW), { after: 0 }), (changes) => {
      const keys = new Set<string>()
      for (const change of changes) {
        if (change._tag === "Reset") dependencies = new Dependencies()
        if (change._tag === "Reset" || change._tag === "Synced") continue
        if (change._tag === "Set") keys.add(change.key)
        else dependencies.set(change.key, undefined)
        for (const key of dependencies.on(change.key)) keys.add(key)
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
