import { assert, describe, it } from "@effect/vitest"
import { Clock, Context, Effect, Exit, Layer } from "effect"
import * as fc from "fast-check"
import * as WriteAheadLog from "../../../src/node/log/WriteAheadLog.ts"
import * as Entry from "../../../src/raft/Entry.ts"
import type { DiskError } from "../../../src/service/Disk.ts"
import { Disk } from "../../../src/service/Disk.ts"
import { Storage } from "../../../src/service/Storage.ts"
import * as DiskLayer from "../../../src/sim/disk/DiskLayer.ts"
import { SECTOR_BYTES } from "../../../src/sim/disk/MemoryDisk.ts"
import { SimDisk } from "../../../src/sim/disk/SimDisk.ts"
import * as Chooser from "../../../src/sim/engine/Chooser.ts"
import { SimClock } from "../../../src/sim/engine/SimClock.ts"
import type { World } from "../../../src/sim/engine/World.ts"
import type { Scenario } from "../../../src/sim/faults/Scenario.ts"
import { sameBytes } from "../../../src/sim/oracles/DurableState.ts"
import { inEffects } from "../../node/log/StorageContract.ts"
import * as Scenarios from "../Scenarios.ts"
import { contract } from "./DiskContract.ts"

type Survival = Scenario["disk"]["survival"]

/** A disk whose operations advance simulated time until they are complete. */
const advancing = (world: World, self: SimDisk): Layer.Layer<Disk> =>
  Layer.flatMap(self.layer(), (context) => {
    const disk = Context.get(context, Disk)
    const now = <A>(effect: Effect.Effect<A, DiskError>): Effect.Effect<A, DiskError> =>
      Effect.suspend(() => Scenarios.perform(world, effect))
    return DiskLayer.make({
      location: disk.location,
      bootId: disk.bootId,
      list: now(disk.list),
      read: (file) => now(disk.read(file)),
      readBack: (file) => now(disk.readBack(file)),
      readPart: (file, offset, target) => now(disk.readPart(file, offset, target)),
      append: (file, bytes) => now(disk.append(file, bytes)),
      sync: (file) => now(disk.sync(file)),
      truncate: (file, size) => now(disk.truncate(file, size)),
      rename: (from, to) => now(disk.rename(from, to)),
      remove: (file) => now(disk.remove(file)),
      syncDirectory: now(disk.syncDirectory)
    })
  })

contract(
  "a simulated disk",
  Effect.sync(() => {
    const world = Scenarios.world(Scenarios.disk({ write: { leastMicros: 20, meanMicros: 0 } }))
    return advancing(world, new SimDisk(world, 0))
  })
)

const bytes = (...values: ReadonlyArray<number>): Uint8Array => Uint8Array.from(values)

/** A disk with an empty file "a" whose directory entry is durable. */
class Bench {
  readonly world: World
  readonly self: SimDisk

  constructor(changes: Partial<Scenario["disk"]> = {}, strategy = Chooser.fifo) {
    this.world = Scenarios.world(Scenarios.disk(changes), strategy)
    this.self = new SimDisk(this.world, 0)
    this.append(bytes())
    this.value((disk) => disk.syncDirectory)
  }

  use<A>(use: (disk: Disk["Service"]) => Effect.Effect<A, DiskError>): Effect.Effect<A, DiskError> {
    return Effect.flatMap(Disk, use).pipe(Effect.provide(this.self.layer()))
  }

  value<A>(use: (disk: Disk["Service"]) => Effect.Effect<A, DiskError>): A {
    return Scenarios.value(this.world, this.use(use))
  }

  reasonOf(use: (disk: Disk["Service"]) => Effect.Effect<void, DiskError>): DiskError["reason"] {
    return Scenarios.failure(this.world, this.use(use)).reason
  }

  append(content: Uint8Array): void {
    this.value((disk) => disk.append("a", content))
  }

  sync(): void {
    this.value((disk) => disk.sync("a"))
  }

  /** Starts a sync. Returns a function that returns its exit, if it has ended. */
  beginSync(): () => Exit.Exit<void, DiskError> | undefined {
    const fiber = Scenarios.fork(this.world, this.use((disk) => disk.sync("a")))
    return () => Scenarios.exitOf(fiber)
  }

  /** Duration of the next sync. */
  syncMicros(): number {
    const before = this.world.nowMicros
    this.sync()
    return this.world.nowMicros - before
  }

  get content(): Uint8Array {
    return this.value((disk) => disk.read("a"))
  }
}

