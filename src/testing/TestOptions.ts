/** Checks the options that the tests of all entry points have. A wrong one throws a RangeError. */
import * as OptionNames from "../api/OptionNames.ts"
import { MEMBERS_LIMIT } from "../service/Members.ts"

/** The environment variable that sets the seed of all tests that do not set their own. */
export const SEED_VARIABLE = "RAFTCACHE_SEED"

/** The default of the option `timeLimit`. */
export const TIME_LIMIT_MILLIS = 600_000

const NODES = 3

export interface Seeds {
  readonly seed?: number | undefined
  readonly seeds?: number | readonly [from: number, to: number] | undefined
}

/** An option that is misspelt is an error, because the test would test less. */
export const checkNames = <O>(
  owner: string,
  given: O,
  names: ReadonlyArray<keyof O & string>
): void => {
  const mistake = OptionNames.mistakeIn(owner, given, names)
  if (mistake !== undefined) throw new RangeError(mistake)
}

export const isOn = (name: string, given: boolean = false): boolean => {
  if (typeof given === "boolean") return given
  throw new RangeError(`${name} is ${JSON.stringify(given)}. Pass true or false`)
}

/** The options of `checkMachine`. */
export const OF_CHECK = ["command", "invariants", "seeds", "shrinkRuns"] as const

const checkedSeed = (seed: number): number => {
  if (Number.isSafeInteger(seed)) return seed
  throw new RangeError(`the seed ${seed} is not a whole number`)
}

export const seedsOf = ({ seed, seeds }: Seeds): readonly [from: number, to: number] => {
  const text = process.env[SEED_VARIABLE]?.split(":")[0]
  const one = seed ?? (text === undefined || text === "" ? undefined : Number(text))
  if (one !== undefined) return [checkedSeed(one), one]
  const [from, to] = typeof seeds === "object" ? seeds : [1, seeds ?? 1]
  if (checkedSeed(from) <= checkedSeed(to)) return [from, to]
  throw new RangeError(`the first seed (${from}) must not be greater than the last (${to})`)
}

/** The value of the variable for a run that has only some faults of its seed. */
export const reducedSeed = (seed: number, faults: ReadonlyArray<string>): string =>
  `${seed}:${faults.join("+")}`

/** Undefined unless the variable is a `reducedSeed` of this one. */
export const faultsOf = (seed: number): ReadonlyArray<string> | undefined => {
  const [own, faults] = process.env[SEED_VARIABLE]?.split(":") ?? []
  return Number(own) === seed ? faults?.split("+") : undefined
}

export const nodesOf = (nodes = NODES): number => {
  if (Number.isInteger(nodes) && nodes >= 1 && nodes <= MEMBERS_LIMIT) return nodes
  throw new RangeError(`a cluster can have 1 to ${MEMBERS_LIMIT} nodes, not ${nodes}`)
}
