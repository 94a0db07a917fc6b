import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import type { Integer } from "../../../src/base/bytes/Integer.ts"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import type { Draw, Request } from "../../../src/sim/Application.ts"
import { application } from "../../../src/sim/cache/CacheApplication.ts"
import * as Chooser from "../../../src/sim/engine/Chooser.ts"
import type { Applied, Call, History } from "../../../src/sim/oracles/History.ts"
import * as HistoryChecker from "../../../src/sim/oracles/HistoryChecker.ts"
import { runs } from "../../Long.ts"
import { itHolds } from "../../Properties.ts"

const bytesOf = (...words: ReadonlyArray<string>): Uint8Array =>
  Command.encodeCall(Command.words(...words))

const write = (...words: ReadonlyArray<string>): Request => ({
  kind: "write",
  bytes: bytesOf(...words)
})

const set = (value: string): Request => write("set", "k1", value)

const increment = (by: Integer): Request => write("incrby", "c1", String(by))

const flush = write("flushall")

const get: Request = { kind: "read", bytes: bytesOf("get", "k1") }

const bulk = (value: string): Uint8Array => EncodedReply.bulk(Latin1.encode(value))

/** A call of client 1 by default. */
const call = (
  id: number,
  request: Request,
  times: readonly [calledAt: number, returnedAt?: number],
  more: Partial<Call> = {}
): Call => ({
  id,
  client: 1,
  request,
  calledAt: times[0],
  outcome: "open",
  returnedAt: times[1],
  answer: undefined,
  index: undefined,
  ...more
})

const done = (
  id: number,
  request: Request,
  times: readonly [calledAt: number, returnedAt: number],
  index: number,
  answer: Uint8Array
): Call => call(id, request, times, { outcome: "done", index, answer })

const applied = (index: number, { bytes }: Request, answer = EncodedReply.ok): Applied => ({
  index,
  command: bytes,
  answer
})

const check = (calls: ReadonlyArray<Call>, log: ReadonlyArray<Applied>) =>
  HistoryChecker.check({ calls, applied: log }, application)

const assertBreaks = (
  oracle: HistoryChecker.Violation["oracle"],
  message: string,
  calls: ReadonlyArray<Call>,
  log: ReadonlyArray<Applied>
): void => assert.deepStrictEqual(check(calls, log), { oracle, message })

