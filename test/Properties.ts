/** Property tests with fast-check. `it.prop` takes only the arbitraries of Effect itself. */
import * as fc from "fast-check"
import { it, type TestOptions } from "vitest"

/** A test that `check` neither throws nor returns false, for values of all `arbitraries`. */
export const itHolds = <Values extends [unknown, ...Array<unknown>]>(
  name: string,
  arbitraries: { readonly [At in keyof Values]: fc.Arbitrary<Values[At]> },
  check: (values: Values) => boolean | void,
  options: number | TestOptions & { readonly fastCheck?: fc.Parameters<NoInfer<Values>> } = {}
): void => {
  const { fastCheck, ...own } = typeof options === "number" ? { timeout: options } : options
  // The last argument of a predicate is the context of fast-check.
  const property = fc.property<Values>(
    ...arbitraries,
    (...all) => check(all.slice(0, -1) as Values)
  )
  it(`${name}`, own, async () => await fc.assert(property, fastCheck))
}

/** The smallest value that was found for which `holds` is false. */
export const counterexampleOf = async <A>(
  arbitrary: fc.Arbitrary<A>,
  holds: (value: A) => Promise<boolean>,
  parameters: fc.Parameters<[A]>
): Promise<A | undefined> => {
  let last: A | undefined
  const property = fc.property(arbitrary, async (value) => {
    if (await holds(value)) return true
    last = value
    return false
  })
  try {
    await fc.assert(property, parameters)
  } catch (error) {
    if (last === undefined) throw error
  }
  return last
}
