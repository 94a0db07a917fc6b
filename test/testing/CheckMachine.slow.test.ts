import { assert, describe, it } from "@effect/vitest"
import { HashMap, Option, Schema } from "effect"
import * as StateMachine from "../../src/effect/StateMachine.ts"
import { CheckFailure } from "../../src/sim/Check.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"

const Owner = Schema.Literals(["ann", "bob"])
const Transfer = Schema.Struct({
  from: Owner,
  to: Owner,
  amount: Schema.Int.pipe(Schema.check(Schema.isBetween({ minimum: 1, maximum: 9 })))
})
type Accounts = HashMap.HashMap<string, number>

const balanceOf = (accounts: Accounts, owner: string) =>
  Option.getOrElse(HashMap.get(accounts, owner), () => 0)

const definition: StateMachine.Definition<
  "bank",
  Accounts,
  typeof Transfer.Type,
  string,
  readonly [string, number]
> = {
  name: "bank",
  command: Transfer,
  initial: HashMap.make(["ann", 50], ["bob", 50]),
  apply: (accounts, { amount, from, to }) => {
    const paid = HashMap.set(accounts, from, balanceOf(accounts, from) - amount)
    return [HashMap.set(paid, to, balanceOf(paid, to) + amount), "done"]
  },
  part: Schema.Tuple([Schema.String, Schema.Int]),
  snapshot: HashMap.entries,
  restore: HashMap.fromIterable
}

const invariants = {
  "the sum stays": (accounts: Accounts) =>
    HashMap.reduce(accounts, 0, (sum, each) => sum + each) === 100
}

const failureOf = (changes: Partial<typeof definition>, shrinkRuns = 0): CheckFailure => {
  try {
    ClusterTest.checkMachine(StateMachine.make({ ...definition, ...changes }), {
      seeds: 5,
      invariants,
      shrinkRuns
    })
  } catch (error) {
    assert.instanceOf(error, CheckFailure)
    return error as CheckFailure
  }
  return assert.fail("nothing failed")
}

describe("a check of a state machine", () => {
  it("passes if the machine keeps its rules, also while its version changes", () => {
    const machine = StateMachine.make({ ...definition, version: 2 })
    const { ackedWrites, seeds } = ClusterTest.checkMachine(machine, { seeds: 2, invariants })
    assert.strictEqual(seeds, 2)
    assert.isAbove(ackedWrites, 0)
  })

  it("finds a broken invariant, with the smallest run that breaks it", () => {
    const { message, oracle } = failureOf({
      apply: (accounts, { amount, from, to }) => {
        // A transfer from an account to itself creates money.
        const [less, more] = [balanceOf(accounts, from) - amount, balanceOf(accounts, to) + amount]
        return [HashMap.set(HashMap.set(accounts, from, less), to, more), "done"]
      }
    }, 20)
    assert.strictEqual(oracle, "the sum stays")
    assert.include(message, "Invariant violated: the sum stays")
  })

  it.each<[string, Partial<typeof definition>]>([
    ["apply uses the clock of its node", { apply: (state) => [state, String(Date.now())] }],
    ["apply uses Math.random", { apply: (state) => [state, String(Math.random())] }],
    ["No snapshot of the state machine", {
      part: Schema.Tuple([Schema.String, Schema.Finite]),
      snapshot: (state) => [...state, ["limit", Infinity]]
    }],
    ["restore does not return the state", {
      restore: (parts) => HashMap.map(HashMap.fromIterable(parts), (balance) => balance + 1)
    }]
  ])("finds that %s", (problem, changes) => {
    const { message, oracle } = failureOf(changes)
    assert.strictEqual(oracle, "pure")
    assert.include(message, problem)
  })

  it("finds that apply changes the state that it is given", () => {
    const machine = StateMachine.make({
      name: "list",
      command: Schema.Int,
      initial: new Array<number>(),
      apply: (all, next) => [all, all.push(next)],
      part: Schema.Int,
      snapshot: (all) => all,
      restore: (parts) => [...parts]
    })
    assert.throws(
      () => ClusterTest.checkMachine(machine, { seeds: 1, invariants: {}, shrinkRuns: 0 }),
      "apply changes the state that it is given"
    )
  })
})
