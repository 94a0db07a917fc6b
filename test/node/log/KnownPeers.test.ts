/**
 * The peers that a node knows, on a disk in memory. A node accepts one incarnation of each peer,
 * even after restarts and crashes, until the removal of the peer is committed.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Latch, References, Result } from "effect"
import { TestClock } from "effect/testing"
import * as KnownPeers from "../../../src/node/log/KnownPeers.ts"
import { Disk } from "../../../src/service/Disk.ts"
import type { KnownPeers as Service } from "../../../src/service/Storage.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import * as Lineage from "../../../src/wire/Lineage.ts"

/** The lineage of a folder that these processes have opened, one letter for each. */
const after = (processes: string): Lineage.Lineage => ({
  start: processes.length,
  processes: [...processes].reduce(Lineage.append, [])
})

/** One start of n1 on `disk`. */
const using = <A, E>(disk: MemoryDisk.MemoryDisk, use: (self: Service) => Effect.Effect<A, E>) =>
  Effect.runSync(
    Effect.flatMap(KnownPeers.make("n1"), use).pipe(
      Effect.provide(MemoryDisk.layer(disk)),
      Effect.provideService(References.MinimumLogLevel, "None"),
      Effect.result
    )
  )

/** Starts n1 and returns its reply to `peer` with `incarnation`. */
const meets = (disk: MemoryDisk.MemoryDisk, peer: string, incarnation: string): string =>
  Result.getOrThrow(
    using(disk, ({ admit }) => Effect.map(admit(peer, incarnation, after("a")), ({ _tag }) => _tag))
  )

const settles = (
  disk: MemoryDisk.MemoryDisk,
  index: number,
  members: ReadonlyArray<string>
): void =>
  Result.getOrThrow(using(disk, ({ membersCommitted }) => membersCommitted(index, members)))

const all = ["n1", "n2", "n3"]

describe("a node", () => {
  it("accepts only the first incarnation of a peer that it has met", () => {
    const disk = MemoryDisk.make()
    assert.strictEqual(meets(disk, "n2", "i2"), "Admitted")
    assert.strictEqual(meets(disk, "n3", "i3"), "Admitted")
    assert.strictEqual(meets(disk, "n2", "wiped"), "Refused")
    assert.strictEqual(meets(disk, "n2", "i2"), "Admitted")
  })

  it("explains a refusal and names the command that helps", () => {
    const disk = MemoryDisk.make()
    meets(disk, "n2", "i2")
    const meeting = Result.getOrThrow(using(disk, ({ admit }) => admit("n2", "wiped", after("a"))))
    assert(meeting._tag === "Refused")
    assert.include(
      meeting.message,
      "n2 has a different data folder than at its first contact with n1"
    )
    assert.include(
      meeting.message,
      "raftcache --id NEW --join HOST:REDIS-PORT --listen HOST:PEER-PORT --replaces n2 --data EMPTY"
    )
  })

  it("still knows its peers after a power failure", () => {
    for (const part of [0, 1]) {
      const disk = MemoryDisk.make()
      meets(disk, "n2", "i2")
      settles(disk, 5, all)
      MemoryDisk.crash(disk, {
        steps: (_, count) => part * count,
        names: (count) => part * count
      })
      assert.strictEqual(meets(disk, "n2", "wiped"), "Refused")
    }
  })

  it("accepts a new incarnation of a removed peer, and then no longer the old one", () => {
    const disk = MemoryDisk.make()
    meets(disk, "n3", "i3")
    settles(disk, 1, all)
    settles(disk, 7, ["n1", "n2"])
    assert.strictEqual(meets(disk, "n3", "i3"), "Admitted")
    assert.strictEqual(meets(disk, "n3", "new"), "Admitted")
    assert.strictEqual(meets(disk, "n3", "i3"), "Refused")
  })

  it("accepts a new incarnation of a removed peer that was already a member when they met", () => {
    const disk = MemoryDisk.make()
    settles(disk, 0, all)
    meets(disk, "n3", "i3")
    settles(disk, 7, ["n1", "n2"])
    assert.strictEqual(meets(disk, "n3", "new"), "Admitted")
  })

  it("accepts the first incarnation that connects after an id was added again", () => {
    const disk = MemoryDisk.make()
    meets(disk, "n3", "i3")
    settles(disk, 1, all)
    settles(disk, 7, ["n1", "n2"])
    settles(disk, 9, all)
    assert.strictEqual(meets(disk, "n3", "i3"), "Admitted")
    assert.strictEqual(meets(disk, "n3", "new"), "Refused")
  })

  it("does not treat a peer that is not a member yet as removed", () => {
    const disk = MemoryDisk.make()
    meets(disk, "n4", "i4")
    settles(disk, 7, all)
    assert.strictEqual(meets(disk, "n4", "i4"), "Admitted")
    assert.strictEqual(meets(disk, "n4", "wiped"), "Refused")
  })

  it("ignores a configuration that is not newer than the last one", () => {
    const disk = MemoryDisk.make()
    meets(disk, "n3", "i3")
    settles(disk, 1, all)
    settles(disk, 7, ["n1", "n2"])
    settles(disk, 1, all)
    settles(disk, 7, all)
    assert.strictEqual(meets(disk, "n3", "new"), "Admitted")
  })

  it("remembers a limited number of removed peers, the latest ones", () => {
    const disk = MemoryDisk.make()
    const ids = Array.from({ length: KnownPeers.REMOVED_LIMIT + 1 }, (_, at) => `m${at}`)
    for (const id of ids) meets(disk, id, "i")
    settles(disk, 1, ids)
    settles(disk, 2, ["n1"])
    const { peers } = JSON.parse(
      new TextDecoder().decode(
        Result.getOrThrow(Effect.runSync(
          Effect.flatMap(Disk, ({ read }) => read(KnownPeers.FILE)).pipe(
            Effect.provide(MemoryDisk.layer(disk)),
            Effect.result
          )
        ))
      ).split("\n")[0]!
    )
    assert.deepStrictEqual(peers.map(({ id }: { id: string }) => id), ids.slice(1))
  })

  it("refuses to start with a corrupt file", () => {
    const disk = MemoryDisk.make()
    meets(disk, "n2", "i2")
    MemoryDisk.flipBit(disk, KnownPeers.FILE, 100)
    const error = Result.flip(using(disk, ({ admit }) => admit("n2", "i2", after("a")))).pipe(
      Result.getOrThrow
    )
    assert(error._tag === "StorageError")
    assert.strictEqual(error.reason, "Corrupt")
  })
})

