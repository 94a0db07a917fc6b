/**
 * Sends random bytes to the parser, in random pieces. It must never throw, and never buffer more
 * than the limits allow. RAFTCACHE_FUZZ_STREAMS is the number of streams, RAFTCACHE_FUZZ_SEED the
 * first seed.
 */
import { describe, it } from "@effect/vitest"
import { setImmediate } from "node:timers/promises"
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as Ddmin from "../../src/sim/report/Ddmin.ts"
import * as Resp from "../../src/wire/Resp.ts"
import { runs } from "../Long.ts"
import { insist } from "../raft/Insist.ts"
import { Rng } from "../raft/Rng.ts"
import * as RespStreams from "./RespStreams.ts"

const STREAMS = Number(process.env["RAFTCACHE_FUZZ_STREAMS"] ?? runs(30_000))
const FIRST_SEED = Number(process.env["RAFTCACHE_FUZZ_SEED"] ?? 1)

const PIECE_BYTES = 64 * 1024

const textOf = (words: ReadonlyArray<Uint8Array>): string =>
  JSON.stringify(words.map((word) => Latin1.decode(word, 0, word.length)))

/** Returns all requests and errors as text. */
const read = (pieces: ReadonlyArray<Uint8Array>, parser = new Resp.Parser()): string => {
  const found: Array<string | ReadonlyArray<Uint8Array>> = []
  let pushedBytes = 0
  for (const piece of pieces) {
    parser.push(piece)
    pushedBytes += piece.length
    let progress = parser.next()
    while (progress === "Request" || progress === "Refused") {
      found.push(progress === "Request" ? parser.request : `refused: ${parser.message}`)
      insist(found.length <= pushedBytes, "a byte at least for each request")
      progress = parser.next()
    }
    if (progress === "Broken") {
      insist(parser.bufferedBytes === 0, "nothing is kept of what is broken")
      found.push(`broken: ${parser.message}`)
      break
    }
    insist(parser.bufferedBytes <= pushedBytes, "nothing is kept twice")
  }
  // Convert requests only now, because later input must not change them.
  return found.map((each) => typeof each === "string" ? each : textOf(each)).join("\n")
}

/** The general path must agree with the fast one, for a client with and without a password. */
const comparePaths = (stream: Uint8Array, isUnauthenticated: boolean): void => {
  const [fast, general] = [0, 1].map(() => new Resp.Parser(() => isUnauthenticated))
  insist("readShort" in general!, "the fast path can be turned off")
  Object.assign(general!, { readShort: () => false })
  const [found, expected] = [read([stream], fast), read([stream], general)]
  if (found !== expected) throw new Error(`the fast path finds ${found}, and not ${expected}`)
}

const check = (seed: number): void => {
  const rng = new Rng(seed)
  const stream = RespStreams.draw(rng)
  const pieces = RespStreams.split(rng, stream)
  comparePaths(stream, rng.chance(0.5))
  const differs = (pieces: ReadonlyArray<Uint8Array>) =>
    read(pieces) !== read([RespStreams.concat(pieces)])
  if (!differs(pieces)) return
  const least = Ddmin.ddmin(pieces, Infinity, differs)
  const [apart, whole] = [read(least), read([RespStreams.concat(least)])]
  throw new Error(`the pieces ${textOf(least)} are ${apart}, and together ${whole}`)
}

/** Sends `opening`, and then `more` repeatedly until the limits are exceeded. */
const flood = (opening: string, more: string): void => {
  const piece = Latin1.encode(more.repeat(PIECE_BYTES / more.length))
  const parser = new Resp.Parser()
  parser.push(Latin1.encode(opening))
  for (let bytes = 0; bytes <= Resp.REQUEST_LIMIT_BYTES + PIECE_BYTES; bytes += piece.length) {
    let progress = parser.next()
    while (progress === "Request" || progress === "Refused") progress = parser.next()
    if (progress === "Broken") return
    const isWithin = parser.bufferedBytes <= Resp.REQUEST_LIMIT_BYTES + PIECE_BYTES
    insist(isWithin, "no more is kept than one request may have", opening, more)
    parser.push(piece)
  }
}

/** Number of streams after which the test runner can report its progress. */
const BATCH_STREAMS = 1_000

describe("random bytes", () => {
  it(
    "never make the parser throw, and give the same result for any division",
    { timeout: 1e9 },
    async () => {
      for (let seed = FIRST_SEED; seed < FIRST_SEED + STREAMS; seed++) {
        if (seed % BATCH_STREAMS === 0) await setImmediate()
        try {
          check(seed)
        } catch (cause) {
          const repeat = `RAFTCACHE_FUZZ_SEED=${seed} RAFTCACHE_FUZZ_STREAMS=1`
          throw new Error(`${repeat} repeats it: ${cause}`, { cause })
        }
      }
    }
  )

  it("give the same result on both paths at the limits of the fast one", () => {
    const limit = Resp.UNAUTHENTICATED_BULK_LIMIT_BYTES
    for (const count of [1, 9, 10, 11]) {
      for (const length of ["0", "01", "1", `${limit}`, `${limit + 1}`]) {
        const word = `$${length}\r\n${"x".repeat(Number(length))}\r\n`
        comparePaths(Latin1.encode(`*${count}\r\n${word.repeat(count)}`), true)
      }
    }
  })

  it("never need more memory than the limit of one request, even if it does not end", () => {
    for (const opening of RespStreams.openings) {
      for (const more of ["1", "\r", `$1000\r\n${"1".repeat(1000)}\r\n`]) flood(opening, more)
    }
  })
})