describe("a history", () => {
  it("is accepted if it is empty", () => {
    assert.isUndefined(check([], []))
  })

  it("is accepted if reads show the state at their index", () => {
    assert.isUndefined(
      check(
        [
          done(1, get, [1, 2], 0, EncodedReply.nil),
          done(2, set("a"), [3, 8], 4, EncodedReply.ok),
          done(3, get, [4, 5], 4, bulk("a")),
          done(4, get, [6, 7], 9, bulk("a"))
        ],
        [applied(4, set("a"))]
      )
    )
  })

  it("is accepted only if no read shows a key that had expired when the read was called", () => {
    const expiring = write("set", "k1", "a", "px", "100")
    const oracleAt = (calledAtMillis: number) =>
      check(
        [done(1, expiring, [1, 2], 1, EncodedReply.ok), {
          ...done(2, get, [3, 4], 1, bulk("a")),
          calledAtMillis
        }],
        [applied(1, expiring)]
      )?.oracle
    assert.deepStrictEqual([oracleAt(99), oracleAt(100)], [undefined, "no-expired-read"])
  })

  it("is accepted if concurrent operations take effect in either order", () => {
    const log = [applied(1, set("a")), applied(2, set("b"))]
    for (const [a, b] of [[1, 2], [2, 1]] as const) {
      const [first, second] = [set("a"), set("b")]
      assert.isUndefined(check([
        done(1, a === 1 ? first : second, [1, 5], a, EncodedReply.ok),
        done(2, b === 1 ? first : second, [2, 4], b, EncodedReply.ok)
      ], log))
    }
  })

  it("is accepted if operations with an unknown outcome took effect or not", () => {
    const calls = [
      call(1, set("a"), [1], { outcome: "unknown" }),
      call(2, set("b"), [2]),
      call(3, set("c"), [3, 4], { outcome: "refused" })
    ]
    assert.isUndefined(check(calls, []))
    assert.isUndefined(check(calls, [applied(5, set("b")), applied(6, set("a"))]))
  })

  it("is accepted if several operations with the same command are each applied once", () => {
    const calls = [
      done(1, flush, [1, 2], 1, EncodedReply.ok),
      call(2, flush, [3], { outcome: "unknown" }),
      call(3, flush, [4, 5], { outcome: "refused" })
    ]
    assert.isUndefined(check(calls, [applied(1, flush)]))
    assert.isUndefined(check(calls, [applied(1, flush), applied(2, flush)]))
  })

  it("is accepted if operations with the same command take effect at different times", () => {
    assert.isUndefined(
      check(
        [
          done(1, flush, [1, 2], 5, EncodedReply.ok),
          done(2, get, [3, 4], 7, EncodedReply.nil),
          call(3, flush, [6], { outcome: "unknown" })
        ],
        [applied(5, flush), applied(9, flush)]
      )
    )
  })

  it("is accepted if different commands have the same hash", () => {
    const [one, other] = [set("v050804"), set("v090000")]
    assert.isUndefined(
      check(
        [
          done(1, one, [1, 2], 1, EncodedReply.ok),
          call(2, other, [3], { outcome: "unknown" }),
          call(3, one, [4], { outcome: "unknown" })
        ],
        [applied(1, one), applied(2, other), applied(3, one)]
      )
    )
    assert.strictEqual(check([call(1, one, [1])], [applied(1, other)])?.oracle, "exactly-once")
  })

  it("that is incomplete is an error of the recorder", () => {
    assert.throws(
      () => check([call(7, get, [1, 2], { outcome: "done", index: 3 })], []),
      /operation 7 is recorded as done, but without its answer/
    )
  })
})

describe("the order of the log", () => {
  it.each([7, 4])("is violated by index %i after index 7", (index) => {
    assertBreaks(
      "log-order",
      `the command set k1 "b" was applied at index ${index}, ` +
        "although a command at index 7 was applied before it: indexes must increase",
      [call(1, set("a"), [1]), call(2, set("b"), [2])],
      [applied(7, set("a")), applied(index, set("b"))]
    )
  })
})

describe("exactly once", () => {
  it("is violated by a command that no client sent", () => {
    assertBreaks(
      "exactly-once",
      `the command set k1 "a" was applied at index 3, although no operation asked for it`,
      [],
      [applied(3, set("a"))]
    )
  })

  it.each(["done", "unknown", "open"] as const)(
    "is violated by an operation, %s, that was applied twice",
    (outcome) => {
      assertBreaks(
        "exactly-once",
        "operation 1 (client 1, incrby c1 1) was applied twice: at index 3 and at index 5",
        [
          outcome === "done"
            ? done(1, increment(1), [1, 2], 3, EncodedReply.integer(1))
            : call(1, increment(1), [1], { outcome })
        ],
        [
          applied(3, increment(1), EncodedReply.integer(1)),
          applied(5, increment(1), EncodedReply.integer(2))
        ]
      )
    }
  )

  it("is violated by a refused operation that took effect", () => {
    assertBreaks(
      "exactly-once",
      `operation 1 (client 1, set k1 "a") was refused, but applied at index 3`,
      [call(1, set("a"), [1, 2], { outcome: "refused" })],
      [applied(3, set("a"))]
    )
  })

  it("is violated by an acknowledged write that is not in the log", () => {
    assertBreaks(
      "exactly-once",
      `operation 1 (client 1, set k1 "a") was answered with index 3, but nothing was applied there`,
      [done(1, set("a"), [1, 2], 3, EncodedReply.ok)],
      []
    )
  })

  it("is violated by an acknowledged write at another index", () => {
    assertBreaks(
      "exactly-once",
      `operation 1 (client 1, set k1 "a") was answered with index 3, ` +
        `but the command set k1 "b" was applied there`,
      [done(1, set("a"), [1, 2], 3, EncodedReply.ok), call(2, set("b"), [3])],
      [applied(3, set("b")), applied(4, set("a"))]
    )
  })

  it("is violated by one entry that acknowledges two operations", () => {
    assertBreaks(
      "exactly-once",
      "operation 2 (client 1, flushall) and operation 1 (client 1, flushall) " +
        "were both answered with index 3, which only one write can have",
      [done(1, flush, [1, 2], 3, EncodedReply.ok), done(2, flush, [3, 4], 3, EncodedReply.ok)],
      [applied(3, flush)]
    )
  })

  it("is violated by a command that was applied more often than it was sent", () => {
    assertBreaks(
      "exactly-once",
      "the command of operation 2 (client 1, flushall) was applied 3 times instead of at most " +
        "2, the last time at index 9",
      [
        call(1, flush, [1, 2], { outcome: "refused" }),
        call(2, flush, [3]),
        done(3, flush, [4, 5], 7, EncodedReply.ok)
      ],
      [applied(6, flush), applied(7, flush), applied(9, flush)]
    )
  })
})

