/** Property tests with fast-check. `it.prop` takes only the arbitraries of Effect itself. */
import * as fc from "fast-check"
import { it, type TestOptions } from "vitest"

type Arbitraries<Values> = { readonly [Key in keyof Values]: fc.Arbitrary<Values[Key]> }

/** A test that `check` neither throws nor returns false, for values of all `arbitraries`. */
export const itHolds = <Values extends ReadonlyArray<unknown> | [] | Record<string, unknown>>(
  name: string,
  arbitraries: Arbitraries<Values>,
  check: (values: Values) => boolean | void,
  { fastCheck, ...options }: TestOptions & { readonly fastCheck?: fc.Parameters<[Values]> } = {}
): void => {
  const all: fc.Arbitrary<unknown> = Array.isArray(arbitraries)
    ? fc.tuple(...arbitraries)
    : fc.record<unknown>(arbitraries)
  it(name, options, () => fc.assert(fc.property(all as fc.Arbitrary<Values>, check), fastCheck))
}
