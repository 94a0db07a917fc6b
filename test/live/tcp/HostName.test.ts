/** Slow and failing look-ups of host names. The test takes the place of the resolver. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Option, Queue } from "effect"
import { TestClock } from "effect/testing"
import Dns from "node:dns"
import { vi } from "vitest"
import * as HostName from "../../../src/live/tcp/HostName.ts"
import * as TcpLink from "../../../src/live/tcp/TcpLink.ts"
import * as TcpListener from "../../../src/live/tcp/TcpListener.ts"
import * as TcpNetwork from "../../../src/live/tcp/TcpNetwork.ts"
import * as TcpProbe from "../../../src/live/tcp/TcpProbe.ts"
import { join } from "../../service/NetworkContract.ts"
import * as RawPeer from "./RawPeer.ts"

interface Question {
  readonly name: string
  readonly answer: (address: string) => void
  readonly fail: (code: string) => void
}

/** Replaces the resolver. Returns its open questions about names; an IP address is its own answer. */
const resolver = Effect.gen(function*() {
  const questions = yield* Queue.unbounded<Question>()
  const lookup = (name: string, ...rest: ReadonlyArray<unknown>) => {
    const { all } = rest[0] as Dns.LookupOptions
    const done = rest.at(-1) as (...result: ReadonlyArray<unknown>) => void
    const answer = (address: string) =>
      all === true ? done(null, [{ address, family: 4 }]) : done(null, address, 4)
    const fail = (code: string) => done(Object.assign(new Error(`getaddrinfo ${code}`), { code }))
    if (HostName.isName(name)) Queue.offerUnsafe(questions, { name, answer, fail })
    else queueMicrotask(() => answer(name))
  }
  yield* Effect.acquireRelease(
    Effect.sync(() => vi.spyOn(Dns, "lookup").mockImplementation(lookup as never)),
    (spy) => Effect.sync(() => spy.mockRestore())
  )
  return questions
})

const network = (host = RawPeer.host) =>
  TcpNetwork.layer({
    ...RawPeer.options("n1"),
    listen: { host, port: 0 },
    limits: RawPeer.longLimits
  })

/** Advances the clock in steps until `effect` is done. */
const whileTimePasses = <A, E>(effect: Effect.Effect<A, E>) =>
  Effect.raceFirst(effect, Effect.forever(TestClock.adjust(1000)))

describe("the repeated look-up of a name", () => {
  const found = (address: string) => [{ address, family: 4 }]

  const afterOneAnswer = Effect.gen(function*() {
    const questions = yield* resolver
    const lookUp = HostName.repeated("n2.test")
    const first = yield* Effect.forkChild(lookUp)
    ;(yield* Queue.take(questions)).answer("127.0.0.1")
    assert.deepStrictEqual(yield* Fiber.join(first), found("127.0.0.1"))
    return { next: yield* Effect.forkChild(lookUp), question: yield* Queue.take(questions), lookUp }
  })

  it.effect("gives the new address of a name", () =>
    Effect.gen(function*() {
      const { next, question } = yield* afterOneAnswer
      question.answer("127.0.0.2")
      assert.deepStrictEqual(yield* Fiber.join(next), found("127.0.0.2"))
    }))

  it.effect("gives the previous address if the resolver fails", () =>
    Effect.gen(function*() {
      const { next, question } = yield* afterOneAnswer
      question.fail("EAI_AGAIN")
      assert.deepStrictEqual(yield* Fiber.join(next), found("127.0.0.1"))
    }))

  it.effect("gives the previous address if the resolver is slow, and its late answer next", () =>
    Effect.gen(function*() {
      const { lookUp, next, question } = yield* afterOneAnswer
      yield* TestClock.adjust(HostName.REFRESH_WAIT_MILLIS)
      assert.deepStrictEqual(yield* Fiber.join(next), found("127.0.0.1"))
      question.answer("127.0.0.2")
      assert.deepStrictEqual(yield* whileTimePasses(lookUp), found("127.0.0.2"))
    }))

  it.effect("fails with the reason if there is no previous address", () =>
    Effect.gen(function*() {
      const questions = yield* resolver
      const first = yield* Effect.forkChild(Effect.flip(HostName.repeated("n2.test")))
      ;(yield* Queue.take(questions)).fail("ENOTFOUND")
      assert.strictEqual(yield* Fiber.join(first), "cannot look up n2.test: ENOTFOUND")
    }))
})

describe("a node whose resolver is slow", () => {
  it.effect("asks once however long it waits, and connects when the answer arrives", () =>
    Effect.gen(function*() {
      const questions = yield* resolver
      const n2 = yield* RawPeer.listen
      const n1 = yield* join(network(), { n2: `n2.test:${n2.port}` })
      n1.send("n2", Uint8Array.of(1))
      const question = yield* Queue.take(questions)
      yield* TestClock.adjust("1 minute")
      assert.deepStrictEqual(yield* Queue.poll(questions), Option.none())
      question.answer(RawPeer.host)
      const connection = yield* whileTimePasses(RawPeer.accept(n2, "n2", "n1"))
      assert.deepStrictEqual(yield* Queue.take(connection.payloads), Uint8Array.of(1))
    }))

  it.effect("looks for a twin for one dial timeout, even if the resolver is silent", () =>
    Effect.gen(function*() {
      const questions = yield* resolver
      const finding = yield* Effect.forkChild(
        TcpProbe.findsTwin(RawPeer.options("n1"), "old.test:1")
      )
      yield* Queue.take(questions)
      yield* TestClock.adjust(TcpLink.DIAL_LIMIT_MILLIS)
      assert.isFalse(yield* Fiber.join(finding))
    }))

  it.effect("probes a member with a single look-up", () =>
    Effect.gen(function*() {
      const questions = yield* resolver
      const n2 = yield* RawPeer.listen
      const probe = yield* Effect.forkChild(
        TcpProbe.probe(RawPeer.identity("n1"), "n2", `n2.test:${n2.port}`)
      )
      const question = yield* Queue.take(questions)
      question.answer(RawPeer.host)
      yield* RawPeer.accept(n2, "n2", "n1")
      assert.isUndefined(yield* Fiber.join(probe))
      assert.deepStrictEqual(yield* Queue.poll(questions), Option.none())
    }))
})

describe("a node whose own name is unknown", () => {
  it.effect("listens as soon as the name appears", () =>
    Effect.gen(function*() {
      const questions = yield* resolver
      const starting = yield* Effect.forkChild(join(network("n1.test"), {}))
      for (const code of ["ENOTFOUND", "EAI_AGAIN"]) {
        ;(yield* whileTimePasses(Queue.take(questions))).fail(code)
      }
      ;(yield* whileTimePasses(Queue.take(questions))).answer(RawPeer.host)
      yield* Fiber.join(starting)
    }))

  it.effect("gives up after a limited time, and says what to do", () =>
    Effect.gen(function*() {
      const questions = yield* resolver
      yield* Effect.forkChild(Effect.forever(
        Effect.map(Queue.take(questions), ({ fail }) => fail("ENOTFOUND"))
      ))
      const starting = yield* Effect.forkChild(Effect.flip(join(network("n1.test"), {})))
      const error = yield* whileTimePasses(Fiber.join(starting))
      assert.isAtLeast(yield* Clock.currentTimeMillis, TcpListener.OWN_NAME_WAIT_MILLIS)
      assert.match(error.message, /on n1\.test:0: getaddrinfo ENOTFOUND\. Use an address/)
    }))
})
