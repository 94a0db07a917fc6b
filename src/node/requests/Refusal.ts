/** Makes the refusals of reads and writes, which name the long command that a request waits for. */
import type { Refused } from "../Node.js"

export type Refusal = (reason: Refused["reason"]) => Refused

/** `busy` returns `Status.busy`. */
export const make = (busy: () => string | undefined = () => undefined): Refusal => (reason) => {
  const description = busy()
  return { _tag: "Refused", reason, ...(description === undefined ? {} : { busy: description }) }
}
