import { assert, describe, it } from "@effect/vitest"
import type { Application } from "../../../src/sim/Application.ts"
import { application as cache } from "../../../src/sim/cache/CacheApplication.ts"
import type { Fault, Scenario } from "../../../src/sim/faults/Scenario.ts"
import * as Swarm from "../../../src/sim/faults/Swarm.ts"

/** Simple requests, because the tests need only their number. */
const counter: Application = {
  ...cache,
  name: "counter",
  request: (id, draw) => ({
    kind: draw(2) === 0 ? "write" : "read",
    bytes: Uint8Array.of(id & 255)
  })
}

const SEEDS = 2_000

const drawn = Array.from({ length: SEEDS }, (_, at) => Swarm.draw(at + 1, { application: counter }))

/** Checks all scenarios. The message names the seed. */
const always = (holds: (scenario: Scenario) => boolean): void => {
  for (const scenario of drawn) assert.isTrue(holds(scenario), `seed ${scenario.seed}`)
}

const times = (holds: (scenario: Scenario) => boolean): number => drawn.filter(holds).length

const isSorted = (instants: ReadonlyArray<{ readonly atMicros: number }>): boolean =>
  instants.every(({ atMicros }, at) => at === 0 || instants[at - 1]!.atMicros <= atMicros)

const isWhole = (value: unknown): boolean => {
  if (typeof value === "number") return Number.isSafeInteger(value) || value === Infinity
  if (value instanceof Uint8Array || typeof value !== "object" || value === null) return true
  return Object.values(value).every(isWhole)
}

const faultKinds = ({ faults }: Scenario) => faults.map(({ trouble }) => trouble)

describe("the scenario of a seed", () => {
  it("is always the same for one seed, and different for different seeds", () => {
    for (const seed of [1, 2, 77, 2 ** 31, 2 ** 32 - 1]) {
      assert.deepStrictEqual(Swarm.draw(seed), Swarm.draw(seed))
    }
    assert.strictEqual(new Set(drawn.map((each) => JSON.stringify(each.faults))).size > 1_000, true)
  })

  it("has the requested number of nodes", () => {
    for (const nodes of [1, 2, 3, 4, 5, 6, 7]) {
      for (let seed = 1; seed <= 20; seed++) {
        const scenario = Swarm.draw(seed, { nodes, application: counter })
        assert.strictEqual(scenario.nodes - scenario.spares, nodes)
        assert.strictEqual(scenario.clocks.length, scenario.nodes)
        assert.isTrue(scenario.operations.every(({ node }) => node === "leader" || node < nodes))
        for (const trouble of faultKinds(scenario)) {
          const all = "links" in trouble ? trouble.links.flat() : [trouble.node]
          assert.isTrue(all.every((node) => typeof node === "string" || node < scenario.nodes))
        }
      }
    }
  })

  it("contains requests of the caller's application", () => {
    const [first] = Swarm.draw(1, { application: counter }).operations
    assert.deepStrictEqual(first!.request.bytes, Uint8Array.of(1))
  })

  it("is plain data with integers, or limits that are infinite", () => {
    for (const scenario of drawn.slice(0, 100)) {
      assert.isTrue(isWhole(scenario), `seed ${scenario.seed}`)
      const plain = { ...scenario, operations: [] }
      assert.deepStrictEqual(structuredClone(plain), plain)
    }
  })

  it("has a heartbeat of at least 10 ms, and at most a third of the election timeout", () => {
    always(({ electionTimeoutMillis, heartbeatMillis }) =>
      heartbeatMillis >= 10 && 3 * heartbeatMillis <= electionTimeoutMillis
    )
  })

  it("has operations with unique ids, in order, before the faults end", () => {
    always(({ operations, safetyMicros }) =>
      new Set(operations.map(({ id }) => id)).size === operations.length &&
      isSorted(operations) &&
      operations.every(({ atMicros }) => atMicros >= 0 && atMicros < safetyMicros)
    )
  })

  it("has faults in order, with positive durations", () => {
    always(({ faults }) =>
      isSorted(faults) && faults.every(({ atMicros, forMicros }) => atMicros >= 0 && forMicros > 0)
    )
  })

  it("has links between different nodes, without repetitions", () => {
    always((scenario) =>
      faultKinds(scenario).every((trouble) => {
        if (!("links" in trouble)) return true
        const names = trouble.links.map(([from, to]) => `${from}/${to}`)
        return new Set(names).size === names.length &&
          trouble.links.every(([from, to]) => from !== to)
      })
    )
  })
})

describe("a scenario with disk damage", () => {
  it("damages less than half of the disks or only wipes some, each once", () => {
    always((scenario) => {
      const damaged = faultKinds(scenario).flatMap((trouble) =>
        trouble._tag === "Rot" || trouble._tag === "Misdirect" || trouble._tag === "Wipe" ||
          trouble._tag === "Restore"
          ? [trouble.node]
          : []
      )
      const wipes = faultKinds(scenario).filter(({ _tag }) => _tag === "Wipe").length
      const factor = wipes === damaged.length ? 1 : 2
      return factor * damaged.length < scenario.nodes - scenario.spares &&
        new Set(damaged).size === damaged.length
    })
  })
})

describe("a scenario with membership changes", () => {
  it("replaces no disk with an empty one", () => {
    always((scenario) => {
      const tags = faultKinds(scenario).map(({ _tag }) => _tag)
      return !tags.includes("ChangeMembers") || !tags.includes("Wipe")
    })
  })

  it("has nodes that are not initial members", () => {
    always((scenario) => {
      const changes = faultKinds(scenario).some(({ _tag }) => _tag === "ChangeMembers")
      return scenario.spares > 0 || !changes
    })
  })
})

