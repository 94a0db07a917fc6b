/** A write that waits for a dry run is admitted once, and has one deadline. */
import { describe, expect, it } from "vitest"
import type { ReadOutcome, WriteOutcome } from "../../../src/node/Node.ts"
import type { Hold } from "../../../src/node/requests/Holds.ts"
import { Sender } from "../../../src/node/requests/Sender.ts"
import type { Dependencies } from "../../../src/node/requests/Writes.ts"
import { Writes } from "../../../src/node/requests/Writes.ts"

const TIMEOUT_TICKS = 500

const start = (deps?: Dependencies) => {
  const writes = new Writes({ client: "00112233445566aa", epoch: 3 }, deps)
  const answers: Array<string> = []
  let now = 0
  const noting = (name: string) => (outcome: ReadOutcome | WriteOutcome) =>
    void answers.push(`${name}: ${outcome._tag === "Refused" ? outcome.reason : outcome._tag}`)
  const hold = (name: string, sender = new Sender("Redis")): Hold => {
    const held = { command: Buffer.from(name), sender, batch: undefined }
    writes.hold(held, noting(`hold of ${name}`), now + TIMEOUT_TICKS)
    return held
  }
  const release = (held: Hold) =>
    writes.release(held, noting(String(held.command)), now + TIMEOUT_TICKS)
  const add = (name: string) => writes.add(Buffer.from(name), noting(name), now + TIMEOUT_TICKS)
  /** Ends a turn, and begins the next one at this time. Returns the answers since the last call. */
  const at = (ticks: number) => {
    writes.holds.takeUnasked()
    writes.takeUnsent()
    writes.expire(now = ticks, true)
    return answers.splice(0)
  }
  return { add, at, hold, release, writes }
}

describe("a held write", () => {
  it("keeps its deadline if it enters the log, also behind a write with a later one", () => {
    const { add, at, hold, release } = start()
    const held = hold("old")
    at(400)
    add("young")
    release(held)
    expect([at(499), at(500)]).toEqual([[], ["old: UnknownOutcome"]])
  })

  it("is refused at its deadline, and then never enters the log", () => {
    const { at, hold, release, writes } = start()
    const held = hold("late")
    expect([at(499), at(500)]).toEqual([[], ["hold of late: Behind"]])
    release(held)
    expect([at(501), writes.pending]).toEqual([["late: Behind"], 0])
  })

  it("has the short timeout, unless it is part of a bulk load, which may still enter the log", () => {
    const { at, hold, release, writes } = start({ shortTimeoutMillis: 1_000 })
    const bulk = hold("bulk", new Sender("Redis", { isBulk: true }))
    hold("short")
    expect([at(100), at(500)]).toEqual([["hold of short: Behind"], ["hold of bulk: Behind"]])
    release(bulk)
    expect([at(501), writes.pending]).toEqual([[], 1])
  })

  it("takes room in the queue, which it keeps if it enters the log", () => {
    const { add, at, hold, release, writes } = start({ queueBytes: 8 })
    const [first, second] = [hold("1234"), hold("5678")]
    add("a")
    hold("b")
    release(first)
    expect(at(1)).toEqual(["a: Overloaded", "hold of b: Overloaded"])
    writes.holds.end(second)
    add("c")
    expect(at(2)).toEqual([])
  })

  it("tells its sender when the queue is half full, so that a bulk load slows down", () => {
    const { hold } = start({ queueBytes: 8 })
    expect(["1234", "5"].map((name) => hold(name).sender!.isCrowded)).toEqual([false, true])
  })

  it("shares one read with the holds of its turn, and with no later one", () => {
    const { at, hold, writes } = start()
    for (const name of ["a", "b"]) hold(name)
    writes.holds.end(hold("ended"))
    const confirm = writes.holds.takeUnasked()!
    hold("later")
    confirm({ _tag: "Readable" })
    expect(at(1)).toEqual(["hold of a: Readable", "hold of b: Readable"])
  })
})
