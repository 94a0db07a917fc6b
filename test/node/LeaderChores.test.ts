import { assert, describe, it } from "@effect/vitest"
import * as Command from "../../src/contract/Command.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import { LeaderChores } from "../../src/node/LeaderChores.ts"
import { TICK_MILLIS } from "../../src/node/Ticker.ts"
import type { Chore } from "../../src/service/StateMachine.ts"

const GRAIN_MILLIS = 10
const BEFORE_COMMANDS = true
const WITHOUT_COMMANDS = false

/** A chore, and the times at which its command was requested. */
const chore = (grainMillis: number) => {
  const state = {
    dueMillis: Infinity,
    knows: false,
    asked: [] as Array<number>
  }
  const self: Chore = {
    propose: (nowMillis) => {
      state.asked.push(nowMillis)
      return state.knows ? undefined : Uint8Array.of(grainMillis)
    },
    dueMillis: () => state.dueMillis,
    grainMillis
  }
  return { state, self }
}

/** One chore for each interval, and a clock that moves only when it is set. */
const make = (...grains: ReadonlyArray<number>) => {
  const chores = grains.map(chore)
  const clock = { millis: 1_000 }
  const upkeep = new LeaderChores(chores.map(({ self }) => self), {
    isAgreed: true,
    nowMillis: () => clock.millis
  })
  /** The outcome of each command is known at once. */
  const commands = (hasCommands: boolean) =>
    upkeep.next(hasCommands).map(({ command, done }) => {
      done()
      return command[0]
    })
  return { clock, upkeep, commands, states: chores.map(({ state }) => state) }
}

