/**
 * A model of one key of the cache from the view of a Redis client: requests and their replies.
 * Errors are replies that begin with `-`.
 */
import type { Specification, State } from "../../src/sim/oracles/LinearizabilitySearch.ts"

/** The command, the key and the other arguments. Commands and options are in capitals. */
export type Words = readonly [verb: string, key: string, ...rest: ReadonlyArray<string>]

export type Answer = string | number | null

export const NOT_AN_INTEGER = "-ERR value is not an integer or out of range"

/** The verb SWAP stands for this script. */
const SWAP = `local old = redis.call("get", KEYS[1])
redis.call("set", KEYS[1], ARGV[1])
return old`

export const toRequest = (words: Words): ReadonlyArray<string> =>
  words[0] === "SWAP" ? ["EVAL", SWAP, "1", ...words.slice(1)] : words

/** The state of a list is its items, separated by spaces. */
const itemsOf = (state: State): ReadonlyArray<string> =>
  state === null ? [] : String(state).split(" ")

const INTEGER = /^(0|-?[1-9][0-9]{0,14})$/

/** Returns the state after the request, and the reply. `null` stands for a missing key. */
export const evaluate = (state: State, words: Words): readonly [State, Answer] => {
  const [verb, , value = "", ...options] = words
  switch (verb) {
    case "GET":
      return [state, state]
    case "EXISTS":
      return [state, state === null ? 0 : 1]
    case "DEL":
      return [null, state === null ? 0 : 1]
    case "INCR": {
      const digits = String(state ?? 0)
      if (!INTEGER.test(digits)) return [state, NOT_AN_INTEGER]
      const sum = Number(digits) + 1
      return [String(sum), sum]
    }
    case "SET": {
      const isRefused = (options.includes("NX") && state !== null) ||
        (options.includes("XX") && state === null)
      const after = isRefused ? state : value
      if (options.includes("GET")) return [after, state]
      return [after, isRefused ? null : "OK"]
    }
    case "SWAP":
      return [value, state]
    case "LLEN":
      return [state, itemsOf(state).length]
    case "RPUSH":
      return [[...itemsOf(state), value].join(" "), itemsOf(state).length + 1]
    case "LPOP": {
      const [first = null, ...rest] = itemsOf(state)
      return [rest.length === 0 ? null : rest.join(" "), first]
    }
    default:
      throw new Error(`what ${verb} does is not written here`)
  }
}

const changesNothing = (words: Words, answer: Answer | undefined): boolean => {
  const [verb, , , ...options] = words
  switch (verb) {
    case "GET":
    case "EXISTS":
    case "LLEN":
      return true
    case "LPOP":
      return answer === null
    case "DEL":
      return answer === 0
    case "INCR":
      return answer === NOT_AN_INTEGER
    case "SET": {
      const sawValue = options.includes("GET") && typeof answer === "string"
      const sawNothing = options.includes("GET") && answer === null
      const isRefused = !options.includes("GET") && answer === null
      return isRefused || (options.includes("NX") && sawValue) ||
        (options.includes("XX") && sawNothing)
    }
    default:
      return false
  }
}

export const specification: Specification<Words, Answer> = {
  initial: null,
  keyOf: ([, key]) => key,
  step: (state, words, answer) => {
    const [after, right] = evaluate(state, words)
    return answer === undefined || answer === right ? after : undefined
  },
  changesNothing
}

export const describe = (words: Words): string => words.join(" ")

export const describeAnswer = (answer: Answer): string => answer === null ? "nil" : String(answer)
