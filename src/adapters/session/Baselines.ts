/**
 * Remembers the baseline of each session object. It is a private field of the object, because
 * short-lived entries of a `WeakMap` slow each garbage collection.
 */
import type { Baseline } from "./Changes.ts"

export interface Baselines {
  readonly get: (session: object) => Baseline | undefined
  readonly set: (session: object, baseline: Baseline) => void
}

/** A subclass adds its fields to the object that this constructor returns. */
const Extension = function(target: object): object {
  return target
} as unknown as new(target: object) => object

/** Each result has a field of its own, so a session that one store has loaded is new to another. */
export const make = (): Baselines => {
  // A proposal for JavaScript forbids new private fields on objects that are not extensible.
  const frozen = new WeakMap<object, Baseline>()
  class Field extends Extension {
    #baseline: Baseline | undefined

    static readonly baselines: Baselines = {
      get: (session) => #baseline in session ? session.#baseline : frozen.get(session),
      set: (session, baseline) => {
        if (#baseline in session) session.#baseline = baseline
        else if (Object.isExtensible(session)) new Field(session).#baseline = baseline
        else frozen.set(session, baseline)
      }
    }
  }
  return Field.baselines
}
