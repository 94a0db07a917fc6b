/** How a node in memory learns that it runs under the `TestClock` of Effect. */

/** Marks a clock that only has the methods of a `TestClock` in order to refuse them. */
const simulated: unique symbol = Symbol.for("raftcache/simulatedClock")

export const isOne = (clock: object): boolean => "adjust" in clock && !(simulated in clock)

/** The methods of a `TestClock` for a simulated clock. Each fails, and says what to use instead. */
export const refusals = (die: (error: Error) => unknown): object => {
  const refuse = (): unknown =>
    die(new Error("a simulated cluster has no TestClock. Effect.sleep lets its time pass"))
  return { adjust: refuse, setTime: refuse, [simulated]: true }
}