describe("reads of a simulated disk", () => {
  const slow = { read: { leastMicros: 30_000, meanMicros: 0 } }

  it("take time, and return the contents from when they began", () => {
    const bench = new Bench(slow)
    bench.append(bytes(1, 2))
    const before = bench.world.nowMicros
    const fiber = Scenarios.fork(bench.world, bench.use((disk) => disk.read("a")))
    bench.world.tasks.run(() =>
      Effect.runFork(
        bench.use((disk) => Effect.andThen(disk.append("a", bytes(3)), disk.remove("a")))
      )
    )
    Scenarios.settle(bench.world)
    const exit = Scenarios.exitOf(fiber)
    assert.isTrue(exit !== undefined && Exit.isSuccess(exit))
    assert.deepStrictEqual(exit, Exit.succeed(bytes(1, 2)))
    assert.strictEqual(bench.world.nowMicros - before, 30_000)
  })

  it("take the same time for part of a file and for file names, and almost none by default", () => {
    const bench = new Bench(slow)
    const took = (run: () => unknown): number => {
      const before = bench.world.nowMicros
      run()
      return bench.world.nowMicros - before
    }
    const reads = [
      () => bench.value((disk) => disk.list),
      () => bench.value((disk) => disk.readBack("a")),
      () => bench.value((disk) => disk.readPart("a", 0, new Uint8Array(1)))
    ]
    assert.deepStrictEqual(reads.map(took), [30_000, 30_000, 30_000])
    bench.self.heal()
    assert.isBelow(Math.max(...reads.map(took)), 1_000)
  })

  it("never complete if the power fails meanwhile", () => {
    const bench = new Bench(slow)
    const fiber = Scenarios.fork(bench.world, bench.use((disk) => disk.read("a")))
    bench.self.cutPower()
    Scenarios.settle(bench.world)
    assert.isUndefined(Scenarios.exitOf(fiber))
  })
})

/** Data without zeros, and whether it is synced after writing. */
const writes = fc.array(
  fc.record({
    content: fc.uint8Array({ min: 1, minLength: 1, maxLength: 700, size: "max" }),
    isSynced: fc.boolean()
  }),
  { minLength: 1, maxLength: 6 }
)

/**
 * Returns the written data, the size of the synced part, and what remains after a power failure.
 */
const afterPowerCut = (
  survival: Survival,
  all: ReadonlyArray<{ readonly content: Uint8Array; readonly isSynced: boolean }>,
  seed: number
) => {
  const bench = new Bench({ survival }, Chooser.random(seed))
  let syncedBytes = 0
  const written: Array<number> = []
  for (const { content, isSynced } of all) {
    bench.append(content)
    written.push(...content)
    if (isSynced) {
      bench.sync()
      syncedBytes = written.length
    }
  }
  bench.self.cutPower()
  return { written: Uint8Array.from(written), syncedBytes, left: bench.content }
}

