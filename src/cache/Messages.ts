/**
 * Messages to all processes of the cluster. They go through the log like the messages of Redis
 * clients (kv/commands/PublishCommands.ts), so the subscribers of all nodes receive them in one
 * order. A subscriber receives each message at most once.
 */
import { Deferred, Effect, Exit, Mailbox, Option, Schema, Scope, Stream } from "effect"
import type { Rejected, Subscriber } from "../access/Access.js"
import type * as Interfaces from "../api/Interfaces.js"
import * as AsyncContext from "../live/AsyncContext.js"
import * as Arguments from "./Arguments.js"
import type { Unavailable } from "./CacheError.js"
import * as CacheError from "./CacheError.js"
import { MessagesLost } from "./CacheError.js"
import type { Types } from "./CacheService.js"
import * as Call from "./Call.js"
import * as KeyRequests from "./KeyRequests.js"
import * as RequestOptions from "./RequestOptions.js"
import * as Requests from "./Requests.js"
import * as StoredJson from "./StoredJson.js"
import * as ValueCalls from "./ValueCalls.js"

/** A named channel, for values of type `A`. */
export interface Channel<A, R = never> extends Interfaces.Channel<Types, A, R> {}

/** Maximum number of messages that wait for a subscriber. */
const WAITING_LIMIT = 10_000

/** Maximum total length of the messages that wait for a subscriber, in characters. */
const WAITING_LENGTH = 16 * 1024 * 1024

/**
 * Subscribes until the scope closes. After the time limit of the calling effect, the subscription
 * begins although the node may be behind. Dies if the user may not subscribe to the channel.
 */
const listen = (
  { access }: Requests.Requests,
  channel: Uint8Array,
  subscriber: Omit<Subscriber, "begun">
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function*() {
    const begun = yield* Deferred.make<Rejected | undefined>()
    const begin = (isUrgent: boolean) =>
      access.subscribe(channel, {
        ...subscriber,
        isUrgent,
        begun: (rejected) => Deferred.doneUnsafe(begun, Effect.succeed(rejected))
      })
    let cancel = (): void => {}
    yield* Effect.addFinalizer(() => Effect.sync(() => cancel()))
    cancel = begin(false)
    const { timeout } = yield* RequestOptions.currentOptions
    if (timeout !== undefined) yield* Effect.timeoutOption(Deferred.await(begun), timeout)
    if (timeout !== undefined && !(yield* Deferred.isDone(begun))) {
      cancel()
      cancel = begin(true)
    }
    const rejected = yield* Deferred.await(begun)
    if (rejected !== undefined) return yield* Effect.die(CacheError.ofFailure(rejected))
  }).pipe(AsyncContext.keep)

/** If `self` fails or is interrupted, releases its resources at once: the scope may stay open. */
const releasedOnError = <A, E, R>(self: Effect.Effect<A, E, R>) =>
  Effect.acquireUseRelease(
    Effect.scopeWith((scope) => Scope.fork(scope, "sequential")),
    (scope) => Scope.provide(self, scope),
    (scope, exit) => Exit.isSuccess(exit) ? Effect.void : Scope.close(scope, exit)
  )

const subscribe = (name: string): Channel<string>["subscribe"] =>
  Effect.gen(function*() {
    const wanted = yield* Effect.orDie(Arguments.channel(name))
    const requests = yield* Requests.ofService
    const { intake } = requests
    if (intake.end !== undefined) return Stream.execute(intake.check)
    const mailbox = yield* Mailbox.make<string, Unavailable | MessagesLost>()
    let [waiting, length] = [0, 0]
    const fail = (message: string) =>
      void mailbox.unsafeDone(Exit.fail(new MessagesLost({ message })))
    yield* Effect.addFinalizer(() => mailbox.end)
    yield* listen(requests, wanted, {
      message: (payload) => {
        if (waiting >= WAITING_LIMIT || length > WAITING_LENGTH) {
          return fail(`messages of the channel ${name} were read too slowly. Subscribe again`)
        }
        const text = KeyRequests.textOf({ value: payload })
        waiting++
        length += text.length
        mailbox.unsafeOffer(text)
      },
      lost: () => fail(`this process has missed messages of the channel ${name}. Subscribe again`)
    })
    yield* Effect.acquireRelease(
      Effect.sync(() => intake.onEnd((end) => mailbox.unsafeDone(end))),
      (cancel) => Effect.sync(cancel)
    )
    const next = Effect.matchEffect(AsyncContext.keep(mailbox.takeAll), {
      onFailure: (error) => Effect.fail(Option.some(error)),
      onSuccess: ([texts, isDone]) =>
        isDone && texts.length === 0 ? Effect.fail(Option.none()) : Effect.succeed(texts)
    })
    return Stream.map(Stream.repeatEffectChunkOption(next), (text) => {
      waiting--
      length -= text.length
      return text
    })
  }).pipe(releasedOnError)

const texts = (name: string): Channel<string> => ({
  publish: (message) => Call.ofService(() => ValueCalls.publish(name, message)),
  subscribe: subscribe(name)
})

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
export function channel<A, I, R = never>(
  name: string,
  schema: Schema.Schema<A, I, R>
): Channel<A, R>
export function channel<A, I, R>(
  name: string,
  schema?: Schema.Schema<A, I, R>
): Channel<A, R> | Channel<string> {
  const plain = texts(name)
  if (schema === undefined) return plain
  const skip = (error: Schema.SchemaError) =>
    Effect.as(
      Effect.logWarning(
        `Skipped an invalid message in the channel ${name}: ${StoredJson.issuesOf(error)}`
      ),
      Option.none()
    )
  const encode = StoredJson.encode(schema)
  const decode = Schema.decodeEffect(Schema.fromJsonString(schema))
  return {
    publish: (message: A) => Effect.flatMap(encode(message), ({ text }) => plain.publish(text)),
    subscribe: Effect.map(plain.subscribe, (texts) =>
      texts.pipe(
        Stream.flatMap((text) => Effect.catch(Effect.asSome(decode(text)), skip)),
        Stream.filterMap((message) => message)
      ))
  }
}
