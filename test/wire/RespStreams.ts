/**
 * Random input for a Redis port: requests of normal clients, some of them changed as a broken
 * client, a bad connection or an attacker might do. It depends only on the random generator.
 */
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import type { Rng } from "../raft/Rng.ts"

const REQUESTS_LIMIT = 4
const ARGUMENTS_LIMIT = 5
const ARGUMENT_LIMIT_BYTES = 12
const MUTATIONS_LIMIT = 4

/** One of this many streams is long enough to reach the memory limits. */
const LONG_ONE_IN = 500
const LONG_BYTES = 70_000

/** Parts of the protocol, and text that resembles them. */
const tokens = [
  ..."\r \n \r\n * $ - + 0 1 9 \" ' \\ \\x4 \u0000 \u00ff".split(" "),
  " ",
  "\r\n\r\n",
  "*0\r\n",
  "*-1\r\n",
  "*1\r\n",
  "*3\r\n",
  "$-1\r\n",
  "$0\r\n\r\n",
  "$3\r\n"
].map(Latin1.encode)

/** Beginnings of requests that never end or exceed the limits. */
export const openings = [
  "*1048576\r\n",
  "*2147483647\r\n",
  "*2147483648\r\n",
  "*9223372036854775807\r\n",
  "*9223372036854775808\r\n",
  "*1\r\n$8388608\r\n",
  "*1\r\n$8388609\r\n",
  "*2\r\n$16777216\r\n",
  "*1\r\n$536870912\r\n",
  "*1\r\n$536870913\r\n",
  "*1\r\n$99999999999999999999\r\n"
]

const lengths = openings.map(Latin1.encode)

const bytesOf = (rng: Rng, limit: number): Uint8Array =>
  Uint8Array.from({ length: rng.below(limit + 1) }, () => rng.below(256))

const argument = (rng: Rng): Uint8Array =>
  rng.chance(0.3)
    ? rng.pick(tokens)
    : bytesOf(rng, ARGUMENT_LIMIT_BYTES)

const array = (rng: Rng): ReadonlyArray<Uint8Array> => {
  const words = Array.from({ length: rng.between(1, ARGUMENTS_LIMIT) }, () => argument(rng))
  return [
    Latin1.encode(`*${words.length}\r\n`),
    ...words.flatMap((word) => [Latin1.encode(`$${word.length}\r\n`), word, Latin1.encode("\r\n")])
  ]
}

const lines = ["PING\r\n", "set \"a b\" 'c\"d' e\n", "\r\n", "ECHO \"\\x41\\n\"\r\n"].map(
  Latin1.encode
)

export const concat = (parts: ReadonlyArray<Uint8Array>): Uint8Array => {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

const mutate = (rng: Rng, bytes: Uint8Array): Uint8Array => {
  const from = rng.below(bytes.length + 1)
  const to = Math.min(bytes.length, from + rng.below(9))
  const [before, some, after] = [
    bytes.subarray(0, from),
    bytes.subarray(from, to),
    bytes.subarray(to)
  ]
  switch (rng.weighted({ flip: 4, insert: 4, remove: 2, repeat: 2, cut: 1, length: 1 })) {
    case "flip":
      return concat([before, some.map((byte) => byte ^ (1 << rng.below(8))), after])
    case "insert":
      return concat([before, rng.pick(tokens), bytes.subarray(from)])
    case "remove":
      return concat([before, after])
    case "repeat":
      return concat([before, some, some, after])
    case "cut":
      return before
    case "length":
      return concat([before, rng.pick(lengths), bytes.subarray(from)])
  }
}

export const draw = (rng: Rng): Uint8Array => {
  const requests = Array.from(
    { length: rng.between(1, REQUESTS_LIMIT) },
    () => rng.chance(0.25) ? [rng.pick(lines)] : array(rng)
  )
  let bytes = concat(requests.flat())
  for (let left = rng.below(MUTATIONS_LIMIT + 1); left > 0; left--) bytes = mutate(rng, bytes)
  if (rng.below(LONG_ONE_IN) > 0) return bytes
  const at = rng.below(bytes.length + 1)
  const long = new Uint8Array(LONG_BYTES).fill(rng.pick(tokens)[0]!)
  return concat([bytes.subarray(0, at), long, bytes.subarray(at)])
}

/**
 * Divides the bytes into pieces, some of them empty. They are views, like the ones from a socket.
 */
export const split = (rng: Rng, bytes: Uint8Array): ReadonlyArray<Uint8Array> => {
  const pieceLimit = rng.pick([1, 3, 10, 100, bytes.length])
  const smallest = Math.max(1, bytes.length >> 10)
  const pieces: Array<Uint8Array> = []
  for (let at = 0; at < bytes.length;) {
    const length = smallest - 1 + rng.below(pieceLimit + 2)
    pieces.push(bytes.subarray(at, at + length))
    at += length
  }
  return pieces
}