describe("linearizability", () => {
  it("is violated by a read that misses a write acknowledged before it", () => {
    assertBreaks(
      "linearizable",
      `operation 17 (client 1, get k1) was answered (nil) as of index 40, although ` +
        `operation 9 (client 1, set k1 "v9"), linearized at index 52, ` +
        "had returned before operation 17 was called",
      [
        done(9, set("v9"), [1, 2], 52, EncodedReply.ok),
        done(17, get, [3, 4], 40, EncodedReply.nil)
      ],
      [applied(52, set("v9"))]
    )
  })

  it("is violated by a read that shows an older state than an earlier read", () => {
    const calls = [
      call(1, set("a"), [1]),
      done(2, get, [2, 3], 5, bulk("a")),
      done(3, get, [4, 5], 4, EncodedReply.nil)
    ]
    assert.strictEqual(check(calls, [applied(5, set("a"))])?.oracle, "linearizable")
  })

  it("is violated by a read that shows a later write", () => {
    const calls = [
      done(1, get, [1, 2], 5, bulk("a")),
      done(2, set("a"), [3, 4], 5, EncodedReply.ok)
    ]
    assert.strictEqual(check(calls, [applied(5, set("a"))])?.oracle, "linearizable")
  })

  it("is violated by an unacknowledged write that took effect before an earlier operation", () => {
    assertBreaks(
      "linearizable",
      `operation 2 (client 1, set k1 "b") was applied at index 4, although ` +
        `operation 1 (client 1, set k1 "a"), linearized at index 6, ` +
        "had returned before operation 2 was called",
      [
        done(1, set("a"), [1, 2], 6, EncodedReply.ok),
        call(2, set("b"), [3], { outcome: "unknown" })
      ],
      [applied(4, set("b")), applied(6, set("a"))]
    )
  })
})

