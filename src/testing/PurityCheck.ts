/**
 * Detects whether the `apply` function of a state machine uses the clock or random numbers. It must
 * not, because they are different on each node.
 */

export interface Trapped<A> {
  readonly result: A
  /** An error message if the function has used the clock or random numbers. */
  readonly problem: string | undefined
}

/** Runs a synchronous function. While it runs, `Math.random`, `Date.now` and `new Date()` throw. */
export const run = <A>(work: () => A): Trapped<A> => {
  const { random } = Math
  const { Date: RealDate } = globalThis
  let problem: string | undefined
  const refuse = (what: string, instead: string): never => {
    problem ??= `apply uses ${what}, which is different on each node. ${instead}`
    throw new Error(problem)
  }
  const time = () => refuse("the clock of its node", "Use `now` from the third argument of `apply`")
  Math.random = () =>
    refuse(
      "Math.random",
      "Put random numbers into the command. Effect also calls Math.random to hash objects, " +
        "such as HashMap keys, unless they implement Hash"
    )
  globalThis.Date = new Proxy(RealDate, {
    apply: time,
    construct: (target, given) =>
      given.length === 0 ? time() : Reflect.construct(target, given) as Date,
    get: (target, name) => name === "now" ? time : Reflect.get(target, name)
  })
  try {
    const result = work()
    return { result, problem }
  } finally {
    Math.random = random
    globalThis.Date = RealDate
  }
}
