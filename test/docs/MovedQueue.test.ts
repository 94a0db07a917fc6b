/** The recipe of docs/upgrades.md for queues, on the keys that 0.12.0 has written with Effect 3. */
import { Effect, Layer, Schema, type Scope } from "effect"
import { PersistedQueue } from "effect/persistence"
import { expect, test } from "vitest"
import { Keys, layerRedis, Lease, RaftCache } from "../../src/index.ts"
import { recipeOf } from "./Upgrades.ts"

type Recipe = Record<
  "moveQueue" | "wasFinished",
  (...given: Array<unknown>) => Effect.Effect<number, Error, RaftCache.RaftCache>
>

const { moveQueue, wasFinished } = await recipeOf<Recipe>("Queues")

const schema = Schema.Struct({ to: Schema.String })

const old = { prefix: "queues:", name: "mail:out", schema }

const layer = PersistedQueue.layer.pipe(
  Layer.provide(PersistedQueue.layerStoreRedis({ pollInterval: 10 })),
  Layer.provide(layerRedis),
  Layer.provideMerge(RaftCache.layerMemory)
)

const run = (
  body: () => Generator<
    Effect.Effect<unknown, unknown, Layer.Success<typeof layer> | Scope.Scope>,
    void,
    never
  >
) => Effect.runPromise(Effect.provide(Effect.scoped(Effect.gen(body)), layer))

const store = (id: string, element: unknown, attempts = 0) =>
  RaftCache.command([
    "SET",
    `queues:item:mail%3Aout:${id}`,
    JSON.stringify({ element, attempts, isCustomId: true })
  ])

/** Takes all elements, and returns them with their ids. */
const drain = Effect.fnUntraced(
  function*(queue: PersistedQueue.PersistedQueue<typeof schema.Type>) {
    yield* queue.offer({ to: "" }, { id: "last" })
    const taken = []
    for (;;) {
      const [id, element] = yield* queue.take((element, { id }) => Effect.succeed([id, element]))
      if (id === "last") return taken
      taken.push([id, element])
    }
  }
)

test("moves waiting, failed and held elements in their order, and no others", () =>
  run(function*() {
    const ids = Array.from({ length: 20 }, (_, at) => `id:${(at * 7) % 20}`)
    for (const [at, id] of ids.entries()) yield* store(id, { to: id }, at % 3)
    // The lease of a worker that has died lasts for some more seconds.
    yield* Lease.acquire(`queues:mail%3Aout:${ids[0]}`)
    yield* RaftCache.command(["SET", "queues:item:mail:1", `{"element":{"to":"other"}}`])
    const queue = yield* PersistedQueue.make(old)
    expect(yield* moveQueue(old, queue)).toBe(20)
    expect(yield* drain(queue)).toEqual(ids.map((id) => [id, { to: id }]))
    expect(yield* Keys.size("queues:")).toBe(1)
  }))

test("moves an element once, also after a crash and in two processes", () =>
  run(function*() {
    yield* Effect.all([store("a", { to: "ann" }), store("b", { to: "bob" })])
    const queue = yield* PersistedQueue.make(old)
    const crashing = {
      offer: (...given: Parameters<typeof queue.offer>) =>
        Effect.andThen(queue.offer(...given), Effect.fail(""))
    }
    yield* Effect.flip(moveQueue(old, crashing))
    expect(yield* queue.take(Effect.succeed)).toEqual({ to: "ann" })
    const [one, other] = yield* Effect.replicateEffect(moveQueue(old, queue), 2, { concurrency: 2 })
    expect(one! + other!).toBe(2)
    expect(yield* drain(queue)).toEqual([["b", { to: "bob" }]])
  }))

test("keeps and names an element that the schema refuses, and moves the others", () =>
  run(function*() {
    yield* Effect.all([store("a", { to: 1 }), store("b", { to: "bob" })])
    const queue = yield* PersistedQueue.make(old)
    expect((yield* Effect.flip(moveQueue(old, queue))).message).toMatch(/ queues:item:\S+:a\. /)
    expect(yield* drain(queue)).toEqual([["b", { to: "bob" }]])
    expect(yield* Keys.size("queues:")).toBe(1)
  }))

test("moves an element that is undefined", () =>
  run(function*() {
    yield* store("a", undefined)
    const ticks = { ...old, schema: Schema.Void }
    expect(yield* moveQueue(ticks, yield* PersistedQueue.make(ticks))).toBe(1)
  }))

test("knows the ids that the old queue has finished", () =>
  run(function*() {
    yield* RaftCache.command(["SET", "queues:finished:mail%3Aout:sent", "", "PX", 86_399_661])
    expect([yield* wasFinished(old, "sent"), yield* wasFinished(old, "new")]).toEqual([true, false])
  }))
