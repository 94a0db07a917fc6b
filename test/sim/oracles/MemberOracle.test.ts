import { assert, describe, it } from "@effect/vitest"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as Entry from "../../../src/raft/Entry.ts"
import * as Log from "../../../src/raft/Log.ts"
import * as State from "../../../src/raft/State.ts"
import type { World } from "../../../src/sim/engine/World.ts"
import { DurableState } from "../../../src/sim/oracles/DurableState.ts"
import { MemberOracle } from "../../../src/sim/oracles/MemberOracle.ts"
import * as Scenarios from "../Scenarios.ts"

const equal = assert.deepStrictEqual

const of = (
  index: number,
  voters: ReadonlyArray<string>,
  more: Partial<Configurations.Configuration> = {}
): Configurations.Configuration => ({ ...Configurations.bootstrap(voters), index, ...more })

const configured = (configuration: Configurations.Configuration, term = 1): Entry.Entry =>
  Entry.configuration(term, configuration.index, configuration)

const noop = (index: number): Entry.Entry => Entry.noop(1, index)

/** n4 becomes a learner, and then replaces n3 as a voter. */
const learning = of(2, ["n1", "n2", "n3"], { learners: ["n4"], leaving: ["n3"] })
const joint = of(3, ["n1", "n2", "n4"], { outgoing: ["n1", "n2", "n3"] })
const final = of(4, ["n1", "n2", "n4"])
const log = Log.fromEntries([noop(1), configured(learning), configured(joint), configured(final)])

interface Stage {
  readonly world: World
  readonly oracle: MemberOracle
  readonly violated: () => string | undefined
}

/** Three members and two spares. */
const stage = (): Stage => {
  const world = Scenarios.world({ nodes: 5, spares: 2 })
  return { world, oracle: new MemberOracle(world), violated: () => world.violation?.oracle }
}

const stateOf = (claim: Partial<State.State>): State.State => ({
  ...State.boot(
    {
      id: "n1",
      bootstrap: Configurations.bootstrap(["n1", "n2", "n3"]),
      electionTimeoutTicks: 10,
      heartbeatTicks: 1,
      seed: 1,
      limits: State.defaultLimits
    },
    State.nothing
  ),
  term: 1,
  ...claim
})

const holding = (entries: ReadonlyArray<Entry.Entry>) => (): DurableState => {
  const promised = new DurableState()
  promised.entries.push(...entries)
  return promised
}

describe("an entry is held by a majority", () => {
  const held = (index: number, ...holders: ReadonlyArray<string>): boolean =>
    stage().oracle.isHeld(log, log.at(index)!, holders)

  it("of the voters in the configuration at its index, without learners", () => {
    equal([held(1, "n1", "n2"), held(1, "n1"), held(1, "n1", "n4")], [true, false, false])
    equal([held(2, "n1", "n3"), held(2, "n1", "n4")], [true, false])
  })

  it("of both sets in a joint configuration", () => {
    equal([held(3, "n1", "n2"), held(3, "n1", "n4"), held(3, "n2", "n3")], [true, false, false])
  })

  it("of only the new set after the joint configuration has ended", () => {
    const later = log.truncate(4).append([noop(4), configured({ ...final, index: 5 })])
    const { oracle } = stage()
    equal(oracle.isHeld(later, later.at(4)!, ["n1", "n4"]), true)
    equal(oracle.isHeld(later, later.at(3)!, ["n1", "n4"]), false)
    equal(held(4, "n1", "n4"), true)
  })
})

describe("a leader", () => {
  const elected = (...voters: ReadonlyArray<string>): string | undefined => {
    const { oracle, violated } = stage()
    oracle.seen(configured(joint))
    const { term } = stateOf({})
    oracle.elected(
      0,
      stateOf({ log: log.truncate(4).append([noop(4)]), termStart: 4, term }),
      voters
    )
    return violated()
  }

  it("is elected by a majority of both sets in its log", () => {
    equal(elected("n1", "n2"), undefined)
    equal(elected("n1", "n4"), "elected-by-majority")
    equal(elected("n1", "n3"), "elected-by-majority")
  })

  const changes = (claim: Partial<State.State>, held = log): string | undefined => {
    const { oracle, violated } = stage()
    const entries = Log.slice(held, 1, held.last, Infinity)
    const state = stateOf({ role: "Leader", log: log.truncate(4), termStart: 1, ...claim })
    oracle.observe(0, undefined, { ...state, configuration: joint }, holding(entries))
    return violated()
  }

  it("changes the members only after it has committed the last change and an entry", () => {
    equal(changes({ commit: 2 }), undefined)
    equal(changes({ commit: 1 }), "one-change-at-a-time")
    equal(changes({ commit: 2, termStart: 3 }), "one-change-at-a-time")
  })

  it("promotes only learners that have the entry that added them", () => {
    equal(changes({ commit: 2 }, log.truncate(2)), "learners-first")
  })
})

describe("a node", () => {
  const violationBy = (
    configuration: Configurations.Configuration,
    own = log
  ): string | undefined => {
    const { oracle, violated } = stage()
    oracle.observe(3, undefined, stateOf({ log: own, configuration }), holding([]))
    return violated()
  }

  it("uses the last configuration in its log, else the initial one", () => {
    equal([violationBy(final), violationBy(joint)], [undefined, "last-configuration"])
    const { configuration } = stateOf({})
    equal(
      [violationBy(configuration, Log.empty), violationBy(final, Log.empty)],
      [undefined, "last-configuration"]
    )
  })

  it("that joins may have no members yet", () => {
    equal(violationBy(Configurations.none, Log.empty), undefined)
  })

  it("stores the configuration at the snapshot's index in a snapshot", () => {
    const { oracle, violated } = stage()
    for (const each of [learning, joint]) oracle.commit(configured(each))
    oracle.snapshot(0, 2, learning)
    oracle.snapshot(0, 3, joint)
    equal(violated(), undefined)
    oracle.snapshot(0, 2, joint)
    equal(violated(), "snapshot-members")
  })

  it("is moved only to an address at which it runs", () => {
    const start = { featureLevel: 6, electionTimeoutMillis: 300, address: "new:1" }
    const world = Scenarios.world({ nodes: 3, starts: [[start]] })
    const oracle = new MemberOracle(world)
    oracle.commit(configured(of(2, ["n1", "n2", "n3"], { addresses: { n1: "new:1" } })))
    equal(world.violation, undefined)
    oracle.commit(
      configured(of(3, ["n1", "n2", "n3"], { addresses: { n1: "new:1", n2: "new:1" } }))
    )
    equal(world.violation?.oracle, "own-address")
  })

  it("reports its removal only if it is not a member", () => {
    const { oracle, violated } = stage()
    for (const each of [learning, joint, final]) oracle.commit(configured(each))
    oracle.removed(2)
    equal(violated(), undefined)
    oracle.removed(0)
    equal(violated(), "removed-is-no-member")
  })

  it("does not report its removal because it was not a member before it joined", () => {
    const { oracle, violated } = stage()
    for (const each of [learning, joint, final]) oracle.commit(configured(each))
    oracle.removed(3)
    equal(violated(), "removed-is-no-member")
  })
})

describe("the possible configurations", () => {
  it("are the last committed one and all later ones", () => {
    const { oracle } = stage()
    const first = oracle.last
    oracle.seen(configured(learning))
    oracle.seen(configured(learning))
    oracle.seen(configured({ ...joint, index: 2 }, 2))
    equal(oracle.possible, [first, learning, { ...joint, index: 2 }])
    oracle.commit(configured(learning))
    equal(oracle.possible, [learning])
  })
})
