/**
 * A schema for applications that store JSON data without validating them.
 */
import type { Schema } from "./Requests.ts"

/** @internal StandardSchema.ts recognizes it. */
export const UNCHECKED: Schema<never>["~standard"] = Object.freeze({
  version: 1,
  vendor: "raftcache",
  validate: (value: unknown) => ({ value })
})

/**
 * A schema that accepts any JSON data without validation. Writes of other values, such as a `Date`,
 * are refused.
 *
 * ```ts
 * const users = cache.collection(json<{ name: string }>(), { prefix: "user:" })
 * ```
 */
export const json = <A>(): Schema<A> => ({ "~standard": UNCHECKED })
