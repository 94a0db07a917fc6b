import type { Entry } from "../../src/raft/Entry.ts"
import * as Entries from "../../src/raft/Entry.ts"

/**
 * An assertion for the inner loops of random tests. Chai's assertions would take 90% of their time.
 */
export const insist: (
  holds: boolean,
  what: string,
  ...values: ReadonlyArray<unknown>
) => asserts holds = (holds, what, ...values) => {
  if (!holds) throw new Error([what, ...values.map((value) => JSON.stringify(value))].join(" "))
}

/** Returns `value`, which must not be undefined. */
export const defined = <A>(value: A | undefined, what: string): A => {
  if (value === undefined) throw new Error(what)
  return value
}

/** Whether both entries are equal, including their position, or both are undefined. */
export const areEqual = (one: Entry | undefined, other: Entry | undefined): boolean =>
  one === undefined || other === undefined ? one === other : Entries.equals(one, other)
