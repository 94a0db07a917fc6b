import { Clock, Context } from "effect"

/** The clock of Effect, with some of its members replaced. */
export const realClock = (changes: Partial<Clock.Clock> = {}): Clock.Clock =>
  Object.assign(Object.create(Context.get(Context.empty(), Clock.Clock)), changes)
