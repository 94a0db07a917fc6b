/** The changes of keys as a stream, which can be continued later and on another node. */
import type { Scope } from "effect"
import { Context, Effect, Stream } from "effect"
import type { Feed, Start } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import type { Change, Position } from "../../api/Data.ts"
import type { ChangesOptions } from "../../api/Options.ts"
import * as Key from "../../contract/Key.ts"
import type * as ChangeReader from "../../kv/store/ChangeReader.ts"
import type { Unavailable } from "../CacheError.ts"
import * as CacheError from "../CacheError.ts"
import { Invalid } from "../CacheError.ts"
import type { RaftCache, ReadError } from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import * as FailFast from "../requests/FailFast.ts"
import * as Requests from "../requests/Requests.ts"
import * as KeyRequests from "./KeyRequests.ts"

export type { Change, ChangesOptions, Position }

const POSITION = /^([0-9a-f]{0,32})\/(\d+)$/

const format = ({ history, index }: ChangeReader.Position): Position => `${history}/${index}`

const parse = (position: string): Effect.Effect<Start, Invalid> => {
  const [, history, index] = POSITION.exec(position) ?? []
  return history === undefined || !Number.isSafeInteger(Number(index))
    ? new Invalid({
      message: "the option `after` is neither 0 nor the position of a Synced element"
    })
    : Effect.succeed({ _tag: "After", history, index: Number(index) })
}

const textOf = (key: Key.Key): string => KeyRequests.textOf({ value: Key.toBytes(key) })

const toChange = (change: ChangeReader.Change, history: string): Change => {
  switch (change._tag) {
    case "Reset":
      return change
    case "Set":
    case "Removed":
      return { ...change, key: textOf(change.key) }
    case "Synced":
      return { ...change, position: format({ history, index: change.revision }) }
  }
}

/**
 * Returns the changes of the keys that begin with `prefix`, in the order of the log. A copy to
 * which all changes are applied equals the cache at each `Synced`. The first `Synced` says that the
 * stream is up to date.
 *
 * ```ts
 * const users = new Map<string, Uint8Array>()
 * const follow = Stream.runForEach(Keys.changes("user:", { after: 0 }), (change) =>
 *   Effect.sync(() => {
 *     if (change._tag === "Reset") users.clear()
 *     if (change._tag === "Set") users.set(change.key, change.value)
 *     if (change._tag === "Removed") users.delete(change.key)
 *   }))
 * ```
 *
 * If a value is overwritten before the stream has delivered it, only the newer value is delivered.
 * No other change is lost silently: if the stream cannot deliver all changes, it delivers `Reset`
 * and starts again with all keys. This happens if the position is too old, if the stream is read
 * too slowly, after `FLUSHALL`, and after `raftcache recover`. Values of other types than
 * string are left out.
 *
 * The stream ends when the node is closed. It fails with `Unavailable` if the node finds no leader
 * at the beginning, and when the node stops by itself.
 */
export const changes = (
  prefix: string,
  options?: ChangesOptions
): Stream.Stream<Change, ReadError, RaftCache> =>
  Stream.unwrap(Effect.gen(function*() {
    const checked = yield* Effect.fromResult(Arguments.key(prefix))
    const { after } = yield* Effect.fromResult(CallOptions.check(options, CallOptions.changes))
    // A position that was never stored may be `null`, which counts as 0.
    const position = (after ?? 0) === 0 ? ALL_KEYS : yield* parse(String(after))
    const requests = yield* Requests.ofService
    const { intake } = requests
    const index = yield* CurrentStart
    if (index === undefined) yield* intake.check
    const now: Start = index === undefined ? { _tag: "Now" } : { _tag: "After", index }
    const opened = open(
      FailFast.withoutFailFast(requests),
      checked,
      after === undefined ? now : position
    )
    return Stream.unwrap(Effect.map(opened, (feed) => chunksOf(requests, feed))).pipe(
      Stream.catch((error) => Stream.fromEffectDrain<void, ReadError, never>(intake.end ?? error))
    )
  }))

const ALL_KEYS: Start = { _tag: "AllKeys" }

/** Opens a feed until the scope closes. One that opens only after that is closed at once. */
const open = (
  { ask, backend: { access } }: Requests.Requests,
  prefix: Key.Key,
  start: Start
): Effect.Effect<Feed, ReadError, Scope.Scope> =>
  Effect.gen(function*() {
    let feed: Feed | undefined
    let isClosed = false
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        isClosed = true
        feed?.close()
      })
    )
    return yield* ask<Feed>((_, answer) =>
      access.follow(prefix, start, (outcome) => {
        if (outcome._tag === "Answered") feed = outcome.result
        if (isClosed) feed?.close()
        else answer(outcome)
      })
    )
  })

/** Returns what the feed finds, until the node ends. The stream then fails. */
const chunksOf = (
  { intake }: Requests.Requests,
  feed: Feed
): Stream.Stream<Change, ReadError> => {
  const next = Wakeups.callback<ReadonlyArray<Change>, ReadError>((resume) => {
    const cancel = intake.onEnd(() => resume(Effect.as(intake.check, [])))
    feed.next((outcome) => {
      cancel()
      if (outcome._tag !== "Answered") return resume(CacheError.ofFailure(outcome))
      const { changes, history } = outcome.result
      resume(Effect.succeed(changes.map((each) => toChange(each, history))))
    })
    return Effect.sync(cancel)
  })
  return Stream.fromIterableEffectRepeat(Effect.andThen(intake.check, next))
}

/** The log index after which a stream without the option `after` begins; see `beginNow`. */
const CurrentStart = Context.Reference("raftcache/ChangesStart", {
  defaultValue: (): number | undefined => undefined
})

/**
 * Makes a stream of changes begin now, although it is run later. The node must have caught up since
 * its start, or the stream begins with old changes. That of a client may begin with the changes
 * since the client last heard from its node.
 *
 * @internal
 */
export const beginNow = <A, E>(
  stream: Stream.Stream<A, E, RaftCache>
): Effect.Effect<Stream.Stream<A, E | Unavailable, RaftCache>, never, RaftCache> =>
  Effect.flatMap(
    Requests.ofService,
    ({ backend: { access }, intake }) =>
      Effect.match(intake.check, {
        onFailure: Stream.fail,
        onSuccess: () => Stream.provideService(stream, CurrentStart, access.commitIndex())
      })
  )
