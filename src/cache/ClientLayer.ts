/** A client in production: the service `RaftCache` over connections to the Redis ports of nodes. */
import { Effect, Layer } from "effect"
import { randomBytes } from "node:crypto"
import * as Isolation from "../live/Isolation.js"
import type { Outcome } from "../live/options/OptionCheck.js"
import type * as OptionTable from "../live/options/OptionTable.js"
import type { RedisClientError } from "../live/RedisClient.js"
import * as RedisLinks from "../live/RedisLinks.js"
import { afterIo } from "../live/SystemTime.js"
import { ClientNetwork } from "../service/ClientNetwork.js"
import { Invalid } from "./CacheError.js"
import type { RaftCache } from "./CacheService.js"
import * as ClientService from "./ClientService.js"

/** Takes the outcome of checking the options, and fails with `Invalid` if they are wrong. */
export const of = (
  { options, warnings }: Outcome<OptionTable.Client>
): Layer.Layer<RaftCache, Invalid | RedisClientError> =>
  Effect.gen(function*() {
    for (const warning of warnings) yield* Effect.logWarning(warning)
    const { near, reads, requestTimeout, wait, ...link } = yield* options
    const network = Layer.succeed(ClientNetwork, yield* RedisLinks.make(link))
    const settings = {
      reads,
      requestTimeoutMillis: requestTimeout,
      randomBytes,
      wait,
      near: near && { ...near, reads, afterIo }
    }
    return Layer.provide(ClientService.layer(settings), network)
  }).pipe(
    Effect.mapError((message) => new Invalid({ message })),
    Layer.unwrapScoped,
    Isolation.layer
  )
