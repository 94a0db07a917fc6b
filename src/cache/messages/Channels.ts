/** Carries out the calls of a channel (Messages.ts), whatever library its schema is of. */
import type { Result } from "effect"
import { Cause, Deferred, Effect, Exit, Scope, Stream } from "effect"
import type { Rejected, Subscriber } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import type { Unavailable } from "../CacheError.ts"
import * as CacheError from "../CacheError.ts"
import { MessagesLost } from "../CacheError.ts"
import * as StoredJson from "../collections/StoredJson.ts"
import * as KeyRequests from "../keys/KeyRequests.ts"
import * as ValueCalls from "../keys/ValueCalls.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as Call from "../requests/Call.ts"
import * as RequestOptions from "../requests/RequestOptions.ts"
import * as Requests from "../requests/Requests.ts"
import { Mailbox } from "./Mailbox.ts"
import type { Channel } from "./Messages.ts"

/** Maximum number of messages that wait for a subscriber. */
const WAITING_LIMIT = 10_000

/** Maximum total length of the messages that wait for a subscriber, in characters. */
const WAITING_LENGTH = 16 * 1024 * 1024

const DONE = Cause.fail(Cause.Done())

/**
 * Subscribes until the scope closes. After the time limit of the calling effect, the subscription
 * begins although the node may be behind. Dies if the user may not subscribe to the channel.
 */
const listen = (
  { backend: { access } }: Requests.Requests,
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
    if (timeout !== undefined) yield* Effect.timeoutOption(Wakeups.whenDone(begun), timeout)
    if (timeout !== undefined && !(yield* Deferred.isDone(begun))) {
      cancel()
      cancel = begin(true)
    }
    const rejected = yield* Wakeups.whenDone(begun)
    if (rejected !== undefined) return yield* Effect.die(CacheError.ofFailure(rejected))
  })

/** If `self` fails or is interrupted, releases its resources at once: the scope may stay open. */
const releasedOnError = <A, E, R>(self: Effect.Effect<A, E, R>) =>
  Effect.acquireUseRelease(
    Effect.flatMap(Effect.scope, (scope) => Scope.fork(scope)),
    (scope) => Scope.provide(self, scope),
    (scope, exit) => Exit.isSuccess(exit) ? Effect.void : Scope.close(scope, exit)
  )

const subscribe = (name: string): Channel<string>["subscribe"] =>
  Effect.gen(function*() {
    const wanted = yield* Effect.orDie(Effect.fromResult(Arguments.channel(name)))
    const requests = yield* Requests.ofService
    const { intake } = requests
    if (intake.end !== undefined) return Stream.fromEffectDrain(intake.check)
    const mailbox = new Mailbox<string, Unavailable | MessagesLost | Cause.Done>()
    let [waiting, length] = [0, 0]
    const fail = (message: string) => mailbox.end(Cause.fail(new MessagesLost({ message })))
    yield* Effect.addFinalizer(() => Effect.sync(() => mailbox.end(DONE)))
    yield* listen(requests, wanted, {
      message: (payload) => {
        if (waiting >= WAITING_LIMIT || length > WAITING_LENGTH) {
          return fail(`messages of the channel ${name} were read too slowly. Subscribe again`)
        }
        const text = KeyRequests.textOf({ value: payload })
        waiting++
        length += text.length
        mailbox.offer(text)
      },
      lost: () => fail(`this process has missed messages of the channel ${name}. Subscribe again`)
    })
    yield* Effect.acquireRelease(
      Effect.sync(() => intake.onEnd((end) => mailbox.end(Exit.isSuccess(end) ? DONE : end.cause))),
      (cancel) => Effect.sync(cancel)
    )
    return Stream.map(Stream.fromPull(Effect.succeed(mailbox.takeAll)), (text) => {
      waiting--
      length -= text.length
      return text
    })
  }).pipe(releasedOnError)

export const texts = (name: string): Channel<string> => ({
  publish: (message) => Call.ofService(() => ValueCalls.publish(name, message)),
  subscribe: subscribe(name)
})

/** Subscribes to a channel of JSON. A message that does not fit the schema is logged. */
export const decoded = <A, R>(
  name: string,
  schema: StoredJson.EffectfulSchema<A, R>
): Channel<Result.Result<A, string>, R>["subscribe"] => {
  const decode = (text: string): Effect.Effect<Result.Result<A, string>, never, R> =>
    Effect.fromResult(StoredJson.parse(text)).pipe(
      Effect.flatMap(schema.decode),
      Effect.tapError((why) =>
        Effect.logWarning(`Skipped an invalid message in the channel ${name}: ${why}`)
      ),
      Effect.result
    )
  return Effect.map(
    subscribe(name),
    Stream.mapArrayEffect((texts) => Effect.forEach(texts, decode))
  )
}

/** A channel of JSON. Messages that do not fit the schema are logged and skipped. */
export const typed = <A, R>(
  name: string,
  schema: StoredJson.EffectfulSchema<A, R>
): Channel<A, R> => ({
  publish: (message) =>
    Effect.flatMap(
      Effect.suspend(() => StoredJson.encodeEffect(schema, message)),
      ({ text }) => texts(name).publish(text)
    ),
  subscribe: Effect.map(decoded(name, schema), Stream.filterMap((message) => message))
})