describe("the oracle right-answers", () => {
  it("reports a read with a wrong value", () => {
    assertBreaks(
      "right-answers",
      `operation 2 (client 1, get k1) was answered "b" as of index 3, ` +
        `but the model answers "a" (different from byte 1 on)`,
      [done(1, set("a"), [1, 2], 3, EncodedReply.ok), done(2, get, [3, 4], 3, bulk("b"))],
      [applied(3, set("a"))]
    )
  })

  it("reports a write with a wrong reply", () => {
    const calls = [done(1, increment(2), [1, 2], 3, EncodedReply.integer(4))]
    const violation = check(calls, [applied(3, increment(2), EncodedReply.integer(2))])
    assert.match(
      violation!.message,
      /^operation 1 .* answered 4 as of index 3, but the model answers 2/
    )
    assert.strictEqual(violation!.oracle, "right-answers")
  })

  it("reports wrong notifications, too", () => {
    const reporting = (events: string) => [{ ...applied(3, set("a")), events }]
    assert.isUndefined(check([call(1, set("a"), [1])], reporting("new k1, set k1")))
    assertBreaks(
      "right-events",
      `the command set k1 "a" at index 3 reported the events "set k1", ` +
        `but the model reports "new k1, set k1"`,
      [call(1, set("a"), [1])],
      reporting("set k1")
    )
  })

  it("reports a wrong result of a command whose client received no reply", () => {
    assertBreaks(
      "right-answers",
      "the command incrby c1 2 was answered 3 as of index 3, " +
        "but the model answers 2 (different from byte 1 on)",
      [call(1, increment(2), [1])],
      [applied(3, increment(2), EncodedReply.integer(3))]
    )
  })

  it("reports a wrong result of a repeated command whose client received no reply", () => {
    const calls = [done(1, flush, [1, 2], 3, EncodedReply.ok), call(2, flush, [3])]
    const log = [applied(3, flush), applied(5, flush, EncodedReply.nil)]
    assert.match(
      check(calls, log)!.message,
      /^the command flushall was answered \(nil\) as of index 5, but the model answers OK/
    )
  })

  it("reports a truncated reply", () => {
    const calls = [
      done(1, set("ab"), [1, 2], 1, EncodedReply.ok),
      done(2, get, [3, 4], 1, bulk("a"))
    ]
    assert.match(check(calls, [applied(1, set("ab"))])!.message, /different from byte 2 on/)
  })

  it("reports a reply with additional bytes", () => {
    const calls = [done(1, get, [1, 2], 0, Uint8Array.of(...EncodedReply.nil, 0))]
    assert.match(check(calls, [])!.message, /different from byte 1 on/)
  })
})

/**
 * A history that is linearizable by construction: each operation takes effect at a moment between
 * its call and its return.
 */
const linearizableHistory = (seed: number, count: number): History => {
  const strategy = Chooser.random(seed)
  const draw: Draw = (arity) => strategy.choose("event", arity)
  const machine = application.machine()
  const calls: Array<Call> = []
  const log: Array<Applied> = []
  let index = 0
  for (let id = 0; id < count; id++) {
    const request = application.request(id, draw)
    const instant = 1_000 + 10 * id
    const calledAt = instant - draw(60)
    const returnedAt = instant + 1 + draw(60)
    const fate = draw(10)
    if (fate === 9) {
      const outcome = draw(2) === 0 ? "refused" : "unknown"
      calls.push(call(id, request, [calledAt], { outcome }))
      continue
    }
    index += draw(3)
    let answer: Uint8Array
    if (request.kind === "write") {
      answer = machine.apply(request.bytes, ++index)
      log.push({ index, command: request.bytes, answer })
    } else answer = machine.read(request.bytes)
    calls.push(
      fate === 8
        ? call(id, request, [calledAt], { outcome: "unknown" })
        : done(id, request, [calledAt, returnedAt], index, answer)
    )
  }
  calls.sort((a, b) => a.calledAt - b.calledAt)
  return { calls, applied: log }
}

const histories = fc.tuple(fc.integer(), fc.integer({ min: 20, max: 120 }))
  .map(([seed, count]) => linearizableHistory(seed, count))

/** A history, and a number that selects the part to falsify. */
const falsifiable = [histories, fc.nat()] as const

/** Whether no other operation has the same request. */
const isOwn = ({ calls }: History, { bytes }: Request): boolean => {
  const text = Latin1.decode(bytes, 0, bytes.length)
  return calls.filter(({ request }) =>
    Latin1.decode(request.bytes, 0, request.bytes.length) === text
  ).length <= 1
}

const doneWrites = ({ calls }: History): ReadonlyArray<Call> =>
  calls.filter((one) => one.outcome === "done" && one.request.kind === "write")

const choose = <A>(all: ReadonlyArray<A>, number: number): A => {
  fc.pre(all.length > 0)
  return all[number % all.length]!
}

const oracleOf = (history: History): string | undefined =>
  HistoryChecker.check(history, application)?.oracle

