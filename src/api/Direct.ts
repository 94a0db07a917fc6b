/**
 * How `raftcache/effect4` reads directly, without a promise: each read of `raftcache/promise` that
 * can be direct carries a synchronous variant under this symbol. Not for applications.
 */
export const sync: unique symbol = Symbol.for("raftcache/direct")

/** The result of a direct read. Undefined if the promise is needed, also to report an error. */
export type Answer<A> = { readonly value: A } | undefined

export interface WithSync<Arguments extends ReadonlyArray<unknown>, A> {
  (...given: Arguments): Promise<A>
  readonly [sync]?: (...given: Arguments) => Answer<A>
}

/** The option that says that `signal` stands for an interruption, which takes no write back. */
export const interrupts: unique symbol = Symbol.for("raftcache/interrupts")

/**
 * The option of `command` for a connection of `layerRedis`: a function that tells whether it is
 * closed. That ends the wait of a blocking command, and the option `timeout` then does not.
 */
export const isClosed: unique symbol = Symbol.for("raftcache/isClosed")

/** The option of `command` that times a blocking command by the clock of Effect 4. */
export const timer: unique symbol = Symbol.for("raftcache/timer")
