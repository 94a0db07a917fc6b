/**
 * One process of the shop: a node of the cluster, with an HTTP server in front. Start three:
 *
 *   for n in 1 2 3; do node docs/examples/service/run.mjs n$n 808$n & done
 *
 * With addresses in place of the id, it is a client of those servers. Start any number:
 *
 *   node docs/examples/service/run.mjs 127.0.0.1:6379,127.0.0.1:6380 8081
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Effect, FiberSet, Layer, Logger, Stream } from "effect"
import { createServer } from "node:http"
import { RaftCache } from "raftcache"
import * as Shop from "./Shop.mjs"

const PEERS = "n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403"
const [, , where = "", port, peers = PEERS] = process.argv
const maxAge = Number(process.env.MAX_AGE_MILLIS ?? 100)

const CacheLive = where.includes(":")
  ? RaftCache.layerClient({ at: where, near: { maxAge }, wait: false })
  : RaftCache.layer({ id: where, peers, data: `./data/shop-${where}`, wait: false })

const status = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.status)

/** For `PUT /orders/7?item=tea`, `name` is "7", and `query` is { item: "tea" }. */
const routes = {
  "GET /health": () => Effect.andThen(RaftCache.ready, status),
  "GET /metrics": () => RaftCache.metrics,
  "POST /sessions": ({ name }) => Shop.signIn(name),
  "GET /prices": ({ name }) => Shop.priceOf(name),
  "DELETE /prices": () => Shop.forgetPrices,
  "GET /likes": ({ name }) => Shop.likesOf(name),
  "POST /likes": ({ name }) => Shop.like(name),
  "PUT /orders": ({ account, name, query: { item = "" } }) =>
    Effect.flatMap(account, (account) => Shop.placeOrder(account, name, item)),
  "GET /orders": ({ account, name }) =>
    Effect.flatMap(account, (account) => Shop.orderOf(account, name)),
  "POST /notices": ({ query: { text = "" } }) => Shop.notices.publish({ text })
}

/** The status codes of errors. After 503, the customer sends the request again. */
const CODES = {
  Invalid: 400,
  NotSignedIn: 401,
  NoSuchElementError: 404,
  NoSuchItem: 404,
  TooManySignIns: 429,
  Unavailable: 503,
  UnknownOutcome: 503
}

/** Returns a status code and a value. */
const answer = ({ headers, method, url }) =>
  Effect.gen(function*() {
    const { pathname, searchParams } = new URL(url, "http://shop")
    const [, resource, name = ""] = pathname.split("/")
    const route = routes[`${method} /${resource}`]
    if (route === undefined) return [404, "NoSuchPage"]
    const account = Shop.accountOf(headers.authorization ?? "")
    return [200, yield* route({ account, name, query: Object.fromEntries(searchParams) })]
  }).pipe(
    Effect.catchIf(({ _tag }) => _tag in CODES, ({ _tag }) => Effect.succeed([CODES[_tag], _tag])),
    Effect.catchCause((cause) => Effect.as(Effect.logError(cause), [500, "Error"]))
  )

/** Sends notices until the connection is closed. A browser's `EventSource` opens it again. */
const sendNotices = (response) =>
  Effect.gen(function*() {
    const incoming = yield* Shop.notices.subscribe
    response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders()
    const closed = Effect.callback((resume) =>
      void response.once("close", () => resume(Effect.void))
    )
    const send = (notice) =>
      Effect.sync(() => void response.write(`data: ${JSON.stringify(notice)}\n\n`))
    yield* Effect.raceFirst(Stream.runForEach(incoming, send), closed)
  }).pipe(Effect.scoped, Effect.ensuring(Effect.sync(() => response.end())))

const HttpLive = Layer.effectDiscard(Effect.gen(function*() {
  const scope = yield* Effect.scope
  const requests = yield* FiberSet.make()
  const run = yield* FiberSet.runtime(requests)()
  const respond = (request, response) =>
    Effect.map(answer(request), ([code, value]) => {
      // A connection that stays open would delay the end of the process.
      const connection = server.listening ? "keep-alive" : "close"
      response.writeHead(code, { connection, "content-type": "application/json" })
      response.end(JSON.stringify(value ?? null))
    })
  const server = createServer((request, response) => {
    const isStream = request.method === "GET" && request.url === "/notices"
    run(isStream ? Effect.forkIn(sendNotices(response), scope) : respond(request, response))
  })
  yield* Effect.callback((resume) => {
    server.once("error", (error) => resume(Effect.fail(error)))
    server.listen(
      Number(port),
      "127.0.0.1",
      () => resume(Effect.log(`accepts requests on port ${port}`))
    )
  })
  // Answers what was accepted. Then the node transfers its leadership and stops.
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => server.close()).pipe(
      Effect.andThen(FiberSet.awaitEmpty(requests)),
      Effect.ensuring(Effect.sync(() => server.closeAllConnections()))
    )
  )
}))

const PRICES = new Map([["coffee", 7], ["tea", 5]])

/** Stands for a slow system that the processes share. */
const WarehouseLive = Layer.succeed(Shop.Warehouse, {
  priceOf: (item) =>
    Effect.fromNullishOr(PRICES.get(item)).pipe(
      Effect.mapError(() => new Shop.NoSuchItem()),
      Effect.delay("50 millis")
    ),
  ship: (id, _order, token) =>
    Effect.delay(Effect.log(`ships ${id} with the token ${token}`), "50 millis")
})

RaftCache.launch(Layer.merge(HttpLive, Shop.ShippingLive)).pipe(
  Effect.provide(WarehouseLive),
  Effect.provide(CacheLive),
  Effect.provide(Logger.layer([Logger.consoleLogFmt])),
  NodeRuntime.runMain
)
