/**
 * A client with a cache must never keep an outdated value forever. The test draws the requests of
 * several clients, and the times at which the node executes them, at random.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fc from "fast-check"
import { CachingClient } from "../CachingClient.ts"
import { serve } from "../FakeServer.ts"

/** The options of CLIENT TRACKING ON. */
const MODES: ReadonlyArray<ReadonlyArray<string>> = [
  [],
  ["NOLOOP"],
  ["OPTOUT"],
  ["BCAST"],
  ["BCAST", "NOLOOP"],
  ["BCAST", "PREFIX", "a", "PREFIX", "b"]
]

const RUNS = 150

type Words = ReadonlyArray<string>

/** The requests that one client sends together, or how many waiting requests the node executes. */
type Step =
  | { readonly client: number; readonly requests: ReadonlyArray<Words> }
  | { readonly answers: number }

const key = fc.constantFrom("a", "b")

const read = fc.tuple(fc.constantFrom("GET", "GET", "TTL"), key)

const write = fc.oneof(
  { arbitrary: fc.tuple(fc.constant("SET"), key, fc.nat(9).map(String)), weight: 4 },
  { arbitrary: fc.tuple(fc.constant("DEL"), key), weight: 2 },
  fc.constant(["FLUSHALL"])
)

const request: fc.Arbitrary<Words> = fc.oneof(read, write)

const requests = fc.oneof(
  fc.array(request, { minLength: 1, maxLength: 3 }),
  fc.array(request, { minLength: 1, maxLength: 3 })
    .map((queued) => [["MULTI"], ...queued, ["EXEC"]])
)

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ client: fc.nat(2), requests }),
  fc.record({ answers: fc.integer({ min: 1, max: 4 }) })
)

const life = fc.record({
  modes: fc.array(fc.constantFrom(...MODES), { minLength: 3, maxLength: 3 }),
  steps: fc.array(step, { maxLength: 25 })
})

describe("a client with a cache", () => {
  it.live("keeps no outdated value once it has received every message", () =>
    Effect.gen(function*() {
      const { node, where } = yield* serve()
      const live = async (modes: ReadonlyArray<Words>, steps: ReadonlyArray<Step>) => {
        const clients = await Promise.all(
          modes.map((options) => CachingClient.connect(where, options))
        )
        const bystander = await CachingClient.connect(where, [])
        const all = [...clients, bystander]
        await Promise.all(all.map((client) => client.answered()))
        node.held = true
        let answered = node.calls.length
        for (const next of steps) {
          if ("requests" in next) clients[next.client]!.ask(...next.requests)
          else for (let count = 0; count < next.answers; count++) node.calls[answered++]?.answer()
          answered = Math.min(answered, node.calls.length)
          // By the time that another client has a reply, the requests have mostly arrived.
          bystander.ask(["PING"])
          await bystander.answered()
        }
        node.held = false
        while (answered < node.calls.length) node.calls[answered++]!.answer()
        await Promise.all(all.map((client) => client.answered()))
        for (const client of all) client.ask(["PING"])
        await Promise.all(all.map((client) => client.answered()))
        const asker = await CachingClient.connect(where, ["BCAST"])
        const asked = clients.flatMap(({ kept }) => [...kept.keys()])
        asker.ask(...asked.map((words) => words.split(" ")))
        await asker.answered()
        for (const { kept } of clients) {
          for (const [words, reply] of kept) {
            assert.strictEqual(reply, asker.kept.get(words), `${words} is kept`)
          }
        }
        for (const { raw } of [...all, asker]) raw.socket.destroy()
      }
      const property = fc.property(life, ({ modes, steps }) => live(modes, steps))
      yield* Effect.promise(async () => await fc.assert(property, { numRuns: RUNS, seed: 1 }))
    }))
})
