/** How a node in memory learns that it runs under the `TestClock` of Effect 3 or 4. */

/** Marks a clock, or the function `now` of `openMemory`, that reads one. Not for applications. */
const mark: unique symbol = Symbol.for("raftcache/testClock")

export const isOne = (clock: object): boolean => "adjust" in clock || mark in clock

/** Marks `reader` if `clock` is one. */
export const reading = <A extends object>(clock: object, reader: A): A =>
  isOne(clock) ? Object.assign(reader, { [mark]: true }) : reader