const without = <A>(all: ReadonlyArray<A>, one: A): ReadonlyArray<A> =>
  all.filter((other) => other !== one)

describe("the history checker", () => {
  itHolds("accepts every linearizable history", [histories], ([history]) => {
    assert.isUndefined(HistoryChecker.check(history, application))
  }, { fastCheck: { numRuns: runs(200) } })

  itHolds("reports an impossible reply", [...falsifiable], ([history, number]) => {
    const one = choose(history.calls.filter(({ outcome }) => outcome === "done"), number)
    const calls = history.calls.map((other) =>
      other === one ? { ...one, answer: bulk("impossible") } : other
    )
    assert.strictEqual(oracleOf({ ...history, calls }), "right-answers")
  })

  itHolds(
    "reports an acknowledged write that is missing",
    [...falsifiable],
    ([history, number]) => {
      const { index } = choose(doneWrites(history), number)
      const log = history.applied.filter((one) => one.index !== index)
      assert.strictEqual(oracleOf({ ...history, applied: log }), "exactly-once")
    }
  )

  itHolds("reports a command that was applied twice", [...falsifiable], ([history, number]) => {
    const own = history.applied.filter((one) =>
      isOwn(history, { kind: "write", bytes: one.command })
    )
    const one = choose(own, number)
    const index = history.applied.at(-1)!.index + 1
    const log = [...history.applied, { ...one, index }]
    assert.strictEqual(oracleOf({ ...history, applied: log }), "exactly-once")
  })

  itHolds("reports an acknowledged write that was swapped with the next one", [...falsifiable], ([
    history,
    number
  ]) => {
    const first = choose(
      doneWrites(history).filter(({ request }) => isOwn(history, request)),
      number
    )
    const at = history.applied.findIndex(({ index }) => index === first.index)
    const [one, other] = [history.applied[at]!, history.applied[at + 1]]
    fc.pre(other !== undefined)
    const swapped = (log: ReadonlyArray<Applied>, a: Applied, b: Applied) => [
      ...log.slice(0, at),
      a,
      b,
      ...log.slice(at + 2)
    ]
    const moved = swapped(
      history.applied,
      { ...other!, index: one.index },
      { ...one, index: other!.index }
    )
    assert.strictEqual(oracleOf({ ...history, applied: moved }), "exactly-once")
    const disordered = swapped(history.applied, other!, one)
    assert.strictEqual(oracleOf({ ...history, applied: disordered }), "log-order")
  })

  itHolds("reports a refused write that took effect", [...falsifiable], ([history, number]) => {
    const one = choose(
      doneWrites(history).filter(({ request }) => isOwn(history, request)),
      number
    )
    const refused: Call = { ...one, outcome: "refused", answer: undefined, index: undefined }
    const calls = [...without(history.calls, one), refused]
    assert.strictEqual(oracleOf({ ...history, calls }), "exactly-once")
  })

  itHolds(
    "reports a read that shows an older state than a completed write",
    [...falsifiable],
    ([history, number]) => {
      const isBehind = (read: Call, write: Call) => write.returnedAt! < read.calledAt
      const reads = history.calls.filter((read) =>
        read.outcome === "done" && read.request.kind === "read" &&
        doneWrites(history).some((one) => isBehind(read, one))
      )
      const read = choose(reads, number)
      const missed = choose(doneWrites(history).filter((one) => isBehind(read, one)), number)
      const calls = history.calls.map((one) =>
        one === read ? { ...read, index: missed.index! - 1 } : one
      )
      assert.strictEqual(oracleOf({ ...history, calls }), "linearizable")
    }
  )

  itHolds("gives the same result for the same history", [...falsifiable], ([history, number]) => {
    const incomplete = {
      ...history,
      applied: without(history.applied, choose(history.applied, number))
    }
    assert.deepStrictEqual(
      HistoryChecker.check(incomplete, application),
      HistoryChecker.check(incomplete, application)
    )
  }, { fastCheck: { numRuns: 20 } })
})
