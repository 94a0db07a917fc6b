import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect } from "effect"
import * as Tasks from "../../src/service/Tasks.ts"
import { askSchedulersLate } from "./OtherEffect.ts"

const make = () => {
  const queue: Array<readonly [Tasks.Task, priority: number]> = []
  const scheduler = Tasks.scheduler((task, priority) => queue.push([task, priority]))
  const log: Array<string> = []
  return {
    queue,
    log,
    say: (text: string) => Effect.sync(() => void log.push(text)),
    fork: (effect: Effect.Effect<void>) => Effect.runFork(effect, { scheduler }),
    step: () => queue.shift()![0]()
  }
}

// The tests below fail if a release of Effect counts the operations of a fiber in another way.
describe("a fiber on a scheduler of tasks", () => {
  it("starts at once, and continues in one task when it is woken", () => {
    const { fork, log, queue, say, step } = make()
    const done = Deferred.makeUnsafe<void>()
    fork(say("began").pipe(Effect.andThen(Deferred.await(done)), Effect.andThen(say("woken"))))
    Deferred.doneUnsafe(done, Effect.void)
    assert.deepStrictEqual(log, ["began"])
    step()
    assert.deepStrictEqual([log, queue], [["began", "woken"], []])
  })

  it("runs no finalizer inside the code that interrupts it", () => {
    const { fork, log, say, step } = make()
    fork(Effect.ensuring(Effect.never, say("ended"))).interruptUnsafe()
    assert.isEmpty(log)
    step()
    assert.deepStrictEqual(log, ["ended"])
  })

  it("does not run inside another fiber that wakes it", () => {
    const { fork, log, say, step } = make()
    const done = Deferred.makeUnsafe<void>()
    fork(Effect.andThen(Deferred.await(done), say("woken")))
    fork(Effect.yieldNow.pipe(
      Effect.andThen(Deferred.succeed(done, undefined)),
      Effect.andThen(say("waker"))
    ))
    step()
    step()
    assert.deepStrictEqual(log, ["waker", "woken"])
  })

  it("continues in the task of its own yield, which keeps its priority", () => {
    const { fork, log, queue, say, step } = make()
    fork(Effect.andThen(Effect.yieldNowWith(1), say("continued")))
    assert.strictEqual(queue[0]![1], 1)
    step()
    assert.deepStrictEqual([log, queue], [["continued"], []])
  })
})

describe("a turn of a node", () => {
  const waiting = ({ fork, say }: ReturnType<typeof make>) => {
    const done = Deferred.makeUnsafe<void>()
    fork(Effect.andThen(Deferred.await(done), say("woken")))
    return () => Deferred.doneUnsafe(done, Effect.void)
  }

  it("may start fibers and wake them", () => {
    const tasks = make()
    const wake = waiting(tasks)
    Tasks.asTurn(() => {
      tasks.fork(Effect.andThen(tasks.say("began"), tasks.say("went on")))
      wake()
    })
    assert.deepStrictEqual(tasks.log, ["began", "went on"])
  })

  it("fails if a fiber continues in it", () => {
    const wake = waiting(make())
    askSchedulersLate()
    assert.throws(() => Tasks.asTurn(wake), "a fiber continued inside a turn")
  })

  it("cannot begin inside another", () => {
    assert.throws(() => Tasks.asTurn(() => Tasks.asTurn(() => {})), "inside another turn")
    assert.strictEqual(Tasks.asTurn(() => 1), 1)
  })
})
