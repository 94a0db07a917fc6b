/**
 * A shop that runs in several processes. Everything that they share is in the cache. This file knows
 * nothing of HTTP, so it runs in real processes (run.mjs) and on simulated clusters (Shop.test.mjs).
 */
import { Context, Data, Effect, Layer, Option, Result, Schedule, Schema, Stream } from "effect"
import { Lease, Messages, RaftCache } from "raftcache"

export class NoSuchItem extends Data.TaggedError("NoSuchItem") {}
export class NotSignedIn extends Data.TaggedError("NotSignedIn") {}
export class TooManySignIns extends Data.TaggedError("TooManySignIns") {}

/**
 * A system outside of the cluster, with `priceOf(item)` and `ship(id, order, token)`. It ships an
 * order once, however often it is asked, and refuses a lower token than its last. Tests have their own.
 */
export class Warehouse extends Context.Service()("Warehouse") {}

/** A limit for each account, whichever processes are asked. */
export const SIGN_INS_PER_MINUTE = 10

const sessions = RaftCache.collection(Schema.Struct({ account: Schema.String }), {
  prefix: "session:",
  ttl: "30 minutes"
})

/** Returns the id of a new session. A real shop would check a password. */
export const signIn = (account) =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    const count = yield* cache.increment(`sign-ins:${account}`, 1, { ttl: "1 minute" })
    if (count > SIGN_INS_PER_MINUTE) return yield* new TooManySignIns()
    const session = crypto.randomUUID()
    yield* sessions.set(session, { account })
    return session
  })

/** The account of a session, which ends when it was not used for half an hour. */
export const accountOf = (session) =>
  Effect.flatMap(
    sessions.getAndTouch(session),
    Option.match({
      onNone: () => new NotSignedIn(),
      onSome: ({ account }) => Effect.succeed(account)
    })
  )

const prices = RaftCache.cached({
  prefix: "price:",
  ttl: "1m",
  staleFor: "1h",
  load: (item) => Effect.flatMap(Warehouse, (warehouse) => warehouse.priceOf(item)),
  tags: () => ["prices"]
})

/**
 * Asks the warehouse once for all processes. While it is down, the last price remains valid. While
 * the cluster is down, each process asks it.
 */
export const priceOf = prices.get

/** For when the warehouse has changed its prices. */
export const forgetPrices = RaftCache.invalidateTags(["prices"])

/** A client reads them from its near cache, where they may be a moment behind. */
export const likesOf = (item) =>
  Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get(`likes:${item}`)).pipe(
    Effect.map(Option.match({ onNone: () => 0, onSome: Number }))
  )

export const like = (item) =>
  Effect.flatMap(RaftCache.RaftCache, (cache) => cache.increment(`likes:${item}`))

const Order = Schema.Struct({
  account: Schema.String,
  isShipped: Schema.Boolean,
  item: Schema.String,
  number: Schema.Int,
  price: Schema.Number
})
const orders = RaftCache.collection(Order, { prefix: "order:" })
const counters = RaftCache.collection(Schema.Int, { prefix: "count:" })

/**
 * Places an order under an id that the customer has chosen. If there is no answer, the customer
 * sends it again, to any process: it is placed only once. Orders have the numbers 1, 2, 3 and so on.
 */
export const placeOrder = (account, id, item) =>
  Effect.flatMap(priceOf(item), (price) =>
    RaftCache.transaction((tx) =>
      Result.gen(function*() {
        const placed = yield* orders.in(tx).get(`${account}/${id}`)
        if (Option.isSome(placed)) return placed.value
        const last = Option.getOrElse(yield* counters.in(tx).get("orders"), () => 0)
        const order = { account, isShipped: false, item, number: last + 1, price }
        yield* counters.in(tx).set("orders", order.number)
        yield* orders.in(tx).set(`${account}/${id}`, order)
        return order
      })
    ))

/** Names a mode, because a near cache may not know yet of an order that another process placed. */
export const orderOf = (account, id) =>
  Effect.flatMap(orders.get(`${account}/${id}`, "linearizable"), Effect.fromOption)

/** Messages to the customers of all processes. */
export const notices = Messages.channel("notices", Schema.Struct({ text: Schema.String }))

/**
 * Ships the orders, in one process at a time. When another one takes over, it looks at all orders
 * again, and so finds those that were left.
 */
const shipping = Lease.singleton(
  "shipping",
  (lease) =>
    Stream.runForEach(orders.changes({ after: 0 }), (change) =>
      Effect.gen(function*() {
        if (change._tag !== "Set" || change.value.isShipped) return
        const { key, value } = change
        yield* Effect.flatMap(Warehouse, (warehouse) => warehouse.ship(key, value, lease.token))
        const shipped = (tx) => orders.in(tx).set(key, { ...value, isShipped: true })
        yield* RaftCache.transaction(shipped, { lease })
      }))
)

/** What runs in every process, beside the requests. */
export const ShippingLive = Layer.effectDiscard(shipping.pipe(
  Effect.tapError((error) => Effect.logWarning("Shipping continues in a second.", error)),
  Effect.retry(Schedule.spaced("1 second")),
  Effect.forkScoped
))
