import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Effect, Layer, Schema } from "effect"
import { HttpRouter } from "effect/http"
import { HttpApi, HttpApiBuilder, HttpApiEndpoint, HttpApiGroup } from "effect/http-api"
import { createServer } from "node:http"
import { RaftCache } from "raftcache"
const Api = HttpApi.make("api").add(
  HttpApiGroup.make("visits").add(HttpApiEndpoint.get("count", "/", { success: Schema.Number }))
)
const Visits = HttpApiBuilder.group(
  Api,
  "visits",
  Effect.fn(function*(handlers) {
    const cache = yield* RaftCache.RaftCache
    return handlers.handle("count", () => Effect.orDie(cache.increment("visits")))
  })
)
HttpRouter.serve(HttpApiBuilder.layer(Api).pipe(Layer.provide(Visits))).pipe(
  Layer.provide(RaftCache.layerClient({ at: process.env.REDIS_URL, wait: false })),
  Layer.provide(
    NodeHttpServer.layer(createServer, { port: Number(process.env.PORT), host: process.env.HOST })
  ),
  Layer.launch,
  NodeRuntime.runMain
)
