/**
 * Tests that every implementation of `Storage` must pass. A storage in a `Place` can be opened
 * several times, like the data folder of a node that restarts.
 */
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, type Layer, type Scope } from "effect"
import type { Options } from "../../../src/node/log/WriteAheadLog.ts"
import type { HardState, Persist, Write } from "../../../src/raft/Action.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as Entry from "../../../src/raft/Entry.ts"
import type { Recovered, StorageError } from "../../../src/service/Storage.ts"
import { Storage } from "../../../src/service/Storage.ts"

export type Open = (options: Options) => Layer.Layer<Storage, StorageError>

export type Place = Effect.Effect<Open, never, Scope.Scope>

export const options: Options = {
  clusterId: "00000000000000c1",
  nodeId: "n1",
  members: { n1: "10.0.0.1:7101", n2: "10.0.0.2:7101", n3: "10.0.0.3:7101" }
}

export const entry = (index: number, term: number, bytes: number): Entry.Entry =>
  bytes === 0
    ? Entry.noop(term, index)
    : Entry.command(
      term,
      index,
      Uint8Array.from({ length: bytes }, (_, at) => 1 + (at + index) % 255)
    )

export const persist = (write: Partial<Omit<Persist, "_tag">>): Persist => ({
  _tag: "Persist",
  seq: 1,
  hardState: undefined,
  truncateFrom: undefined,
  append: [],
  ...write
})

/** Returns the storage with `persist` as an Effect. */
export const inEffects = (storage: Storage["Service"]) => ({
  ...storage,
  persist: (writes: ReadonlyArray<Write>) =>
    Effect.callback<void, StorageError>((resume) => storage.persist(writes, resume))
})

export type InEffects = ReturnType<typeof inEffects>

/** What recovery must find after these writes, according to the documentation of `Persist`. */
export const stateAfter = (
  writes: ReadonlyArray<Persist>
): Pick<Recovered, "entries" | "hardState"> => {
  let entries: ReadonlyArray<Entry.Entry> = []
  let hardState: HardState = { term: 0, vote: undefined }
  for (const write of writes) {
    if (write.truncateFrom !== undefined) entries = entries.slice(0, write.truncateFrom - 1)
    entries = [...entries, ...write.append]
    hardState = write.hardState ?? hardState
  }
  return { entries, hardState }
}

const readAll = ({ readEntries }: InEffects) =>
  Effect.gen(function*() {
    const all: Array<Entry.Entry> = []
    for (let count = -1; count < all.length;) {
      count = all.length
      all.push(...yield* readEntries(count + 1))
    }
    return all
  })

const history: ReadonlyArray<Persist> = [
  persist({ hardState: { term: 1, vote: "n1" } }),
  persist({ append: [entry(1, 1, 0), entry(2, 1, 300), entry(3, 1, 1)] }),
  persist({ append: [entry(4, 1, 20)] }),
  persist({ hardState: { term: 2, vote: undefined } }),
  persist({ truncateFrom: 3, append: [entry(3, 2, 7)], hardState: { term: 3, vote: "n2" } }),
  persist({ truncateFrom: 2 }),
  persist({ append: [entry(2, 4, 1000)], hardState: { term: 4, vote: "é" } })
]