/** Number of times that the process dies during the fault. */
const deathsUnder = (
  { atMicros, forMicros }: Fault,
  node: number,
  faults: ReadonlyArray<Fault>
): number =>
  faults.filter((death) =>
    death.trouble._tag === "Kill" && death.trouble.node === node &&
    death.atMicros >= atMicros && death.atMicros < atMicros + forMicros
  ).length

describe("the swarm", () => {
  /** Requires that this occurs in some runs, but not in all. */
  const varies = (what: string, holds: (scenario: Scenario) => boolean): void => {
    const count = times(holds)
    assert.isAtLeast(count, SEEDS / 200, `${what}: too seldom`)
    assert.isAtMost(count, SEEDS - SEEDS / 200, `${what}: too often`)
  }

  it.each([1, 2, 3, 4, 5, 6, 7])("sometimes draws clusters of %i nodes", (size) => {
    varies(`${size} nodes`, ({ nodes, spares }) => nodes - spares === size)
  })

  it.each(
    [
      "Cut",
      "Reset",
      "Isolate",
      "Clog",
      "Echo",
      "Crash",
      "Kill",
      "Stop",
      "Pause",
      "Busy",
      "Stall",
      "Full",
      "SyncError",
      "Transfer",
      "ChangeMembers",
      "Jump",
      "Rot",
      "Misdirect",
      "Wipe",
      "Restore"
    ] as const
  )("draws the fault %s in some runs, but not in all", (tag) => {
    varies(tag, (scenario) => faultKinds(scenario).some(({ _tag }) => _tag === tag))
  })

  it.each<readonly [string, (scenario: Scenario) => boolean]>([
    [
      "only one kind of fault",
      (each) => new Set(faultKinds(each).map(({ _tag }) => _tag)).size === 1
    ],
    [
      "crashes while writing",
      (each) => faultKinds(each).some((one) => one._tag === "Crash" && one.while === "writing")
    ],
    [
      "kills while writing",
      (each) => faultKinds(each).some((one) => one._tag === "Kill" && one.while === "writing")
    ],
    [
      "faults of the leader",
      (each) => faultKinds(each).some((one) => "node" in one && one.node === "leader")
    ],
    [
      "clocks that jump back",
      (each) => faultKinds(each).some((one) => one._tag === "Jump" && one.millis < 0)
    ],
    [
      "one-way isolation",
      (each) => faultKinds(each).some((one) => one._tag === "Isolate" && one.direction !== "both")
    ],
    [
      "reads in the mode local",
      ({ operations }) => operations.some(({ reads }) => reads === "local")
    ],
    ["direct reads", ({ operations }) => operations.some(({ isDirect }) => isDirect === true)],
    ["faults from the start", ({ faults }) => faults[0]?.atMicros === 0],
    ["lost messages", ({ network }) => network.dropPerMille > 0],
    ["repeated messages", ({ network }) => network.duplicatePerMille > 0],
    ["reordered messages", ({ network }) => network.reorderPerMille > 0],
    ["unordered links", ({ network }) => network.isUnordered],
    ["slow disk reads", ({ disk }) => (disk.read?.meanMicros ?? 0) >= 10_000],
    ["links that report their loss", ({ network }) => network.tellsUnreachable],
    ["slow links", ({ network }) => network.delay.leastMicros >= 5_000],
    ["disks that stall", ({ disk }) => disk.stallPerMille > 0],
    ["disks that lose all unsynced data", ({ disk }) => disk.survival === "none"],
    ["disks that keep the first part of unsynced data", ({ disk }) => disk.survival === "prefix"],
    ["disks that keep some unsynced sectors", ({ disk }) => disk.survival === "sectors"],
    ["slow writes", ({ disk }) => disk.write.meanMicros > 0],
    ["skewed clocks", ({ clocks }) => clocks.some(({ skewMillis }) => skewMillis !== 0)],
    [
      "drifting clocks",
      ({ clocks }) => clocks.some(({ driftPartsPerMillion }) => driftPartsPerMillion !== 0)
    ],
    ["fibers in first-in first-out order", ({ schedule }) => schedule._tag === "Fifo"],
    ["fibers in random order", ({ schedule }) => schedule._tag === "Random"],
    ["fibers by priorities", ({ schedule }) => schedule._tag === "Pct"],
    ["simultaneous events", ({ granularityMicros }) => granularityMicros > 1],
    ["swapped events", ({ windowMicros }) => windowMicros > 0],
    ["small segments", ({ segmentLimitBytes }) => segmentLimitBytes < 20_000],
    ["small appends", ({ limits }) => limits.appendBytes <= 1_000],
    ["a small window", ({ limits }) => limits.inflightAppends <= 4],
    ["small limits of uncommitted bytes", ({ limits }) => limits.uncommittedBytes <= 8_000],
    [
      "processes that die repeatedly while their messages are recorded for a replay",
      ({ faults }) =>
        faults.some((echo) =>
          "links" in echo.trouble && echo.trouble._tag === "Echo" &&
          deathsUnder(echo, echo.trouble.links[0]![0], faults) > 1
        )
    ],
    [
      "clients with timeouts",
      ({ operations }) => operations.some(({ patienceMicros }) => patienceMicros !== undefined)
    ],
    [
      "many concurrent clients",
      ({ operations }) =>
        operations.length > 8 && new Set(operations.map(({ client }) => client)).size > 8
    ]
  ])("sometimes draws %s", (what, holds) => varies(what, holds))
})
