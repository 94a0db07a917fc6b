/**
 * macOS and Windows let a process listen on 127.0.0.1 while another listens on all addresses with
 * the same port, and the other way round. One of them then takes the other's clients. Linux refuses
 * that. Elsewhere, only connecting to the port shows it.
 */
import { Effect } from "effect"
import Cluster from "node:cluster"
import * as Transport from "../Transport.js"

/** Windows cannot connect to a wildcard address. `::` also takes connections of IPv4. */
const LOOPBACK_OF: Readonly<Record<string, ReadonlyArray<string>>> = {
  "0.0.0.0": ["127.0.0.1"],
  "::": ["127.0.0.1", "::1"]
}

/** The addresses that a server on `host` would serve. None if this machine cannot listen there. */
const addressesOf = (host: string): Effect.Effect<ReadonlyArray<string>> =>
  Transport.listen({ host, port: 0, exclusive: true }, (socket) => socket.destroy(), () => {}).pipe(
    Effect.tap(({ close }) => close()),
    Effect.map(({ address }) => LOOPBACK_OF[address] ?? [address]),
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
    for (const address of yield* addressesOf(host)) {
      if (!(yield* Transport.isServed({ host: address, port }))) continue
      const error = new Error(`listen EADDRINUSE: address already in use ${address}:${port}`)
      return yield* Effect.fail(Object.assign(error, { code: "EADDRINUSE" }))
    }
  })
