/** How a node in memory learns that it runs under the `TestClock` of Effect 3 or 4. */

/** Marks a clock, or the function `now` of `openMemory`, that reads one. Not for applications. */
const mark: unique symbol = Symbol.for("raftcache/testClock")

export const isOne = (clock: object): boolean => Reflect.get(clock, mark) ?? "adjust" in clock

/** Marks `reader` if `clock` is one. */
export const reading = <A extends object>(clock: object, reader: A): A =>
  isOne(clock) ? Object.assign(reader, { [mark]: true }) : reader

/** The methods of a `TestClock` for a simulated clock. Each fails, and says what to use instead. */
export const refusals = (die: (error: Error) => unknown): object => {
  const refuse = (): unknown =>
    die(new Error("a simulated cluster has no TestClock. Effect.sleep lets its time pass"))
  const refused = refuse()
  return {
    adjust: refuse,
    adjustWith: () => refuse,
    setTime: refuse,
    save: refused,
    sleeps: refused,
    [mark]: false
  }
}
