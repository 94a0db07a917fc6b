/**
 * Messages to all processes of the cluster. They go through the log like the messages of Redis
 * clients (kv/commands/PublishCommands.ts), so the subscribers of all nodes receive them in one
 * order. A subscriber receives each message at most once.
 */
import type { Effect, Schema, Scope, Stream } from "effect"
import type { MessagesLost, Unavailable } from "../CacheError.ts"
import type { RaftCache, WriteError } from "../CacheService.ts"
import * as Schemas from "../collections/Schemas.ts"
import * as Channels from "./Channels.ts"

/** A named channel, for values of type `A`. */
export interface Channel<A, R = never> {
  /** Sends a message to all subscribers, whichever process of the cluster they are in. */
  readonly publish: (message: A) => Effect.Effect<void, WriteError, R | RaftCache>
  /**
   * Subscribes until the scope closes. The stream has every message that is published after
   * `subscribe` has returned. So to miss nothing, subscribe first, and then read the data that the
   * messages are about. `subscribe` waits like a read, so that earlier messages are not delivered.
   *
   * The stream fails with `MessagesLost` if it is read so slowly that 10,000 messages or 16 million
   * characters are queued, or if the node falls so far behind that it receives a snapshot instead
   * of the messages. It ends when the node is closed, and fails with `Unavailable` when the node
   * stops by itself.
   */
  readonly subscribe: Effect.Effect<
    Stream.Stream<A, Unavailable | MessagesLost, R>,
    never,
    Scope.Scope | RaftCache
  >
}

/**
 * A channel of text, which Redis clients see under the same name. With a schema, the messages are
 * JSON. Messages that do not fit the schema are logged and skipped.
 *
 * ```ts
 * const notices = Messages.channel("notices", Schema.Struct({ text: Schema.String }))
 *
 * const print = Effect.scoped(Effect.gen(function*() {
 *   const incoming = yield* notices.subscribe
 *   yield* Stream.runForEach(incoming, ({ text }) => Effect.log(text))
 * }))
 * const announce = notices.publish({ text: "closed on Monday" })
 * ```
 */
export function channel(name: string): Channel<string>
export function channel<A, RD = never, RE = never>(
  name: string,
  schema: Schema.ConstraintCodec<A, unknown, RD, RE>
): Channel<A, RD | RE>
export function channel<A, RD, RE>(
  name: string,
  schema?: Schema.ConstraintCodec<A, unknown, RD, RE>
): Channel<A, RD | RE> | Channel<string> {
  return schema === undefined
    ? Channels.texts(name)
    : Channels.typed(name, Schemas.toEffectful(schema))
}
