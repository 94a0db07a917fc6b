/** Bugs in nested values of `cached` and in its database transactions. */
import type { Mutant } from "./Mutant.ts"

const own = (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "clients",
  file: file.includes("/") ? file : `cache/cached/loader/${file}`,
  find,
  replace
})

const NESTED: ReadonlyArray<Mutant> = [
  own(
    "E50",
    "A value does not inherit the keys that its load has read",
    "Inheritance.ts",
    "[prefix, ...keys].map",
    "[prefix].map"
  ),
  own(
    "E51",
    "A value does not inherit the prefixes that its load has read",
    "Inheritance.ts",
    "[prefix, ...keys].map",
    "keys.map"
  ),
  own(
    "E52",
    "A value inherits no tags from a hit",
    "Loader.ts",
    "inheritanceOf(this.call.parent)?.add(this.#deps.cluster, tags)",
    ""
  ),
  own(
    "E53",
    "A value inherits no tags from a miss",
    "Loader.ts",
    "outer?.add(this.#deps.cluster, tags)",
    ""
  ),
  own(
    "E54",
    "A value does not inherit what an inner load has inherited",
    "Loader.ts",
    "outer?.merge(inheritance)",
    ""
  ),
  own(
    "E55",
    "A value inherits no key from a near hit",
    "Loader.ts",
    "outer?.addKeys(cluster, definition.prefix, [key])",
    ""
  ),
  own(
    "E56",
    "INVALIDATE leaves the implicit tag",
    "kv/commands/InvalidateCommand.ts",
    "erase(context, TagKeys.ofKey(key))",
    ""
  ),
  own(
    "E57",
    "INVALIDATE deletes other data",
    "kv/commands/InvalidateCommand.ts",
    "(record === undefined || isCached(record)) && ",
    ""
  ),
  own(
    "E58",
    "The fill of a refresh leaves the implicit tag",
    "kv/commands/Filling.ts",
    `command._tag === "Refill"`,
    "false"
  ),
  own(
    "E59",
    "A refresh that is overtaken leaves the implicit tag",
    "Flight.ts",
    "({ ...state, sparesKey: true })",
    `({ ...state, removal: "None" })`
  ),
  own(
    "E60",
    "clear leaves the implicit tag of its prefix",
    "Invalidating.ts",
    "yield* invalidate(requests, [TagKeys.ofKey(prefix)])",
    "0"
  ),
  own(
    "E61",
    "The deletion of a tag leaves its wildcards",
    "kv/store/Database.ts",
    "this.#drop(wildcard)",
    "void wildcard"
  ),
  own(
    "E62",
    "A process takes nested hits that its unsent invalidations concern",
    "Unsent.ts",
    "return this.Keys.has(subject) || this.Prefix.has(subject)",
    "return false"
  ),
  own(
    "E63",
    "A process takes hits with wildcards while it has unsent invalidations",
    "Unsent.ts",
    "if (this.#has(tag) || TagKeys.isWildcard(tag))",
    "if (this.#has(tag))"
  ),
  own(
    "E64",
    "Below level 12, an invalidation is not repeated as a DEL",
    "Invalidating.ts",
    "older === undefined ? Effect.void : write(older)",
    "Effect.void"
  ),
  own(
    "E65",
    "Below level 12, a value inherits no tags",
    "Packing.ts",
    "from.explicitTagsOf(own.tags)",
    "own.tags"
  )
]

const TRANSACTIONS: ReadonlyArray<Mutant> = [
  own(
    "E70",
    "A transaction takes the hits that it has invalidated",
    "Loader.ts",
    "this.call.hides?.(definition.prefix, key, tags)",
    "false"
  ),
  own(
    "E71",
    "The end of a transaction sends nothing",
    "Transaction.ts",
    "this.#close().flatMap((notes) => notes.send())",
    "this.#close().flatMap(() => [])"
  ),
  own(
    "E72",
    "The end of a transaction does not wait for its invalidations",
    "Transaction.ts",
    "notes.send())",
    "(notes.leave(), []))"
  ),
  own(
    "E73",
    "The failed invalidations of a transaction are not retried",
    "Transaction.ts",
    "unsent.add(invalidationOf(_tag, names), report, true)",
    "void unsent"
  ),
  own(
    "E74",
    "A transaction that cannot wait drops its invalidations",
    "Transaction.ts",
    "of this.#close()) notes.leave()",
    "of this.#close()) void notes"
  ),
  own(
    "E75",
    "inTransaction is not asked before the load",
    "Loads.ts",
    "ready.length > 0 && this.#inTransaction(ready[0]!)",
    "false"
  ),
  own(
    "E76",
    "inTransaction is not asked after the load",
    "Loads.ts",
    "this.#inTransaction(flights[0]!, load)",
    "false"
  ),
  own(
    "E77",
    "A value is stored although an inner load has met a transaction",
    "Loads.ts",
    "parent.hasReadTransaction = true",
    "void parent"
  )
]

const nested = (name: string) => ({ file: "promise/NestedValues.test.ts", name })

/** For those that the first 100 seeds miss. */
const TESTS: Readonly<Record<string, NonNullable<Mutant["test"]>>> = {
  E51: nested("clear outdates a page whose load has missed the price"),
  E55: nested("invalidateMany outdates a page whose load has read the price directly from memory"),
  E58: nested("refresh outdates a page whose load has missed the price"),
  E59: nested("if a DEL has overtaken it"),
  E62: {
    file: "promise/FollowingClients.medium.test.ts",
    name: "a process takes no nested value that its failed invalidation concerns"
  },
  E63: nested("a transaction takes no hit with a wildcard after an invalidation"),
  E74: {
    file: "effect/SqlTransactions.medium.test.ts",
    name: "an invalidation before a commit whose reply is lost follows the commit, with spans"
  },
  E77: {
    file: "promise/InTransaction.test.ts",
    name: "a value is not stored if only a load within its own has met a transaction"
  }
}

export const mutants: ReadonlyArray<Mutant> = [...NESTED, ...TRANSACTIONS].map((mutant) =>
  mutant.id in TESTS ? { ...mutant, test: TESTS[mutant.id]! } : mutant
)
