import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import { Pipeline } from "../../../src/node/requests/Pipeline.ts"
import { itHolds } from "../../Properties.ts"

interface Request {
  readonly isRead: boolean
  readonly number: number
  /** Number of writes that the read has shown. */
  shown?: number
}

describe("the requests of one client", () => {
  // Events: a request arrives, the next write is applied, or the first request is answered.
  const event = fc.constantFrom("read", "write", "apply", "answer")

  itHolds("take effect in order, no matter when they are answered", [
    fc.array(event, { maxLength: 60 })
  ], ([events]) => {
    const pipeline = new Pipeline<Request>()
    const writes: Array<ReturnType<Pipeline<Request>["before"]>> = []
    let applied = 0
    let count = 0
    const expected: Array<number> = []
    const reads: Array<Request> = []
    for (const each of events) {
      if (each === "read" || each === "write") {
        const request: Request = { isRead: each === "read", number: count++ }
        if (request.isRead) {
          reads.push(request)
          expected.push(writes.length)
        } else {
          writes.push(pipeline.before((read) => {
            assert.isUndefined(read.shown)
            read.shown = applied
          }))
        }
        pipeline.add(request)
      } else if (each === "apply" && applied < writes.length) {
        writes[applied]?.(true)
        applied++
      } else if (each === "answer" && pipeline.first !== undefined) {
        const { first } = pipeline
        // A write can be answered after it was applied, a read when all earlier requests are
        // answered.
        const ahead = reads.filter(({ number }) => number < first.number).length
        if (!first.isRead && first.number - ahead >= applied) continue
        if (first.isRead) first.shown ??= applied
        pipeline.shift()
      }
    }
    for (const [at, { shown }] of reads.entries()) {
      if (shown !== undefined) assert.strictEqual(shown, expected[at])
    }
  }, { fastCheck: { numRuns: 500 } })

  it("need no callback for a write without earlier reads", () => {
    const pipeline = new Pipeline<Request>()
    pipeline.add({ isRead: false, number: 0 })
    assert.isUndefined(pipeline.before(() => {}))
    pipeline.add({ isRead: true, number: 1 })
    assert.isDefined(pipeline.before(() => {}))
  })

  it("inform reads once that a snapshot has skipped their position", () => {
    const pipeline = new Pipeline<Request>()
    const told: Array<string> = []
    const tell = (write: string) =>
      pipeline.before(({ number }, isNow) => void told.push(`${write} ${number} ${isNow}`))
    pipeline.add({ isRead: true, number: 0 })
    const first = tell("a")
    pipeline.add({ isRead: false, number: 1 })
    pipeline.add({ isRead: true, number: 2 })
    const second = tell("b")
    first?.(false)
    second?.(true)
    assert.deepStrictEqual(told, ["a 0 false", "b 2 true"])
  })
})
