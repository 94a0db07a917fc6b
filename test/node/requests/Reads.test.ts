import { assert, describe, it } from "@effect/vitest"
import type { ReadMode, ReadOutcome } from "../../../src/node/Node.ts"
import * as Reads from "../../../src/node/requests/Reads.ts"

const NOW_MILLIS = 1_000

const make = () => {
  const reads = new Reads.Reads(() => NOW_MILLIS)
  const answers: Array<string> = []
  const add = (name: string, deadlineAt = 100, mode?: ReadMode): void =>
    reads.add(
      (outcome: ReadOutcome) => {
        answers.push(`${name} ${outcome._tag === "Refused" ? outcome.reason : outcome._tag}`)
      },
      deadlineAt,
      mode
    )
  return { reads, answers, add }
}

describe("the reads of a node", () => {
  it("are granted with the node's time, except for timed ones, which go by the log's", () => {
    const { reads } = make()
    const outcomes: Array<ReadOutcome> = []
    for (const [ref, mode] of (["linearizable", "timed"] as const).entries()) {
      reads.add((outcome) => void outcomes.push(outcome), 100, mode)
      reads.ask(ref, mode)
      reads.confirmed(ref)
    }
    assert.deepStrictEqual(outcomes, [
      { _tag: "Readable", nowMillis: NOW_MILLIS },
      { _tag: "Readable" }
    ])
  })

  it("that wait at the same time are confirmed and answered together", () => {
    const { add, answers, reads } = make()
    add("a")
    add("b")
    reads.ask(1, "linearizable")
    add("c")
    reads.confirmed(1)
    assert.deepStrictEqual(answers, ["a Readable", "b Readable"])
    assert.isTrue(reads.canAsk("linearizable"))
    assert.strictEqual(reads.pending, 1)
  })

  it("that were refused are requested again, before later ones", () => {
    const { add, answers, reads } = make()
    add("a")
    reads.ask(1, "linearizable")
    add("b")
    reads.refused(1)
    reads.ask(2, "linearizable")
    reads.confirmed(2)
    assert.deepStrictEqual(answers, ["a Readable", "b Readable"])
  })

  it("are refused once at their deadline", () => {
    const { add, answers, reads } = make()
    add("a", 10)
    add("b", 20)
    reads.expire(10)
    reads.expire(10)
    assert.deepStrictEqual(answers, ["a NoLeader"])
    assert.strictEqual(reads.pending, 1)
  })

  it("are refused at their deadline even after they were requested", () => {
    const { add, answers, reads } = make()
    add("a", 10)
    add("b", 20)
    reads.ask(1, "linearizable")
    reads.expire(10)
    reads.expire(10)
    assert.deepStrictEqual(answers, ["a Behind"])
    assert.strictEqual(reads.pending, 1)
    assert.strictEqual(reads.questions, 1)
    reads.confirmed(1)
    assert.strictEqual(reads.questions, 0)
    assert.deepStrictEqual(answers, ["a Behind", "b Readable"])
    assert.strictEqual(reads.pending, 0)
  })

  it("are refused at their own deadlines if they are requested again together", () => {
    const { add, answers, reads } = make()
    add("a", 10)
    reads.ask(1, "linearizable")
    add("b", 20)
    reads.ask(2, "linearizable")
    reads.refused(1)
    reads.refused(2)
    reads.ask(3, "linearizable")
    reads.expire(10)
    assert.deepStrictEqual(answers, ["a Behind"])
  })

  it("are refused at their deadline while the limit of pending requests is reached", () => {
    const { add, answers, reads } = make()
    for (let ref = 1; ref <= Reads.ASKED_REFS; ref++) {
      add("a", 30)
      assert.isTrue(reads.canAsk("linearizable"))
      reads.ask(ref, "linearizable")
    }
    add("b", 20)
    assert.isFalse(reads.canAsk("linearizable"))
    reads.expire(20)
    assert.deepStrictEqual(answers, ["b Behind"])
  })

  it("ignore a repeated response", () => {
    const { add, answers, reads } = make()
    add("a")
    reads.ask(1, "linearizable")
    reads.confirmed(1)
    reads.confirmed(1)
    reads.refused(1)
    assert.deepStrictEqual(answers, ["a Readable"])
  })

  it("are refused beyond the limit of pending reads", () => {
    const { add, answers } = make()
    for (let i = 0; i <= Reads.PENDING_READS; i++) add("a")
    assert.deepStrictEqual(answers, ["a Overloaded"])
  })

  it("are refused at their deadline while an entry is partly applied", () => {
    const { add, answers, reads } = make()
    reads.hold()
    add("a", 100, "stale")
    add("b", 101, "stale")
    reads.expire(100)
    reads.release()
    assert.deepStrictEqual(answers, ["a Behind", "b Readable"])
  })

  it("are answered only while no entry is partly applied", () => {
    const { add, answers, reads } = make()
    add("a")
    reads.ask(1, "linearizable")
    reads.hold()
    reads.confirmed(1)
    add("b", 100, "stale")
    reads.expire(99)
    assert.deepStrictEqual(answers, [])
    assert.strictEqual(reads.pending, 2)
    reads.release()
    assert.deepStrictEqual(answers, ["a Readable", "b Readable"])
    assert.strictEqual(reads.pending, 0)
    reads.hold()
    add("c", 100, "stale")
    reads.close()
    reads.release()
    assert.deepStrictEqual(answers.slice(2), ["c Stopping"])
  })

  it("are all answered when the node stops", () => {
    const { add, answers, reads } = make()
    add("a")
    reads.ask(1, "linearizable")
    add("b")
    reads.close()
    reads.confirmed(1)
    assert.deepStrictEqual(answers, ["b Stopping", "a Stopping"])
  })
})