export const contract = (name: string, place: Place): void => {
  const using = <A>(
    layer: Layer.Layer<Storage, StorageError>,
    use: (storage: InEffects) => Effect.Effect<A, StorageError>
  ) => Effect.provide(Effect.flatMap(Storage, (storage) => use(inEffects(storage))), layer)

  const reopened = (open: Open, given: Partial<Options> = {}) =>
    using(open({ ...options, ...given }), (storage) => Effect.succeed(storage.recovered))

  const refused = (open: Open, given: Partial<Options>) =>
    Effect.catch(Effect.flip(reopened(open, given)), () => Effect.die("it was not refused"))

  const state = ({ entries, hardState }: Recovered) => ({ entries, hardState })

  const spec = (title: string, run: (open: Open) => Effect.Effect<void, StorageError>) =>
    it.effect(title, () => Effect.flatMap(place, run))

  describe(`${name}, as a storage,`, () => {
    spec(
      "is empty at first",
      (open) =>
        Effect.map(
          reopened(open),
          (recovered) => assert.deepStrictEqual(state(recovered), stateAfter([]))
        )
    )

    for (const readBytes of [1, Infinity]) {
      spec(
        `reads back what no write has replaced, ${readBytes} bytes at a time`,
        (open) =>
          Effect.gen(function*() {
            for (const [at, write] of history.entries()) {
              const [before, , after] = yield* using(
                open({ ...options, readBytes, segmentLimitBytes: 600 }),
                (log) => Effect.all([readAll(log), log.persist([write]), readAll(log)])
              )
              assert.deepStrictEqual(before, stateAfter(history.slice(0, at)).entries)
              assert.deepStrictEqual(after, stateAfter(history.slice(0, at + 1)).entries)
            }
          })
      )
    }

    spec(
      "recovers all writes after each of several restarts",
      (open) =>
        Effect.gen(function*() {
          for (let at = 0; at < history.length; at++) {
            yield* using(open(options), ({ persist }) => persist(history.slice(at, at + 1)))
            const recovered = yield* reopened(open)
            assert.deepStrictEqual(state(recovered), stateAfter(history.slice(0, at + 1)))
          }
        })
    )

    spec(
      "recovers several writes of one call and of several calls",
      (open) =>
        Effect.gen(function*() {
          yield* using(open(options), ({ persist }) =>
            Effect.gen(function*() {
              yield* persist([])
              yield* persist(history.slice(0, 5))
              yield* persist(history.slice(5, 6))
              yield* persist(history.slice(6))
            }))
          assert.deepStrictEqual(state(yield* reopened(open)), stateAfter(history))
        })
    )

    spec("never recovers a truncated entry", (open) =>
      Effect.gen(function*() {
        const long = persist({ append: [1, 2, 3, 4, 5].map((index) => entry(index, 1, 50)) })
        const short = persist({ truncateFrom: 2, append: [entry(2, 2, 10)] })
        yield* using(open(options), ({ persist }) => persist([long]))
        yield* using(open(options), ({ persist }) => persist([short]))
        const recovered = yield* reopened(open)
        assert.deepStrictEqual(recovered.entries.map(({ term }) => term), [1, 2])
      }))

    spec(
      "returns the memory of its entries, and releases it on request",
      (open) =>
        Effect.gen(function*() {
          yield* using(open(options), ({ persist }) => persist(history))
          yield* using(open(options), ({ recovered, releaseLog }) =>
            Effect.sync(() => {
              const memory = recovered.memory.map(({ buffer }) => buffer)
              const { entries } = stateAfter(history)
              assert.isNotEmpty(entries)
              assert.deepStrictEqual(recovered.entries, entries)
              for (const entry of recovered.entries) {
                if (entry.kind === "Command") assert.include(memory, entry.bytes.buffer)
              }
              releaseLog()
              assert.isEmpty(recovered.entries)
              assert.isEmpty(recovered.memory)
            }))
          assert.deepStrictEqual(state(yield* reopened(open)), stateAfter(history))
        })
    )

    spec(
      "throws on entries after a gap, and can still be used",
      (open) =>
        Effect.gen(function*() {
          const gap = persist({ append: [entry(2, 1, 5)] })
          yield* using(open(options), ({ persist }) =>
            Effect.gen(function*() {
              const exit = yield* Effect.exit(persist([gap]))
              assert.isTrue(Exit.isFailure(exit) && Cause.hasDies(exit.cause))
              yield* persist(history.slice(0, 2))
            }))
          assert.deepStrictEqual(state(yield* reopened(open)), stateAfter(history.slice(0, 2)))
        })
    )

    spec("counts its starts and keeps its identity", (open) =>
      Effect.gen(function*() {
        const first = yield* reopened(open)
        const second = yield* reopened(open)
        const third = yield* reopened(open)
        assert.deepStrictEqual([first.start, second.start, third.start], [1, 2, 3])
        assert.deepStrictEqual(third.identity, first.identity)
        assert.deepInclude(first.identity, { clusterId: options.clusterId, nodeId: "n1" })
        assert.match(first.identity.incarnation, /^[0-9a-f]{16}$/)
      }))

    spec(
      "takes corrected addresses and their cluster id only until it has a term",
      (open) =>
        Effect.gen(function*() {
          yield* reopened(open)
          const members = { ...options.members, n3: "10.0.0.9:7101" }
          const corrected = open({ ...options, clusterId: "00000000000000c2", members })
          yield* using(corrected, (storage) => storage.persist(history.slice(0, 1)))
          const { bootstrap, identity } = yield* reopened(open)
          assert.deepStrictEqual(
            [identity.clusterId, bootstrap.addresses],
            ["00000000000000c2", members]
          )
        })
    )

    spec(
      "keeps its initial members if it is opened with others",
      (open) =>
        Effect.gen(function*() {
          yield* reopened(open)
          for (const members of [{ n1: "10.0.0.9:7101" }, {}]) {
            const { bootstrap } = yield* reopened(open, { members })
            assert.deepStrictEqual(
              bootstrap,
              Configurations.bootstrap(["n1", "n2", "n3"], options.members)
            )
          }
        })
    )

    spec("of a joining node has no initial members", (open) =>
      Effect.gen(function*() {
        const { bootstrap } = yield* reopened(open, { members: {} })
        assert.deepStrictEqual(bootstrap, Configurations.none)
      }))

    spec(
      "refuses another node's id, and does not count this as a start",
      (open) =>
        Effect.gen(function*() {
          yield* reopened(open)
          const error = yield* refused(open, { nodeId: "n2" })
          assert.strictEqual(error.reason, "Foreign")
          assert.include(error.message, "it belongs to the node \"n1\", but this node is \"n2\"")
          assert.strictEqual((yield* reopened(open)).start, 2)
        })
    )
  })
}
