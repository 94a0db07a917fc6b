/** Options that are wrapped in `Redacted` of Effect. */
import { Option, Redacted } from "effect"
import * as OlderEffect from "../../api/OlderEffect.ts"

const open = Option.liftThrowable(Redacted.value<unknown>)

/** The value within a `Redacted`, and any other value as it is. */
export const reveal = (given: unknown): unknown =>
  Redacted.isRedacted(given) ? Option.getOrElse(open(given), () => given) : given

/**
 * Whether the value is a `Redacted` that cannot be opened. Each copy of Effect opens only its own,
 * and `raftcache/promise` has a copy.
 */
const isSealed = (given: unknown): boolean =>
  Redacted.isRedacted(reveal(given)) || OlderEffect.hasType(given, "Redacted")

/** The error message for an option that is such a `Redacted`, or a list with one. */
export const refusalOf = (name: string, given: unknown): string | undefined =>
  [given].flat().some(isSealed)
    ? `${name} is a Redacted that this entry point cannot open. Pass Redacted.value(secret)`
    : undefined
