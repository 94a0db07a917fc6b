/**
 * Building blocks for the requests of simulated clients (CacheRequests.ts): a small set of keys of
 * each type, and random fields, values and TTLs. If `draw` returns 0, the result is the simplest
 * choice.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as Command from "../../contract/Command.ts"
import type { Draw, Request } from "../Application.ts"

export type Make = (id: number, draw: Draw) => Request

export type Word = string | Uint8Array

const bytesOf = (words: ReadonlyArray<Word>): Uint8Array =>
  Command.encodeCall(Command.words(...words))

export const write = (...words: ReadonlyArray<Word>): Request => ({
  kind: "write",
  bytes: bytesOf(words)
})

export const query = (...words: ReadonlyArray<Word>): Request => ({
  kind: "read",
  bytes: bytesOf(words)
})

/**
 * Picks each choice with a probability proportional to its weight. The first choice should be the
 * simplest: `draw` returns 0 when a failing test is simplified.
 */
export const weighted = <A>(...choices: ReadonlyArray<readonly [weight: number, choice: A]>) => {
  const flat = choices.flatMap(([weight, choice]) => Array.from({ length: weight }, () => choice))
  return (draw: Draw): A => flat[draw(flat.length)]!
}

export const oneOf = <A>(...choices: ReadonlyArray<A>) => (draw: Draw): A =>
  choices[draw(choices.length)]!

const drawHotKey = weighted([8, "k1"], [3, "k2"], [2, "k3"], [1, "k4"], [1, "k5"])

const COLD_KEYS = 40

export const coldKey = (draw: Draw): string => `cold${1 + draw(COLD_KEYS)}`

export const textKey = (draw: Draw): string => draw(8) === 7 ? coldKey(draw) : drawHotKey(draw)

const COUNTERS = 3

export const counterKey = (draw: Draw): string => `c${1 + draw(COUNTERS)}`

const HASHES = 2

export const hashKey = (draw: Draw): string => `h${1 + draw(HASHES)}`

export const anyKey = (draw: Draw): string => {
  const kind = draw(6)
  if (kind === 4) return counterKey(draw)
  return kind === 5 ? hashKey(draw) : textKey(draw)
}

/** Prefix of the keys written only by programs that embed a node (cluster/LeaseUsers.ts). */
export const COMPUTED = "computed"

export const someKeys = (draw: Draw): ReadonlyArray<string> =>
  Array.from({ length: 1 + draw(3) }, () => anyKey(draw))

const FIELDS = 3

export const someField = (draw: Draw): string => `f${1 + draw(FIELDS)}`

/** A random TTL in milliseconds: from shorter than an election to longer than a run. */
export const drawTtl = weighted([4, 50], [4, 300], [3, 2_000], [1, 10_000_000])

/**
 * Picks `[least, spread]`: a value has `least + draw(spread)` bytes. If `least` is 0, the value is
 * just the `name` that is passed to `valueOf`.
 */
const drawSize = weighted([52, [0, 1]], [8, [100, 900]], [4, [2_000, 3_001]])

/**
 * The byte that pads a value, and the last byte of the value. Some values end in zeros, so that
 * they look like the end of an incomplete write.
 */
const drawFilling = weighted([1, [0x2e, 0x2e]], [1, [0, 0]], [1, [0, 0x2e]])

/** A value that begins with `name`. Each call in a run must pass a different `name`. */
export const valueOf = (name: string, draw: Draw): Uint8Array => {
  const [least, spread] = drawSize(draw) as [number, number]
  if (least === 0) return Latin1.encode(name)
  const value = new Uint8Array(least + draw(spread!))
  const [filling, end] = drawFilling(draw) as [number, number]
  value.fill(filling)
  value[value.length - 1] = end
  Latin1.write(`${name} `, value, 0)
  return value
}
