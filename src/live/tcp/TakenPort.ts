/**
 * macOS and Windows let a process listen on 127.0.0.1 while another listens on all addresses with
 * the same port, and the other way round. One of them then takes the other's clients. Linux refuses
 * that. Elsewhere, only connecting to the port shows it.
 */
import { Effect } from "effect"
import Cluster from "node:cluster"
import { networkInterfaces } from "node:os"
import * as Transport from "../Transport.ts"

/** `::` also takes connections of IPv4. */
const withoutWildcard = (bound: string): ReadonlyArray<string> =>
  bound !== "0.0.0.0" && bound !== "::" ? [bound] : Object.values(networkInterfaces())
    .flatMap((each = []) => each.filter(({ family }) => bound === "::" || family === "IPv4"))
    .map(({ address }) => address)

/** The addresses that a server on `host` would serve. None if this machine cannot listen there. */
const addressesOf = (host: string): Effect.Effect<ReadonlyArray<string>> =>
  Transport.listen({ host, port: 0, exclusive: true }, (socket) => socket.destroy(), () => {}).pipe(
    Effect.tap(({ close }) => Effect.sync(() => close())),
    Effect.flatMap(({ address }) => Effect.try(() => withoutWildcard(address))),
    Effect.orElseSucceed(() => []),
    Effect.uninterruptible
  )

/** Call it before listening. Fails with `EADDRINUSE`, as listening does on Linux. */
export const refuse = (
  { exclusive = false, host, port }: Transport.ListenOptions
): Effect.Effect<void, Error> =>
  Effect.gen(function*() {
    const isShared = Cluster.isWorker && !exclusive
    if (process.platform === "linux" || port === 0 || isShared) return
    const isServed = (address: string): Effect.Effect<boolean> =>
      Transport.isServed({ host: address, port })
    const [taken] = yield* Effect.filter(yield* addressesOf(host), isServed, {
      concurrency: "unbounded"
    })
    if (taken === undefined) return
    const error = new Error(`listen EADDRINUSE: address already in use ${taken}:${port}`)
    return yield* Effect.fail(Object.assign(error, { code: "EADDRINUSE" }))
  })
