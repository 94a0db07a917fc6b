/** How long a node that is not paused may take to answer a request, if only with a refusal. */
import { TICK_MILLIS } from "../../node/Ticker.ts"
import type { Scenario } from "../faults/Scenario.ts"
import type { Host } from "./Host.ts"

/** A node may be late by `share` of its request timeout, plus `ticks`. */
const LATE = { share: 0.1, ticks: 2 }

/** In true time. The simulator itself may run the timer of the node late. */
export const limitMillis = (scenario: Scenario, { clock, timeouts }: Host): number => {
  const { heartbeatMillis, requestTimeoutMillis } = timeouts ?? scenario
  const delayMillis = (scenario.granularityMicros + scenario.windowMicros) / 1_000
  // A node takes such delays for pauses, whose time it does not count (node/Ticker.ts).
  const stretch = delayMillis < heartbeatMillis ? 1 + LATE.share : 2
  const ownMillis = stretch * requestTimeoutMillis + LATE.ticks * TICK_MILLIS
  return Math.ceil(ownMillis / (1 + clock.drift / 1_000_000) + 2 * delayMillis)
}