const verdictOf = ({ admit }: Service, lineage: Lineage.Lineage) =>
  Effect.map(
    admit("n2", "i2", lineage),
    (admission) => admission._tag === "Admitted" ? admission._tag : admission.reason
  )

/** The verdicts on processes of n2 that connect one after the other. n1 restarts in between. */
const verdicts = (...lineages: ReadonlyArray<Lineage.Lineage>): string => {
  const disk = MemoryDisk.make()
  return lineages.map((lineage) => {
    MemoryDisk.crash(disk)
    return Result.getOrThrow(using(disk, (self) => verdictOf(self, lineage)))
  }).join(" ")
}

const many = "x".repeat(Lineage.LIMIT)

describe("a process of a known peer", () => {
  it("is admitted if it descends from the last one, however many lie in between", () => {
    assert.strictEqual(
      verdicts(after("a"), after("a"), after("abc"), after(`abc${many}`)),
      "Admitted Admitted Admitted Admitted"
    )
  })

  it.each([["fewer", "aX"], ["as many", "aXY"], ["more", "aXYZ"]])(
    "is refused if it runs on an old copy with %s starts",
    (_, copy) =>
      assert.strictEqual(
        verdicts(after("a"), after("abc"), after(copy)),
        "Admitted Admitted WentBack"
      )
  )

  it("is refused if its copy is older than the whole lineage", () => {
    assert.strictEqual(verdicts(after(`ab${many}`), after("aX")), "Admitted WentBack")
  })

  it("stays refused after many restarts", () => {
    assert.strictEqual(
      verdicts(after("ab"), after("aX"), after(`aX${many}`)),
      "Admitted WentBack WentBack"
    )
  })

  it("is admitted on its own folder after a copy was refused", () => {
    assert.strictEqual(
      verdicts(after("ab"), after("aX"), after("abc"), after("abcd")),
      "Admitted WentBack Admitted Admitted"
    )
  })

  it("is not taken for a copy if its connection arrives after that of the next process", () => {
    assert.strictEqual(
      verdicts(after("ab"), after("a"), after("ab")),
      "Admitted Replaced Admitted"
    )
  })

  it("is admitted if its folder has lost its lineage, as 0.1.0 drops it", () => {
    assert.strictEqual(
      verdicts(after("ab"), { start: 4, processes: ["d"] }),
      "Admitted Admitted"
    )
  })

  it("is refused, like all later ones, once it has lacked entries that it acknowledged", () => {
    const disk = MemoryDisk.make()
    using(disk, (self) => Effect.andThen(verdictOf(self, after("ab")), self.wentBack("n2")))
    for (const processes of ["ab", "abc"]) {
      const verdict = using(disk, (self) => verdictOf(self, after(processes)))
      assert.strictEqual(Result.getOrThrow(verdict), "WentBack")
    }
    settles(disk, 1, all)
    settles(disk, 2, ["n1", "n3"])
    assert.strictEqual(meets(disk, "n2", "an empty folder"), "Admitted")
  })

  it("is admitted and remembered in memory if the disk of this node is full", () => {
    const disk = MemoryDisk.make()
    const outcome = using(disk, (self) =>
      Effect.gen(function*() {
        yield* verdictOf(self, after("a"))
        disk.fault = () => "NoSpace"
        return [yield* verdictOf(self, after("ab")), yield* verdictOf(self, after("aX"))]
      }))
    assert.deepStrictEqual(Result.getOrThrow(outcome), ["Admitted", "WentBack"])
  })
})

