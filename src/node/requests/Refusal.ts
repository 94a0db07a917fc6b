/** Makes the refusals of reads and writes, which name what a request has waited for. */
import type { Refused, Status } from "../Node.ts"

export type Refusal = (reason: Refused["reason"]) => Refused

export type Hindrance = Pick<Status, "awaitsLevel" | "busy">

export const make =
  (hindrance: () => Hindrance = () => ({ awaitsLevel: false })): Refusal => (given) => {
    const { awaitsLevel, busy } = hindrance()
    // The cluster has a leader and is not overloaded, and its other members may serve.
    const reason = awaitsLevel && given !== "Stopping" ? "Behind" : given
    return { _tag: "Refused", reason, ...(busy === undefined ? {} : { busy }) }
  }
