/**
 * The long form of random and exhaustive tests. `.ci/long properties` runs it, and `npm test` a
 * part of it.
 */
export const IS_LONG = process.env["RAFTCACHE_LONG_TESTS"] === "1"

const SHORTENED = 4

/** The number of runs of a random test that has `count` in its long form. */
export const runs = (count: number): number => IS_LONG ? count : Math.ceil(count / SHORTENED)

/** The distance between the cases of an exhaustive test that are tried. */
export const STRIDE = IS_LONG ? 1 : 3
