import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { Unsent } from "../../../src/cache/cached/loader/Unsent.ts"
import * as Replication from "../../../src/cache/requests/Replication.ts"
import { NOTICE, PROGRESS } from "../../../src/connect/Protocol.ts"
import { withoutCommand } from "../../../src/connect/server/ClientWrites.ts"
import * as ClientCommand from "../../../src/contract/ClientCommand.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import type { Script } from "./Stage.ts"
import { Stage, TIMEOUT_MILLIS } from "./Stage.ts"

/** A node that makes progress, but answers nothing else. */
const slow: Script = (asked, usual, visit) => {
  if (asked._tag !== "Hello") return
  visit.tell(NOTICE, PROGRESS)
  return usual()
}

const atSlowNode = (windowWrites?: number) =>
  Object.assign(new Stage(undefined, 1, { windowWrites }).increment().run(), { script: slow })

const submits = ({ visit }: Stage) =>
  visit.asked.flatMap(({ asked, id }) => asked._tag === "Submit" ? [{ ...asked, id }] : [])

/** Logs the last write without its command. Returns what sends the reply. */
const shed = (stage: Stage) => {
  const { command, id } = submits(stage).at(-1)!
  const answer = stage.apply(withoutCommand(ClientCommand.decode(command) as ClientCommand.Once))
  return () => stage.visit.tell(id, { _tag: "Applied", at: stage.index, answer })
}

const failOver = (stage: Stage) => {
  stage.script = (_, usual) => usual()
  stage.visit.cut()
  return stage.run(100)
}

describe("a shed write", () => {
  it("is refused at once if it has no other copy, and is not sent again", () => {
    const stage = atSlowNode().increment().run(1_000)
    stage.visit.tell(NOTICE, { _tag: "Shed", sequence: 2 })
    expect(stage.run().outcomes).toEqual(["1", "Refused"])
    expect(failOver(stage).increment().run().outcomes).toEqual(["1", "Refused", "2"])
  })

  it("gets its real reply if an earlier copy was applied", () => {
    const stage = atSlowNode().increment().run()
    stage.apply(submits(stage).at(-1)!.command)
    stage.visit.cut()
    stage.run(1_000).visit.tell(NOTICE, { _tag: "Shed", sequence: 2 })
    shed(stage.run())()
    expect(stage.run().outcomes).toEqual(["1", "2"])
  })

  it("stays unknown if an earlier copy may exist, although the node also refuses it", () => {
    const stage = atSlowNode().increment().run()
    stage.visit.cut()
    stage.run(1_000).visit.tell(NOTICE, { _tag: "Shed", sequence: 2 })
    stage.visit.tell(submits(stage).at(-1)!.id, { _tag: "Refused", reason: "Stopping" })
    stage.script = (_, __, visit) => visit.cut()
    expect(stage.run(TIMEOUT_MILLIS).outcomes).toEqual(["1", "UnknownOutcome"])
  })

  it.effect("is repeated if it is an invalidation, even if its reply is lost", () =>
    Effect.gen(function*() {
      const stage = atSlowNode()
      const command = Command.encodeCall(Command.words("DEL", "n"))
      const unsent = new Unsent({
        send: () => Replication.replicate(stage.session.write, command, () => Effect.void),
        fork: Effect.runForkWith(yield* Effect.context())
      })
      const reports: Array<string> = []
      unsent.add({ _tag: "Keys", keys: ["n" as Key] }, (what) => void reports.push(what))
      shed(stage.run(1_000))
      expect(failOver(stage).store.keys.get("n" as Key)).toBeDefined()
      yield* TestClock.adjust("1 second")
      expect([stage.run().store.keys.get("n" as Key), reports]).toEqual([undefined, []])
    }))
})

describe("a client", () => {
  it("stays with a long read that makes progress, until its timeout", () => {
    const stage = atSlowNode()
    const { visit } = stage
    const answer = ({ _tag }: { _tag: string }) => stage.outcomes.push(_tag)
    stage.session.read({ _tag: "Holders", name: "x" }, { mode: "stale" }, answer)
    expect(stage.run(TIMEOUT_MILLIS - 1).outcomes).toEqual(["1"])
    expect([stage.run(1).outcomes, visit.isOpen]).toEqual([["1", "Refused"], true])
  })

  it("refuses writes that it would send too late, and tells the node how many", () => {
    const stage = atSlowNode(3).increment(10)
    for (let round = 0; round < 2; round++) {
      for (const { command, id } of submits(stage.run(2_000)).slice(-3)) {
        stage.visit.tell(id, { _tag: "Applied", answer: stage.apply(command), at: stage.index })
      }
    }
    expect(stage.run(500).outcomes.toSorted()).toEqual([..."1234567", ...Array(4).fill("Refused")])
    const told = stage.visit.asked.map(({ asked }) => asked._tag === "Load" ? asked.refused : 0)
    expect(told.filter(Boolean)).toEqual([4])
  })

  it("recovers from overload, although each write has come to take 2 s", () => {
    const stage = atSlowNode().increment().run()
    let answered = 1
    const round = (millis: number) => {
      const due = submits(stage.run()).slice(answered)
      answered += due.length
      stage.run(millis)
      for (const { command, id } of due) {
        stage.visit.tell(id, { _tag: "Applied", answer: stage.apply(command), at: stage.index })
      }
      stage.increment(20)
      return due.length
    }
    round(1)
    stage.visit.tell(NOTICE, { _tag: "Shed", sequence: 99 })
    expect(Array.from({ length: 30 }, () => round(2_000)).at(-1)).toBe(20)
  })

  it("with a long timeout holds its writes back from a slow node, and names the reason", () => {
    const stage = new Stage(undefined, 1, { longTimeoutMillis: TIMEOUT_MILLIS }).increment().run()
    stage.script = slow
    const outcomes: Array<unknown> = []
    const command = Command.encodeCall(Command.words("DEL", "n"))
    stage.increment(20).run(2_000).session.write(command, (outcome) => outcomes.push(outcome))
    stage.run(TIMEOUT_MILLIS)
    expect(outcomes).toEqual([{ _tag: "Refused", reason: "Overloaded" }])
  })

  it("tells nothing about its load to a node that has not shown that it understands", () => {
    const stage = new Stage().increment(10).run(TIMEOUT_MILLIS)
    expect(stage.visit.asked.map(({ asked }) => asked._tag)).not.toContain("Load")
  })
})