describe("a leader chore", () => {
  it("is proposed before the first client commands, and again after its interval", () => {
    const { clock, commands, states: [state] } = make(GRAIN_MILLIS)
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [GRAIN_MILLIS])
    clock.millis += GRAIN_MILLIS - 1
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [])
    clock.millis += 1
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [GRAIN_MILLIS])
    assert.deepStrictEqual(state!.asked, [1_000, 1_010])
  })

  it("goes on at its interval when the clock is set back", () => {
    const { clock, commands } = make(GRAIN_MILLIS)
    commands(BEFORE_COMMANDS)
    clock.millis = 500
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [GRAIN_MILLIS])
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [])
  })

  it("is proposed before all client commands if its interval is 0, but one at a time", () => {
    const { commands, states: [state], upkeep } = make(0)
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [0])
    const [telling] = upkeep.next(BEFORE_COMMANDS)
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [])
    telling!.done()
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [0])
    assert.deepStrictEqual(state!.asked, [1_000, 1_000, 1_000])
  })

  it("is not proposed if there are no client commands and it is not due", () => {
    const { commands, upkeep } = make(GRAIN_MILLIS)
    assert.deepStrictEqual(commands(WITHOUT_COMMANDS), [])
    assert.strictEqual(upkeep.ticksUntilDue, Infinity)
  })

  it("is proposed at once when it is due, even within its interval", () => {
    const { clock, commands, states: [state], upkeep } = make(GRAIN_MILLIS)
    const [telling] = upkeep.next(BEFORE_COMMANDS)
    telling!.done()
    state!.dueMillis = clock.millis += 1
    assert.strictEqual(upkeep.ticksUntilDue, 1)
    assert.deepStrictEqual(commands(WITHOUT_COMMANDS), [GRAIN_MILLIS])
  })

  it("is not proposed again until the outcome of its last command is known", () => {
    const { clock, commands, states: [state], upkeep } = make(GRAIN_MILLIS)
    state!.dueMillis = 0
    const [telling] = upkeep.next(WITHOUT_COMMANDS)
    clock.millis += 1
    assert.deepStrictEqual(commands(WITHOUT_COMMANDS), [])
    assert.strictEqual(upkeep.ticksUntilDue, Infinity)
    telling!.done()
    assert.deepStrictEqual(commands(WITHOUT_COMMANDS), [GRAIN_MILLIS])
  })

  it("is not proposed if the state machine needs no command, and is asked again next time", () => {
    const { commands, states: [state] } = make(GRAIN_MILLIS)
    state!.knows = true
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [])
    state!.knows = false
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [GRAIN_MILLIS])
  })

  it("is independent of other chores, and keeps its place in their order", () => {
    const { commands, states: [first, second] } = make(GRAIN_MILLIS, 0)
    second!.dueMillis = 0
    assert.deepStrictEqual(commands(WITHOUT_COMMANDS), [0])
    assert.deepStrictEqual([first!.asked.length, second!.asked.length], [0, 1])
    assert.deepStrictEqual(commands(BEFORE_COMMANDS), [GRAIN_MILLIS, 0])
  })

  it("wakes the leader at the tick at which the first chore is due", () => {
    const { clock, states: [first, second], upkeep } = make(GRAIN_MILLIS, 0)
    first!.dueMillis = clock.millis + 3 * TICK_MILLIS - 1
    assert.strictEqual(upkeep.ticksUntilDue, 3)
    second!.dueMillis = 0
    assert.strictEqual(upkeep.ticksUntilDue, 1)
  })

  it("can count from the election, by the ticks of the node, and not by its wall clock", () => {
    const asked: Array<number> = []
    let elections = 0
    const chores = new LeaderChores([{
      propose: (millis) => {
        asked.push(millis)
        return Uint8Array.of(1)
      },
      dueMillis: () => 50,
      grainMillis: Infinity,
      elected: () => elections++
    }], { isAgreed: true, nowMillis: () => 1_000_000 })
    const next = (term: number, now: number) => {
      chores.turn({ applied: 0, role: "Leader", term, now })
      for (const { done } of chores.next(BEFORE_COMMANDS)) done()
    }
    next(1, 100)
    assert.strictEqual(chores.ticksUntilDue, 5)
    next(1, 104)
    next(1, 105)
    next(3, 106)
    next(3, 111)
    assert.deepStrictEqual([asked, elections], [[50, 50], 2])
  })

  describe("without client commands", () => {
    /** Returns a turn of a leader, which gives the times at which the chore was checked. */
    const makeTurn = () => {
      const asked: Array<number> = []
      const dueMillis = (millis: number) => (asked.push(millis), Infinity)
      const timed = { ...chore(Infinity).self, dueMillis, elected: () => {} }
      const chores = new LeaderChores([timed], { isAgreed: true, nowMillis: () => 0 })
      return (now: number, { applied = 0, lagTicks = 0, term = 1 } = {}) => {
        chores.turn({ applied, now, role: "Leader", term }, lagTicks)
        if (chores.mayBeDue) chores.next(WITHOUT_COMMANDS)
        return asked.splice(0)
      }
    }

    it("is checked once for each tick, entry and term", () => {
      const turn = makeTurn()
      const turns = [turn(0), turn(0), turn(0, { term: 2 }), turn(1, { term: 2 })]
      turns.push(turn(1, { term: 2 }), turn(1, { applied: 1, term: 2 }))
      assert.deepStrictEqual(turns, [[0], [], [0], [10], [], [10]])
    })

    it("is checked in each turn with lag, and no later turn counts that lag again", () => {
      const turn = makeTurn()
      assert.deepStrictEqual(
        [turn(0), turn(0, { lagTicks: 3 }), turn(0), turn(1)],
        [[0], [30], [], [40]]
      )
    })

    it("wakes the leader at the next tick if it has become due in a turn without a check", () => {
      const { states: [state], upkeep } = make(GRAIN_MILLIS)
      upkeep.next(WITHOUT_COMMANDS)
      state!.dueMillis = 0
      assert.deepStrictEqual([upkeep.mayBeDue, upkeep.ticksUntilDue], [false, 1])
    })
  })

  describe("that is a clock", () => {
    const makeClock = () => {
      const clock = { millis: 1_000 }
      const { self, state } = chore(1)
      const chores = new LeaderChores([{ ...self, isOutdated: () => true }], {
        isAgreed: true,
        nowMillis: () => clock.millis
      })
      return { clock, chores, state }
    }

    it("precedes client commands even while an earlier command is pending", () => {
      const { chores, clock, state } = makeClock()
      for (const millis of [1_000, 1_000, 1_001, 4_500]) {
        clock.millis = millis
        chores.next(BEFORE_COMMANDS)
      }
      assert.deepStrictEqual(state.asked, [1_000, 1_001, 4_500])
    })

    it("is not repeated without client commands until every pending command is done", () => {
      const { chores, clock, state } = makeClock()
      state.dueMillis = 0
      const [first] = chores.next(BEFORE_COMMANDS)
      clock.millis++
      const [second] = chores.next(BEFORE_COMMANDS)
      first!.done()
      assert.lengthOf(chores.next(WITHOUT_COMMANDS), 0)
      second!.done()
      assert.lengthOf(chores.next(WITHOUT_COMMANDS), 1)
    })

    it("is repeated in the same millisecond after a refusal, and in a new term", () => {
      const { chores } = makeClock()
      chores.turn({ applied: 0, role: "Leader", term: 1, now: 0 })
      chores.next(BEFORE_COMMANDS)[0]!.done(true)
      assert.lengthOf(chores.next(BEFORE_COMMANDS), 1)
      chores.turn({ applied: 0, role: "Leader", term: 2, now: 0 })
      assert.lengthOf(chores.next(BEFORE_COMMANDS), 1)
    })
  })

  it("tells client commands of a new memory limit even while an eviction is pending", () => {
    const store = new Store()
    Machine.apply(store, Command.encodeCall(Command.words("SET", "key", "value")), 1)
    const chores = new LeaderChores(Machine.chores(store), { isAgreed: true, nowMillis: () => 0 })
    const limits = () =>
      chores.next(BEFORE_COMMANDS).map(({ command }) => Command.decode(command))
        .flatMap((command) => command?._tag === "Memory" ? [command.limitBytes] : [])
    store.memory = { ...store.memory, limitBytes: 10, policy: "allkeys-lru" }
    assert.deepStrictEqual([limits(), limits()], [[0], []])
    store.memory = { ...store.memory, policy: "noeviction" }
    assert.deepStrictEqual([limits(), limits()], [[10], []])
  })

  it("does not exist for a state machine without chores", () => {
    const { commands, upkeep } = make()
    assert.deepStrictEqual([commands(BEFORE_COMMANDS), upkeep.ticksUntilDue], [[], Infinity])
  })
})
