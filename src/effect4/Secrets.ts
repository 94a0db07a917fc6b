/** Secrets in options. Only Effect 4 can open its `Redacted`, and `raftcache/promise` lacks it. */
import { Redacted, Struct } from "effect-4"

export type Secret = string | Redacted.Redacted

/** The options that are secrets, or can contain one. */
const NAMES = Struct.keys({
  at: true,
  credentials: true,
  join: true,
  passphrase: true,
  password: true,
  redis: true,
  secret: true,
  tls: true
})

/** The options `O`, in which each secret may be a `Redacted`. */
export type Redactable<O> = O extends string ? Secret
  : O extends ReadonlyArray<infer Item> ? ReadonlyArray<Redactable<Item>>
  : O extends object ? {
      readonly [Name in keyof O]: Name extends typeof NAMES[number] ? Redactable<O[Name]> : O[Name]
    }
  : O

const revealed = (given: unknown): unknown => {
  if (Redacted.isRedacted(given)) return Redacted.value(given)
  if (Array.isArray(given)) return given.map(revealed)
  const names = NAMES.filter((name) => typeof given === "object" && given !== null && name in given)
  const options = given as Readonly<Record<string, unknown>>
  // A URL has a `password`, too.
  if (names.length === 0 || "href" in options) return given
  return { ...options, ...Object.fromEntries(names.map((name) => [name, revealed(options[name])])) }
}

export const reveal = <O>(options: Redactable<O>): O => revealed(options) as O
