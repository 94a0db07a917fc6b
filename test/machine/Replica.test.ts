import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { rulesOf } from "../../src/effect/Rules.ts"
import * as StateMachine from "../../src/effect/StateMachine.ts"
import * as LogCommand from "../../src/machine/LogCommand.ts"
import { Replica, Unsupported } from "../../src/machine/Replica.ts"

/** Version 2 can also clear the list. */
const make = (version: number) => {
  const { definition } = StateMachine.make({
    name: "list",
    command: version === 1 ? Schema.Literal("add") : Schema.Literals(["add", "clear"]),
    initial: 0,
    apply: (count, command, at) => [command === "clear" ? 0 : count + 1, at.version],
    part: Schema.Int,
    snapshot: (count) => [count],
    restore: ([count = 0]) => count,
    version,
    since: (command) => command === "clear" ? 2 : 1
  })
  return new Replica(rulesOf(definition))
}

const members = ["n1", "n2"]

const announcement = (member: string, version: number, machine = "list"): Uint8Array =>
  LogCommand.encode({ _tag: "Announcement", machine, member, version, members })

const add = Result.getOrThrow(make(1).encode("add"))

describe("a new version of a state machine", () => {
  it("is in force as soon as all members know it", () => {
    const replica = make(2)
    replica.apply(announcement("n1", 2), 1)
    assert.deepStrictEqual(replica.apply(add, 2), { _tag: "Answered", answer: 1 })
    assert.match(String(replica.unknownTo("clear", members)), /needs version 2 .*, update n2$/)
    replica.apply(announcement("n2", 2), 3)
    assert.deepStrictEqual(replica.apply(add, 4), { _tag: "Answered", answer: 2 })
    assert.isUndefined(replica.unknownTo("clear", members))
  })

  it("stays in force, and stops a process that does not know it", () => {
    const [newer, older] = [make(2), make(1)]
    for (const member of members) newer.apply(announcement(member, 2), 1)
    newer.apply(announcement("n1", 1), 2)
    assert.deepStrictEqual(newer.apply(add, 3), { _tag: "Answered", answer: 2 })
    const restoring = older.restore()
    for (const part of newer.snapshot()) restoring.add(part)
    assert.throws(() => restoring.done(), Unsupported, "the cluster uses version 2")
    older.apply(announcement("n1", 2), 1)
    assert.throws(() => older.apply(announcement("n2", 2), 2), Unsupported)
  })
})

describe("a replica", () => {
  it("restores the state and the clock from a snapshot, which shows no later change", () => {
    const [replica, restored] = [make(1), make(1)]
    replica.apply(LogCommand.encode({ _tag: "Time", millis: 5 }), 1)
    replica.apply(add, 2)
    const snapshot = replica.snapshot()
    replica.apply(add, 3)
    const restoring = restored.restore()
    for (const part of snapshot) restoring.add(part)
    restoring.done()
    assert.strictEqual(restored.state, 1)
    assert.isUndefined(restored.chores[0]!.propose(5))
    assert.isDefined(restored.chores[0]!.propose(6))
  })

  it("refuses the log of another state machine, and of the cache", () => {
    assert.throws(() => make(1).apply(announcement("n1", 1, "bank"), 1), "state machine bank")
    assert.throws(() => make(1).apply(new Uint8Array([1, 2]), 1), "another program")
  })
})

describe("a command that JSON cannot carry", () => {
  it("is refused before it enters the log", () => {
    const { definition } = StateMachine.make({
      name: "sum",
      command: Schema.Struct({ add: Schema.Number, note: Schema.optionalKey(Schema.Unknown) }),
      initial: 0,
      apply: (sum: number, { add }) => [sum + add, sum + add],
      part: Schema.Number,
      snapshot: (sum) => [sum],
      restore: ([sum = 0]) => sum
    })
    const replica = new Replica(rulesOf(definition))
    assert.isTrue(Result.isFailure(replica.encode({ add: 1, note: NaN })))
    const command = Result.getOrThrow(replica.encode({ add: 1 }))
    assert.deepStrictEqual(replica.apply(command, 1), { _tag: "Answered", answer: 1 })
  })
})
