/** Makes the refusals of reads and writes, which name the long command that a request waits for. */
import type { Refused } from "../Node.js"

export type Refusal = (reason: Refused["reason"]) => Refused

/** See `Status.hasDiverged`. */
export const DIVERGED = {
  _tag: "Refused",
  reason: "Behind",
  busy: "this node has counted a script otherwise than the leader, and applies nothing more. " +
    "Follow docs/operations.md#replicas-differ"
} as const satisfies Refused

/** `busy` returns `Status.busy`. */
export const make = (busy: () => string | undefined = () => undefined): Refusal => (reason) => {
  const description = busy()
  return { _tag: "Refused", reason, ...(description === undefined ? {} : { busy: description }) }
}

/** Adds to the text of a refusal what the node is busy with. */
export const explain = (text: string, { busy }: Pick<Refused, "busy">): string =>
  busy === undefined
    ? text
    : `${text}. Requests ${busy === DIVERGED.busy ? "fail" : "wait"}, because ${busy}`
