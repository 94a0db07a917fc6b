/**
 * Checks that a write of a Redis connection gets its outcome within one request timeout of its
 * arrival, by the ticks of its node, also if it was held first (node/requests/Holds.ts). A write of
 * `connect` may take two timeouts, because its timeout begins anew when the node sends it.
 */
import type { Node } from "../../../node/Node.ts"
import type { Hold } from "../../../node/requests/Holds.ts"
import { toTicks } from "../../../node/Ticker.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

/** A late write is refused in the turn after its hold, and each turn may begin with a tick. */
const LATE_TICK_EVENTS = 3

interface Open {
  /** The time of the first tick after its arrival. */
  since: number | undefined
  lateEvents: number
}

export class TimeoutOracle implements StepOracle {
  readonly #world: World
  readonly #open = new Map<Hold, Open>()
  #node: Node["Service"] | undefined

  constructor(world: World) {
    this.#world = world
  }

  watch(node: Node["Service"]): Node["Service"] {
    this.#node = node
    return {
      ...node,
      hold: (hold, answer) => {
        this.#open.set(hold, { since: undefined, lateEvents: 0 })
        node.hold(hold, answer)
      },
      endHold: (hold) => {
        this.#open.delete(hold)
        node.endHold(hold)
      },
      write: (command, answer, before, sender, hold) => {
        if (hold === undefined) return node.write(command, answer, before, sender)
        const answered: typeof answer = (outcome) => {
          this.#open.delete(hold)
          answer(outcome)
        }
        node.write(command, answered, before, sender, hold)
      }
    }
  }

  check({ after: { config, now }, event }: Stepped): void {
    if (event._tag !== "Tick" || this.#open.size === 0) return
    // Timeouts stand still during a long entry, and a bulk load has none.
    if (this.#node!.status().busy !== undefined) return this.#open.clear()
    for (const [hold, open] of this.#open) {
      if (hold.sender?.isBulk === true) this.#open.delete(hold)
      const waited = now - (open.since ??= now)
      const timeouts = hold.sender?.isTimedFromSending === true ? 2 : 1
      if (waited < timeouts * toTicks(this.#world.scenario.requestTimeoutMillis)) continue
      if (++open.lateEvents <= LATE_TICK_EVENTS) continue
      this.#world.violate("bounded", `${config.id} has kept a held write for ${waited} ticks`)
    }
  }
}
