/** Seeded chance for faults and requests. */

/** Draws a random integer from 0 to `arity - 1`. */
export type Draw = (arity: number) => number

/** Mulberry32. */
export const drawFrom = (seed: number): Draw => {
  let state = seed
  return (arity) => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ state >>> 15, 1 | state)
    mixed = (mixed + Math.imul(mixed ^ mixed >>> 7, 61 | mixed)) ^ mixed
    return ((mixed ^ mixed >>> 14) >>> 0) % arity
  }
}

export const oneOf = <A>(all: ReadonlyArray<A>, draw: Draw): A => all[draw(all.length)]!

export const shuffled = <A>(all: ReadonlyArray<A>, draw: Draw): ReadonlyArray<A> => {
  const rest = [...all]
  return all.map(() => rest.splice(draw(rest.length), 1)[0]!)
}
