/**
 * Checks that the Raft core learns of exactly the connections that the simulated network has made,
 * broken or refused. The oracles of failovers and waivers begin with these events of the core, and
 * would otherwise pass a node that drops or invents them.
 */
import type { NodeId } from "../../../raft/Event.ts"
import type { Network } from "../../../service/Network.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

interface Notice {
  readonly tag: "PeerIntroduced" | "PeerUnreachable" | "PeerRefused"
  readonly peer: NodeId
  /** The number of `Tick` events before it. */
  readonly ticks: number
}

export class NoticeOracle implements StepOracle {
  readonly #world: World
  readonly #notices: Array<Notice> = []
  #ticks = 0

  constructor(world: World) {
    this.#world = world
  }

  watch(network: Network["Service"]): Network["Service"] {
    const noting =
      <A extends Array<unknown>>(tag: Notice["tag"], tell: (peer: NodeId, ...rest: A) => void) =>
      (peer: NodeId, ...rest: A): void => {
        this.#notices.push({ tag, peer, ticks: this.#ticks })
        tell(peer, ...rest)
      }
    return {
      ...network,
      run: (receiver, self) =>
        network.run({
          ...receiver,
          introduced: noting("PeerIntroduced", receiver.introduced),
          unreachable: noting("PeerUnreachable", receiver.unreachable),
          refused: noting("PeerRefused", receiver.refused)
        }, self)
    }
  }

  check({ before: { config: { id } }, event }: Stepped): void {
    const oldest = this.#notices[0]
    if (event._tag === "Tick") {
      // The turn that takes a notice may begin with a tick.
      if (this.#ticks++ > (oldest?.ticks ?? Infinity)) this.#missed(id, oldest!)
    } else if ("peer" in event) {
      this.#notices.shift()
      if (oldest === undefined) {
        this.#world.violate("connections-known", `${id} has invented ${event._tag} ${event.peer}`)
      } else if (oldest.tag !== event._tag || oldest.peer !== event.peer) this.#missed(id, oldest)
    }
  }

  #missed(id: NodeId, { peer, tag }: Notice): void {
    this.#world.violate("connections-known", `the core of ${id} has missed ${tag} ${peer}`)
  }
}
