/** The bounds and periods by which loading caches spread their work, and stop waiting. */
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import type { Answer, WriteOutcome } from "../../../src/access/Access.ts"
import { makeStore } from "../../../src/access/replica/LocalStore.ts"
import * as Queries from "../../../src/access/replica/Queries.ts"
import { Batches } from "../../../src/cache/cached/loader/Batches.ts"
import { DOWN, Outages } from "../../../src/cache/cached/loader/Outages.ts"
import { RecentKeys } from "../../../src/cache/cached/loader/RecentKeys.ts"
import { Alarms } from "../../../src/cache/scheduler/Alarms.ts"
import { TURN_TASKS, Turns } from "../../../src/cache/scheduler/Turns.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Key from "../../../src/contract/Key.ts"
import { BATCH_LIMIT, BATCHED_TAGS_LIMIT } from "../../../src/contract/LeaseCommand.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"

type Tasks = Array<() => void>

const namesOf = (count: number, length = 0) =>
  Array.from({ length: count }, (_, at) => `${at}`.padEnd(length) as Key.Key)

it.each([[0, TURN_TASKS], [1, 3]])("a turn runs tasks of %i ms at most %i times", (each, most) => {
  const due: Tasks = []
  let runs = 0
  const turns = new Turns({
    afterIo: (turn) => due.push(turn),
    nowMillis: () => runs * each,
    sleep: () => {}
  })
  for (let count = 0; count <= most; count++) turns.later(() => runs++)
  due.shift()!()
  expect([runs, due.length]).toEqual([most, 1])
})

it("alarms ring once at their times, unless they are cancelled", () => {
  const rung: Array<number> = []
  const timer = { now: 0, at: 0, ring: () => {} }
  const alarms = new Alarms({
    nowMillis: () => timer.now,
    sleep: (millis, ring) => {
      Object.assign(timer, { at: timer.now + millis, ring })
      return () => {}
    }
  })
  const [cancel] = [3, 2, 5].map((millis) => alarms.after(millis, () => rung.push(timer.now)))
  cancel!()
  while (++timer.now < 9) if (timer.now === timer.at) timer.ring()
  expect(rung).toEqual([2, 5])
})

describe("the fills of a loading cache", () => {
  const make = () => {
    const [due, alarms]: [Tasks, Tasks] = [[], []]
    const sent: Array<[Uint8Array, (outcome: WriteOutcome) => void]> = []
    const batches = new Batches({
      turns: { later: (task: () => void) => due.push(task) },
      alarms: { after: (_: number, task: () => void) => alarms.push(task) },
      outages: { watch: () => () => {}, slowWrites: { sent: () => () => {} } },
      write: (...write: typeof sent[0]) => sent.push(write)
    } as never)
    const fill = (count: number, bytes = 1, tags = 1): void => {
      const fields = { token: 1, ttlMillis: 1, tags: namesOf(tags), value: new Uint8Array(bytes) }
      for (const key of namesOf(count)) {
        batches.addEnding(() => ({ command: { _tag: "Fill", key, ...fields }, answer: () => {} }))
      }
    }
    /** Answers what is under way. Returns the sizes of the batches, and 0 for a fill by itself. */
    const round = (outcome: WriteOutcome = DOWN): Array<number> => {
      while (due.length > 0) due.shift()!()
      return sent.splice(0).map(([bytes, answer]) => {
        answer(outcome)
        const command = Command.decode(bytes)!
        return command._tag === "Batch" ? command.commands.length : 0
      })
    }
    return { alarms, fill, round }
  }

  it.each([
    [2 * BATCH_LIMIT + 1, 1, 1, [[BATCH_LIMIT, BATCH_LIMIT], [1]]],
    [9, 300_000, 1, [[2, 2, 2, 2], [1]]],
    [2, 600_000, 1, [[1, 1], []]],
    [1, 1, BATCHED_TAGS_LIMIT + 1, [[0], []]]
  ])("leave in bounded batches and windows: %i of %i bytes", (count, bytes, tags, rounds) => {
    const { fill, round } = make()
    fill(count, bytes, tags)
    expect([round(), round()]).toEqual(rounds)
  })

  it("are not repeated if a batch of one is rejected", () => {
    const { fill, round } = make()
    fill(1)
    expect([round({ _tag: "Rejected", message: "ERR" }), round()]).toEqual([[1], []])
  })

  it("leave one by one for a while after a batch was rejected", () => {
    const { alarms, fill, round } = make()
    fill(2)
    round({ _tag: "Rejected", message: "ERR" })
    fill(1)
    expect(round()).toEqual([1, 1, 1])
    alarms[0]!()
    fill(2)
    expect(round()).toEqual([2])
  })
})

it.effect.each([
  { hasLeader: false, awaitsStart: false, isQueued: false, millis: 100 },
  { hasLeader: false, awaitsStart: true, isQueued: false, millis: 1_000 },
  { hasLeader: true, awaitsStart: false, isQueued: false, millis: 1_000 },
  { hasLeader: true, awaitsStart: false, isQueued: true, millis: 1_000 }
])(
  "an outage ends a wait, and lasts until a leader answers: %o",
  (given) =>
    Effect.gen(function*() {
      let { hasLeader } = given
      let ended = 0
      const probes: Array<Answer<never>> = []
      const outages = yield* Outages.make({
        ...given,
        hasLeader: () => hasLeader,
        access: { read: (_, __, answer) => void probes.push(answer) },
        clock: yield* Clock.Clock
      })
      outages.watch(() => ended++, given.isQueued)
      yield* TestClock.adjust(given.millis - 1)
      expect([ended, outages.isDown]).toEqual([0, false])
      yield* TestClock.adjust(1)
      expect([ended, outages.isDown]).toEqual([1, true])
      hasLeader = true
      probes.pop()?.({ _tag: "Answered", result: undefined as never })
      yield* TestClock.adjust(2_000)
      expect([ended, outages.isDown]).toEqual([1, false])
    })
)

it.each([[5_000, 1, 4_096], [6, 60_000, 4], [1, Key.LIMIT_BYTES, 0]])(
  "a read of %i values with a tag of %i bytes each names %i tags",
  (count, length, most) => {
    const store = makeStore()
    const words = namesOf(count, length).flatMap((
      tag,
      at
    ) => [`${at}`, `[1,"json",0,["${tag}"]]\n1`])
    Machine.apply(store, Command.encodeCall(Command.words("MSET", ...words)), 1, NEWEST)
    expect(Queries.tagsOf(store, namesOf(count)).length).toBe(most)
  }
)

it("a table of recent keys forgets the oldest when it is full, and each after its time", () => {
  let nowMillis = 0
  const [recent, keys] = [new RecentKeys(() => nowMillis, 100, 2), namesOf(3)]
  for (const at of [0, 1, 0, 2]) recent.add(keys[at]!)
  expect(keys.map((key) => recent.has(key))).toEqual([true, false, true])
  nowMillis = 100
  expect(keys.some((key) => recent.has(key))).toBe(false)
})
