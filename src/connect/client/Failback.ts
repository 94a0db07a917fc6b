/**
 * Brings a client back to the first node that served it. Otherwise a rolling restart would leave
 * the last node without clients. A second connection tries that node, so no request waits for it.
 */
import type { Draw } from "../../base/PseudoRandom.ts"
import type { ClientNetwork } from "../../service/ClientNetwork.ts"
import * as ErrorReason from "../../wire/ErrorReason.ts"
import { Connection } from "./Connection.ts"

/** Two tries are between this and twice this apart, so that not all clients come at once. */
export const RETURN_MILLIS = 5_000

const ignore = (): void => {}

const DEAF = { saw: ignore, welcomed: ignore, invalidated: ignore, ended: ignore }

export class Failback {
  readonly #network: ClientNetwork["Service"]
  readonly #draw: Draw
  readonly #returnMillis: number
  #home: string | undefined
  #probe: Connection | undefined
  #leftMillis = 0

  constructor(network: ClientNetwork["Service"], draw: Draw, returnMillis = RETURN_MILLIS) {
    this.#returnMillis = returnMillis
    this.#network = network
    this.#draw = draw
  }

  /** A node begins to serve the client. */
  arrived(address: string): void {
    this.#home ??= address
    this.#wait()
  }

  /** The node at `address` has served well for another `millis`. `move` may be called later. */
  stayed(address: string, millis: number, history: string, move: (home: string) => void): void {
    const home = this.#home!
    if (address === home || (this.#leftMillis -= millis) > 0) return
    this.#wait()
    const probe = this.#probe = new Connection(this.#network, home, DEAF)
    probe.hello((welcome) => {
      if (welcome.history !== history) return probe.close()
      // Only a node that is current answers, and only one with `Resume` understands.
      probe.ask({ _tag: "Track", keys: [], purpose: "Peek" }, (told) => {
        probe.close()
        const isDenied = told._tag === "Rejected" &&
          ErrorReason.isForbidden(ErrorReason.of(told.message))
        if (told._tag === "Result" || isDenied) move(home)
      })
    })
  }

  close(): void {
    this.#probe?.close()
    this.#probe = undefined
  }

  #wait(): void {
    this.close()
    this.#leftMillis = this.#returnMillis + this.#draw(this.#returnMillis)
  }
}