describe("while the disk of this node hangs", () => {
  const hung = Effect.gen(function*() {
    const [gate, memory] = [Latch.makeUnsafe(true), MemoryDisk.make()]
    const disk = yield* Effect.provide(Disk, MemoryDisk.layer(memory))
    const gated = { ...disk, sync: (file: string) => gate.whenOpen(disk.sync(file)) }
    const self = yield* Effect.provideService(KnownPeers.make("n1"), Disk, gated)
    yield* verdictOf(self, after("a"))
    yield* gate.close
    /** Each handshake has a fiber of its own, which outlives its answer. */
    const fibers: Array<Fiber.Fiber<unknown, unknown>> = []
    const answers: Array<string> = []
    const connect = (handshake: Effect.Effect<string, unknown>, millis: number) =>
      Effect.forkChild(Effect.map(handshake, (answer) => answers.push(answer))).pipe(
        Effect.map((fiber) => fibers.push(fiber)),
        Effect.andThen(TestClock.adjust(millis))
      )
    const recover = Effect.andThen(gate.open, Effect.suspend(() => Fiber.awaitAll(fibers)))
    return { answers, connect, memory, recover, self }
  })

  it.effect("a peer that has restarted is admitted after a second, and recorded later", () =>
    Effect.gen(function*() {
      const { answers, connect, memory, recover, self } = yield* hung
      yield* connect(verdictOf(self, after("ab")), KnownPeers.RECORD_WAIT_MILLIS - 1)
      const early = [...answers]
      yield* connect(verdictOf(self, after("abc")), KnownPeers.RECORD_WAIT_MILLIS)
      const late = [...answers]
      yield* recover
      assert.deepStrictEqual([early, late], [[], ["Admitted", "Admitted"]])
      const copy = using(memory, (next) => verdictOf(next, after("abX")))
      assert.strictEqual(Result.getOrThrow(copy), "WentBack")
    }))

  it.effect.each([["aX", "WentBack"], ["a", "Replaced"]] as const)(
    "its other process %s is not admitted beside it",
    ([processes, refusal]) =>
      Effect.gen(function*() {
        const { answers, connect, recover, self } = yield* hung
        yield* connect(verdictOf(self, after("ab")), 5_000)
        yield* connect(verdictOf(self, after(processes)), 5_000)
        yield* recover
        assert.deepStrictEqual(answers, ["Admitted", refusal])
      })
  )

  it.effect("a new peer waits until it is recorded", () =>
    Effect.gen(function*() {
      const { answers, connect, recover, self } = yield* hung
      yield* connect(Effect.map(self.admit("n3", "i3", after("a")), ({ _tag }) => _tag), 60_000)
      const early = [...answers]
      yield* recover
      assert.deepStrictEqual([early, answers], [[], ["Admitted"]])
    }))
})

describe("a new peer that cannot be written to disk", () => {
  it("is refused with the reason, and can be accepted later", () => {
    const disk = MemoryDisk.make()
    const outcome = using(disk, ({ admit }) =>
      Effect.gen(function*() {
        disk.fault = () => "NoSpace"
        const failed = yield* Effect.flip(admit("n2", "i2", after("a")))
        disk.fault = () => undefined
        return [failed, yield* admit("n2", "i2", after("a"))] as const
      }))
    const [failed, later] = Result.getOrThrow(outcome)
    assert.strictEqual(failed.reason, "Full")
    assert.include(failed.message, "the list of known peers in the data folder")
    assert.strictEqual(later._tag, "Admitted")
  })

  it("is either known or unknown after a crash at any operation", () => {
    for (const part of [0, 1]) {
      for (let operations = 0, hasFailed = true; hasFailed; operations++) {
        const disk = MemoryDisk.make()
        meets(disk, "n2", "i2")
        let left = operations
        disk.fault = () => left-- > 0 ? undefined : "Failed"
        hasFailed = Result.isFailure(using(disk, ({ admit }) => admit("n3", "i3", after("a"))))
        disk.fault = () => undefined
        MemoryDisk.crash(disk, {
          steps: (_, count) => part * count,
          names: (count) => part * count
        })
        assert.strictEqual(meets(disk, "n2", "wiped"), "Refused")
        const known = meets(disk, "n3", "wiped")
        if (hasFailed) assert.include(["Admitted", "Refused"], known)
        else assert.strictEqual(known, "Refused")
      }
    }
  })
})
