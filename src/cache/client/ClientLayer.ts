/** A client in production: the service `RaftCache` over connections to the Redis ports of nodes. */
import type { Result } from "effect"
import { Effect, Layer } from "effect"
import { randomBytes } from "node:crypto"
import * as AsyncContext from "../../live/AsyncContext.ts"
import { nextTurn } from "../../live/ImmediateScheduler.ts"
import * as Isolation from "../../live/Isolation.ts"
import type * as ClientTable from "../../live/options/ClientTable.ts"
import * as ProcessLabel from "../../live/ProcessLabel.ts"
import type { RedisClientError } from "../../live/RedisClient.ts"
import * as RedisLinks from "../../live/RedisLinks.ts"
import * as SystemTime from "../../live/SystemTime.ts"
import { ClientNetwork } from "../../service/ClientNetwork.ts"
import { Invalid } from "../CacheError.ts"
import type { RaftCache } from "../CacheService.ts"
import * as Simulated from "../Simulated.ts"
import * as ClientService from "./ClientService.ts"

type Outcome = Result.Result<ClientTable.Client, string>

type Start = Layer.Layer<RaftCache, Invalid | RedisClientError>

/** What a client needs of its process. */
interface System extends Pick<Simulated.Process, "afterIo" | "hold" | "randomBytes"> {
  readonly links: typeof RedisLinks.make
  /** Names a client that has no `name`. A simulation has none, so that its runs repeat. */
  readonly label?: string
}

const hold: System["hold"] = () => AsyncContext.detached(() => SystemTime.after(Infinity, () => {}))

const layerOf = (options: Outcome, system: System): Start =>
  Effect.gen(function*() {
    const valid = yield* Effect.fromResult(options)
    const { failFast, namespace, near, reads, requestTimeout, wait, ...link } = valid
    const network = Layer.succeed(ClientNetwork, yield* system.links(link))
    const settings = {
      namespace,
      reads,
      requestTimeoutMillis: requestTimeout,
      randomBytes: system.randomBytes,
      wait,
      failFast,
      hold: system.hold,
      label: link.name || system.label,
      afterIo: system.afterIo,
      near
    }
    return Layer.provide(ClientService.layer(settings), network)
  }).pipe(
    Effect.mapError((message) => new Invalid({ message })),
    Layer.unwrap
  )

/** Takes the outcome of checking the options, and fails with `Invalid` if they are wrong. */
export const of = (outcome: Outcome): Start =>
  Layer.suspend(() => {
    const simulated = Simulated.current()
    if (simulated === undefined) {
      const label = ProcessLabel.make()
      return Isolation.layer(
        layerOf(outcome, { afterIo: nextTurn, randomBytes, hold, links: RedisLinks.make, label }),
        SystemTime.BACKGROUND
      )
    }
    const links: System["links"] = (options) =>
      Effect.map(RedisLinks.check(options), (all) => simulated.network(all.map(({ port }) => port)))
    // The client holds its process itself.
    return Simulated.within(
      { ...simulated, hold: () => () => {} },
      layerOf(outcome, { ...simulated, links })
    )
  })