describe("a power failure", () => {
  it("keeps all synced bytes", async () => {
    const survival = fc.constantFrom<Survival>("none", "prefix", "sectors")
    await fc.assert(fc.property(survival, writes, fc.nat(), (kind, all, seed) => {
      const { left, syncedBytes, written } = afterPowerCut(kind, all, seed)
      assert.isTrue(sameBytes(left.slice(0, syncedBytes), written.slice(0, syncedBytes)))
      assert.isAtMost(left.length, written.length)
    }))
  })

  it("discards all other bytes with survival none", async () => {
    await fc.assert(fc.property(writes, fc.nat(), (all, seed) => {
      const { left, syncedBytes } = afterPowerCut("none", all, seed)
      assert.strictEqual(left.length, syncedBytes)
    }))
  })

  it("keeps a first part of the other bytes with survival prefix", async () => {
    const lengths = new Set<string>()
    await fc.assert(
      fc.property(writes, fc.nat(), (all, seed) => {
        const { left, syncedBytes, written } = afterPowerCut("prefix", all, seed)
        assert.isTrue(sameBytes(left, written.slice(0, left.length)))
        if (syncedBytes === written.length) return
        if (left.length === syncedBytes) lengths.add("nothing")
        else lengths.add(left.length === written.length ? "all" : "some")
      }),
      { numRuns: 60 }
    )
    assert.isTrue(lengths.has("some"))
  })

  it("keeps some whole sectors of the other bytes with survival sectors", async () => {
    let torn = 0
    await fc.assert(fc.property(writes, fc.nat(), (all, seed) => {
      const { left, syncedBytes, written } = afterPowerCut("sectors", all, seed)
      for (let at = syncedBytes; at < left.length;) {
        const end = Math.min(left.length, (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES)
        const sector = left.slice(at, end)
        if (sector[0] === 0) assert.isTrue(sector.every((byte) => byte === 0))
        else assert.isTrue(sameBytes(sector, written.slice(at, end)))
        if (sector[0] === 0 && at > syncedBytes) torn += 1
        at = end
      }
    }))
    assert.isAbove(torn, 0)
  })

  it("discards a file whose directory entry was not synced, even if its contents were", () => {
    const bench = new Bench()
    bench.value((disk) => Effect.andThen(disk.append("b", bytes(1)), disk.sync("b")))
    bench.self.cutPower()
    assert.deepStrictEqual(bench.value((disk) => disk.list), ["a"])
  })

  it("interrupts a pending sync, which then has no effect", () => {
    const bench = new Bench()
    bench.append(bytes(1))
    const ended = bench.beginSync()
    assert.isTrue(bench.self.isWriting)
    bench.self.cutPower()
    assert.isFalse(bench.self.isWriting)
    Scenarios.settle(bench.world)
    assert.isUndefined(ended())
    bench.self.cutPower()
    assert.deepStrictEqual(bench.content, bytes())
  })

  it("keeps data of a completed sync during which more was written", () => {
    const bench = new Bench()
    bench.append(bytes(1))
    const ended = bench.beginSync()
    bench.append(bytes(2))
    Scenarios.settle(bench.world)
    assert.strictEqual(ended()?._tag, "Success")
    bench.self.cutPower()
    assert.deepStrictEqual(bench.content, bytes(1))
  })

  it("sets the marks that a long run must include", () => {
    const marks = (survival: Survival, strategy: Chooser.Strategy) => {
      const bench = new Bench({ survival }, strategy)
      bench.append(bytes(1, 2, 3, 4))
      bench.self.cutPower()
      return bench.world.marks.counts
    }
    const halfway: Chooser.Strategy = { choose: (_, arity) => arity >> 1 }
    assert.deepStrictEqual(marks("prefix", Chooser.fifo), {})
    assert.deepStrictEqual(marks("none", Chooser.fifo), { "crash lost unsynced bytes": 1 })
    assert.deepStrictEqual(marks("prefix", halfway), {
      "crash lost unsynced bytes": 1,
      "crash tore the last write": 1
    })
  })
})

describe("a process crash on a simulated disk", () => {
  it("keeps all written data, synced or not", () => {
    const bench = new Bench()
    bench.append(bytes(1, 2))
    bench.self.dropPending()
    assert.deepStrictEqual(bench.content, bytes(1, 2))
  })

  it("interrupts a pending write", () => {
    const bench = new Bench({ write: { leastMicros: 100, meanMicros: 0 } })
    Scenarios.fork(bench.world, bench.use((disk) => disk.append("a", bytes(1))))
    bench.self.dropPending()
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(bench.content, bytes())
  })
})

describe("a simulated disk", () => {
  it("takes the time that the scenario sets", () => {
    const bench = new Bench({
      write: { leastMicros: 70, meanMicros: 0 },
      sync: { leastMicros: 900, meanMicros: 0 }
    })
    const before = bench.world.nowMicros
    bench.append(bytes(1))
    assert.strictEqual(bench.world.nowMicros, before + 70)
    assert.strictEqual(bench.syncMicros(), 900)
  })

  it("that is full writes what fits and fails, and works again when there is space", () => {
    const bench = new Bench()
    bench.self.freeBytes = 3
    bench.append(bytes(1))
    assert.strictEqual(bench.reasonOf((disk) => disk.append("a", bytes(2, 3, 4, 5))), "NoSpace")
    assert.deepStrictEqual(bench.content, bytes(1, 2, 3))
    assert.strictEqual(bench.reasonOf((disk) => disk.append("a", bytes(9))), "NoSpace")
    bench.self.freeBytes = Infinity
    bench.append(bytes(4))
    assert.deepStrictEqual(bench.content, bytes(1, 2, 3, 4))
  })

  it("whose sync fails reports it once, and makes nothing durable", () => {
    const bench = new Bench()
    bench.append(bytes(1))
    bench.self.failSync = true
    assert.strictEqual(bench.reasonOf((disk) => disk.sync("a")), "Failed")
    const again = new Bench()
    again.self.failSync = true
    again.reasonOf((disk) => disk.sync("a"))
    again.append(bytes(1))
    again.sync()
    bench.self.cutPower()
    again.self.cutPower()
    assert.deepStrictEqual(bench.content, bytes())
    assert.deepStrictEqual(again.content, bytes(1))
  })

  it("whose sync fails loses these bytes in a power failure, even after a successful sync", () => {
    const bench = new Bench()
    bench.append(bytes(1))
    bench.sync()
    bench.append(bytes(2, 3))
    bench.self.failSync = true
    bench.reasonOf((disk) => disk.sync("a"))
    assert.deepStrictEqual(bench.content, bytes(1, 2, 3))
    bench.append(bytes(4))
    bench.sync()
    bench.self.cutPower()
    assert.deepStrictEqual(bench.content, bytes(1, 0, 0, 4))
  })

  it("that stalls completes no sync before the stall ends", () => {
    const bench = new Bench()
    bench.self.stalledUntilMicros = 1_000_000
    bench.self.stalledUntilMicros = 400_000
    const ended = bench.beginSync()
    Scenarios.advanceTo(bench.world, 999_999)
    assert.isUndefined(ended())
    Scenarios.settle(bench.world)
    assert.isDefined(ended())
    assert.strictEqual(bench.world.nowMicros, 1_000_000)
    assert.strictEqual(bench.syncMicros(), 500)
  })

  it("stalls sometimes if the scenario says so", () => {
    const often = new Bench({ stallPerMille: 1_000, stall: { leastMicros: 7_000, meanMicros: 0 } })
    assert.strictEqual(often.syncMicros(), 7_500)
    assert.strictEqual(new Bench({ stallPerMille: 0 }).syncMicros(), 500)
  })

  it("can crash the node once during the next sync", async () => {
    await fc.assert(fc.property(fc.nat(), (seed) => {
      const bench = new Bench({}, Chooser.random(seed))
      const crashes: Array<readonly [atMicros: number, isWriting: boolean]> = []
      bench.self.crashWhileWriting = () =>
        crashes.push([bench.world.nowMicros, bench.self.isWriting])
      bench.append(bytes(1))
      Scenarios.settle(bench.world)
      assert.deepStrictEqual(crashes, [])
      const before = bench.world.nowMicros
      bench.sync()
      bench.sync()
      assert.strictEqual(crashes.length, 1)
      const [[atMicros, isWriting]] = crashes as [[number, boolean]]
      assert.isTrue(isWriting)
      assert.isBelow(atMicros, before + 500)
    }))
  })

  it("can crash the node once at the end of the next sync, before its caller is notified", () => {
    const bench = new Bench({}, Chooser.random(1))
    const crashes: Array<number> = []
    bench.self.crashWhenSynced = () => {
      crashes.push(bench.world.nowMicros)
      bench.self.cutPower()
    }
    bench.append(bytes(1))
    const before = bench.world.nowMicros
    const ended = bench.beginSync()
    Scenarios.settle(bench.world)
    assert.deepStrictEqual(crashes, [before + 500])
    assert.isUndefined(ended())
    assert.deepStrictEqual(bench.content, bytes(1))
  })

  it("that is healed completes pending operations and has no faults", () => {
    const bench = new Bench({ stallPerMille: 1_000, sync: { leastMicros: 90_000, meanMicros: 0 } })
    let crashes = 0
    bench.self.stalledUntilMicros = 60_000_000
    const ended = bench.beginSync()
    bench.self.failSync = true
    bench.self.freeBytes = 0
    bench.self.crashWhileWriting = () => crashes++
    const healedAt = bench.world.nowMicros
    bench.self.heal()
    Scenarios.settle(bench.world)
    assert.strictEqual(ended()?._tag, "Success")
    assert.isBelow(bench.world.nowMicros, healedAt + 10_000)
    bench.append(bytes(1))
    assert.isBelow(bench.syncMicros(), 10_000)
    assert.strictEqual(crashes, 0)
  })

  it("that is wiped is empty, and not affected by pending syncs", () => {
    const bench = new Bench()
    bench.append(bytes(1))
    const ended = bench.beginSync()
    bench.self.wipe()
    Scenarios.settle(bench.world)
    assert.isUndefined(ended())
    assert.deepStrictEqual(bench.value((disk) => disk.list), [])
  })
})

const openStorage = (world: World, disk: Layer.Layer<Disk>) =>
  Effect.provide(
    Storage,
    Layer.provide(
      WriteAheadLog.layer({
        clusterId: "0123456789abcdef",
        nodeId: "n1",
        members: { n1: "" },
        segmentLimitBytes: 1_024
      }),
      disk
    )
  ).pipe(Effect.provideService(Clock.Clock, new SimClock(world.timeline, 0, STEADY).service))

const STEADY = { skewMillis: 0, driftPartsPerMillion: 0 }

/**
 * A node's disk with entries of these sizes, each of them synced, and the position of the last one.
 */
const written = (sizes: ReadonlyArray<number>, seed: number) => {
  const world = Scenarios.world({}, Chooser.random(seed))
  const self = new SimDisk(world, 0)
  let last = { file: "", at: 0 }
  const watched = Layer.flatMap(self.layer(), (context) => {
    const disk = Context.get(context, Disk)
    const append: Disk["Service"]["append"] = (file, content) =>
      disk.read(file).pipe(
        Effect.orElseSucceed(() => bytes()),
        Effect.map(({ length }) => {
          last = { file, at: length }
        }),
        Effect.andThen(disk.append(file, content))
      )
    return DiskLayer.make({ ...disk, append })
  })
  const files = (): ReadonlyMap<string, Uint8Array> =>
    Scenarios.value(
      world,
      Effect.gen(function*() {
        const disk = yield* Disk
        const all = new Map<string, Uint8Array>()
        for (const name of yield* disk.list) all.set(name, yield* disk.read(name))
        return all
      }).pipe(Effect.provide(self.layer()))
    )
  const { persist } = inEffects(Scenarios.value(world, openStorage(world, watched)))
  for (const [at, size] of sizes.entries()) {
    const append = [Entry.command(1, at + 1, new Uint8Array(size).fill(at + 1))]
    Scenarios.value(
      world,
      persist([{
        _tag: "Persist",
        seq: at + 1,
        hardState: undefined,
        truncateFrom: undefined,
        append
      }])
    )
  }
  return { world, self, last, after: files(), files }
}

/** The offsets in all files at which the contents differ. */
const differences = (
  one: ReadonlyMap<string, Uint8Array>,
  other: ReadonlyMap<string, Uint8Array>
): ReadonlyArray<readonly [file: string, at: number]> =>
  [...one].flatMap(([file, content]) =>
    [...content.keys()]
      .filter((at) => content[at] !== other.get(file)?.[at])
      .map((at) => [file, at] as const)
  )

const sizes = fc.array(fc.integer({ min: 1, max: 900 }), { minLength: 1, maxLength: 8 })

describe.each(["rot", "misdirect"] as const)("%s of a simulated disk", (damage) => {
  it("never changes data of the last sync, because a node could not detect this", async () => {
    await fc.assert(
      fc.property(sizes, fc.nat(), (all, seed) => {
        const { after, files, last, self } = written(all, seed)
        self[damage]()
        for (const [file, at] of differences(after, files())) {
          if (file === last.file) assert.isBelow(at, last.at)
        }
      }),
      { numRuns: 40 }
    )
  })
})

describe.each([
  ["a bit of an earlier write", (disk: SimDisk) => disk.rot()],
  ["a bit of the last write", (disk: SimDisk) => disk.rot(true)],
  ["a misdirected sector", (disk: SimDisk) => disk.misdirect()]
])("%s", (_, damage) => {
  it("is detected when the disk is opened again", async () => {
    let damaged = 0
    await fc.assert(
      fc.property(sizes, fc.nat(), (all, seed) => {
        const { after, files, self, world } = written(all, seed)
        const wasDone = damage(self)
        const changed = differences(after, files())
        if (!wasDone) assert.deepStrictEqual(changed, [])
        if (changed.length === 0) return
        damaged += 1
        const { _tag, message } = Scenarios.failure(world, openStorage(world, self.layer()))
        assert.strictEqual(_tag, "StorageError", message)
      }),
      { numRuns: 40 }
    )
    assert.isAbove(damaged, 0)
  })
})

describe("damage on a simulated disk", () => {
  it("affects one bit or one sector", async () => {
    await fc.assert(
      fc.property(sizes, fc.nat(), (all, seed) => {
        const one = written(all, seed)
        one.self.rot()
        assert.isAtMost(differences(one.after, one.files()).length, 1)
        const other = written(all, seed)
        other.self.misdirect()
        const changed = differences(other.after, other.files())
        const sectors = new Set(
          changed.map(([file, at]) => `${file}/${Math.floor(at / SECTOR_BYTES)}`)
        )
        assert.isAtMost(sectors.size, 2)
      }),
      { numRuns: 40 }
    )
  })

  it("is recorded, like a wipe, because a node may refuse only a damaged disk", () => {
    const one = written([600, 600, 600], 1)
    assert.isFalse(one.self.isDamaged)
    one.self.rot()
    assert.isTrue(one.self.isDamaged)
    const bench = new Bench()
    bench.self.cutPower()
    assert.isFalse(bench.self.isDamaged)
    bench.self.wipe()
    assert.isTrue(bench.self.isDamaged)
  })

  it("does not occur on an empty disk", () => {
    const world = Scenarios.world()
    assert.isFalse(new SimDisk(world, 0).rot())
    assert.isFalse(new SimDisk(world, 0).misdirect())
  })
})
