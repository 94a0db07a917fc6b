/**
 * Moves a queue of `layerPersistedQueueStore` (raftcache 0.12.0 with Effect 3) into a
 * `PersistedQueue` of Effect 4. Copy this file into your application.
 */
import { Effect, Exit, Option, Schema, Stream } from "effect"
import { RaftCache } from "raftcache"

const Item = Schema.Struct({ element: Schema.optional(Schema.Unknown) })

/** The ids of a collection, in the order in which they were last written. */
const idsOf = Effect.fnUntraced(function*(items) {
  const revisions = new Map()
  yield* items.changes({ after: 0 }).pipe(
    Stream.takeWhile(({ _tag }) => _tag !== "Synced"),
    Stream.runForEach(({ _tag, key, revision }) =>
      Effect.sync(() => {
        if (_tag === "Reset") revisions.clear()
        if (_tag === "Set") revisions.set(key, revision)
        if (_tag === "Removed") revisions.delete(key)
      })
    )
  )
  return [...revisions.keys()].sort((one, other) => revisions.get(one) - revisions.get(other))
})

/**
 * Offers the elements of the old queue `name` to `queue`, and deletes them from the old one.
 * `prefix` is that of the old store, and `schema` must decode the JSON that Effect 3 has written.
 * Returns the number of moved elements.
 *
 * Run it when no process of Effect 3 is left. Several processes may run it at once, and again after
 * a crash, because `queue` accepts each id once. If `schema` refuses elements, it moves the others,
 * and then fails with the keys of those that remain.
 */
export const moveQueue = Effect.fnUntraced(function*({ name, prefix, schema }, queue) {
  const start = `${prefix}item:${encodeURIComponent(name)}:`
  const items = RaftCache.collection(Item, { prefix: start })
  const decode = Schema.decodeUnknownEffect(Schema.toCodecJson(schema))
  const refused = []
  let moved = 0
  for (const id of yield* idsOf(items)) {
    const item = yield* items.get(id, "linearizable")
    if (Option.isNone(item)) continue
    // Effect 3 leaves out an element that is undefined. Effect 4 expects null.
    const element = yield* Effect.exit(decode(item.value.element ?? null))
    if (Exit.isFailure(element)) {
      refused.push(start + id)
      continue
    }
    yield* queue.offer(element.value, { id })
    if (yield* items.delete(id)) moved++
  }
  if (refused.length === 0) return moved
  return yield* Effect.fail(
    new Error(
      `moveQueue has left ${refused.length} of the elements, because the schema does not decode ` +
        `them: ${refused.slice(0, 10).join(", ")}. Correct the schema or delete these keys, and ` +
        "run it again"
    )
  )
})

/**
 * Whether the old queue has finished an element with this id. The new queue does not know such ids,
 * and the old one remembers them for `rememberIds`, by default a day.
 */
export const wasFinished = ({ name, prefix }, id) =>
  Effect.map(RaftCache.ttl(`${prefix}finished:${encodeURIComponent(name)}:${id}`), Option.isSome)
