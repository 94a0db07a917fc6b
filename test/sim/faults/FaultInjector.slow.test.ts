import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as FeatureLevel from "../../../src/raft/FeatureLevel.ts"
import type { TraceEvent } from "../../../src/sim/engine/Trace.ts"
import * as FaultText from "../../../src/sim/faults/FaultText.ts"
import type { Fault, FaultKind, Link, Scenario } from "../../../src/sim/faults/Scenario.ts"
import { nodeId } from "../../../src/sim/faults/Scenario.ts"
import type { Report } from "../../../src/sim/report/Report.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import * as Scenarios from "../Scenarios.ts"

/** Three nodes with constant requests. */
const runWith = (faults: ReadonlyArray<Fault>, changes: Partial<Scenario> = {}): Report => {
  const operations = Scenarios.operations(50, 50)
  const scenario = Scenarios.scenario({ operations, safetyMicros: 3_000_000, ...changes, faults })
  return Simulation.run(scenario, { record: "everything" })
}

/** The leader at 500 ms if there was no fault, and the two others. */
const LEADER = runWith([]).trace.flatMap((event) =>
  event._tag === "Log" && event.text === "is now the leader"
    ? [Number(event.node.slice(1)) - 1]
    : []
)[0]!
const FOLLOWER = (LEADER + 1) % 3
const OTHER = (LEADER + 2) % 3
const NAME = nodeId(FOLLOWER)

/** Runs a cluster with one fault, from 1000 to 2000 ms. */
const during = (trouble: FaultKind, changes: Partial<Scenario> = {}): Report =>
  withoutViolation(runWith([Scenarios.fault(1_000, 2_000, trouble)], changes))

/** Requires that the faults in these tests cause no violation. */
const withoutViolation = (report: Report): Report => {
  assert.isUndefined(report.violation)
  return report
}

const messages = (
  { trace }: Report,
  tag: "Sent" | "Delivered" | "Lost",
  [from, to]: Link,
  [fromMillis, toMillis]: readonly [number, number]
): ReadonlyArray<TraceEvent> =>
  Scenarios.during(Scenarios.events(trace, tag), fromMillis, toMillis)
    .filter((each) => each.from === nodeId(from) && each.to === nodeId(to))

/** Changes of a node's process after the first 500 ms, with their times. */
const statuses = ({ trace }: Report, node: number): ReadonlyArray<readonly [string, number]> =>
  Scenarios.events(trace, "Process")
    .filter((each) => each.node === nodeId(node) && each.atMicros > 500_000)
    .map(({ atMicros, why }) => [why, Math.floor(atMicros / 1_000)])

const faults = ({ trace }: Report): ReadonlyArray<readonly [string, string, number]> =>
  Scenarios.events(trace, "Fault").map((
    { atMicros, phase, text }
  ) => [text, phase, atMicros / 1_000])

const IN = [1_010, 2_000] as const
const AFTER = [2_010, 3_000] as const

describe("a fault", () => {
  it("is recorded at its beginning and end, with the affected nodes", () => {
    const report = during({ _tag: "Pause", node: FOLLOWER })
    assert.deepStrictEqual(faults(report), [
      [`${NAME} is paused`, "begins", 1_000],
      [`${NAME} is paused`, "ends", 2_000]
    ])
    assert.deepStrictEqual(Scenarios.events(report.trace, "Fault")[0]!.nodes, [NAME])
  })

  it("of the leader affects the node that is the leader when it begins", () => {
    const report = withoutViolation(runWith([
      Scenarios.fault(1_000, 2_000, { _tag: "Isolate", node: "leader", direction: "both" }),
      Scenarios.fault(1_900, 2_500, { _tag: "Isolate", node: "leader", direction: "both" })
    ]))
    const begins = Scenarios.events(report.trace, "Fault").filter(({ phase }) => phase === "begins")
    const leads = Scenarios.events(report.trace, "Log").filter(({ text }) =>
      text === "is now the leader"
    )
    assert.deepStrictEqual(begins.map(({ nodes }) => nodes[0]), [leads[0]!.node, leads[1]!.node])
    assert.strictEqual(leads[0]!.node, nodeId(LEADER))
    assert.notStrictEqual(leads[1]!.node, leads[0]!.node)
    assert.strictEqual(report.marks["leader cut off"], 2)
  })

  it("of the leader does nothing if there is none", () => {
    const report = withoutViolation(
      runWith([Scenarios.fault(100, 300, { _tag: "Kill", node: "leader", while: "any" })])
    )
    assert.deepStrictEqual(faults(report), [])
  })

  it("of a candidate waits for the first one, and stops it before its requests are sent", () => {
    const report = withoutViolation(runWith([
      Scenarios.fault(1_000, 2_500, { _tag: "Pause", node: "leader" }),
      Scenarios.fault(1_000, 4_000, { _tag: "Crash", node: "candidate", while: "synced" })
    ]))
    const crash = Scenarios.events(report.trace, "Fault")
      .find(({ text }) => text.startsWith("the candidate"))!
    const candidate = Scenarios.events(report.trace, "State")
      .find(({ atMicros, state }) => atMicros > 1_000_000 && state.role === "Candidate")!
    assert.deepStrictEqual(crash.nodes, [candidate.node])
    assert.deepStrictEqual(
      Scenarios.events(report.trace, "Sent")
        .filter(({ atMicros, from, text }) =>
          atMicros > 1_000_000 && atMicros < 4_000_000 && from === candidate.node &&
          text.startsWith("vote: for me")
        ),
      []
    )
    assert.strictEqual(report.marks["candidate crashed before it asked for votes"], 1)
  })

  it("of a candidate does nothing if there is none", () => {
    const trouble = { _tag: "Crash", node: "candidate", while: "synced" } as const
    assert.deepStrictEqual(faults(during(trouble)), [])
  })

  /** Three members and a spare. At 1000 ms, the leader receives a membership change. */
  const duringChange = (change: Partial<FaultKind>, trouble: FaultKind): Report => {
    const changes = {
      _tag: "ChangeMembers",
      node: "leader",
      add: 0,
      remove: 0,
      order: [3, FOLLOWER, OTHER, LEADER],
      isLeaderFirst: false,
      ...change
    } as FaultKind
    const all = [Scenarios.fault(1_000, 1_001, changes), Scenarios.fault(1_000, 2_000, trouble)]
    return withoutViolation(runWith(all, { nodes: 4, spares: 1 }))
  }

  /** The nodes that the fault has affected. */
  const affected = (report: Report): ReadonlyArray<string> =>
    Scenarios.events(report.trace, "Fault")
      .filter(({ text }) => /newcomer|leaver|outsider/.test(text))
      .flatMap(({ nodes, phase }) => phase === "begins" ? nodes : [])

  const committed = (report: Report, node: number): ReadonlyArray<string> =>
    Scenarios.during(Scenarios.events(report.trace, "Log"), 1_000, 2_000)
      .filter((each) => each.node === nodeId(node))
      .flatMap(({ text }) => /^members are now (.*) \(entry /.exec(text)?.[1] ?? [])

  it("of a newcomer waits for a learner that becomes a voter and does not know it yet", () => {
    const report = duringChange({ add: 1 }, { _tag: "Kill", node: "newcomer", while: "any" })
    assert.deepStrictEqual(affected(report), ["n4"])
    assert.deepStrictEqual(committed(report, LEADER), [
      "n1 n2 n3, learning: n4",
      "n1 n2 n3 n4"
    ])
    assert.deepStrictEqual(committed(report, 3), ["n1 n2 n3, learning: n4"])
  })

  it("of a leaver waits for a leader that begins its own removal", () => {
    const isolate = { _tag: "Isolate", node: "leaver", direction: "out" } as const
    const report = duringChange({ remove: 1, isLeaderFirst: true }, isolate)
    assert.deepStrictEqual(affected(report), [nodeId(LEADER)])
    // No other node receives the change, so it has no effect.
    assert.deepStrictEqual(committed(report, LEADER), ["n1 n2 n3"])
  })

  it("of an outsider waits for a leader that is not a voter in either set", () => {
    const isolate = { _tag: "Isolate", node: "outsider", direction: "out" } as const
    const report = duringChange({ remove: 1, isLeaderFirst: true }, isolate)
    assert.deepStrictEqual(affected(report), [nodeId(LEADER)])
    const others = [FOLLOWER, OTHER].map(nodeId).sort().join(" ")
    assert.deepStrictEqual(committed(report, LEADER), [`${others}, jointly with n1 n2 n3`])
  })

  it("of these roles does nothing without a membership change", () => {
    for (const node of ["newcomer", "leaver", "outsider"] as const) {
      assert.deepStrictEqual(affected(duringChange({}, { _tag: "Kill", node, while: "any" })), [])
    }
  })

  it("neither begins nor ends after the liveness phase has begun", () => {
    const all = [
      Scenarios.fault(1_000, 3_000, { _tag: "Pause", node: FOLLOWER }),
      Scenarios.fault(2_500, 2_600, { _tag: "Kill", node: OTHER, while: "any" })
    ]
    const report = withoutViolation(runWith(all, { safetyMicros: 2_000_000 }))
    assert.deepStrictEqual(faults(report), [[`${NAME} is paused`, "begins", 1_000]])
  })

  it("ends for the healthy majority when the liveness phase begins", () => {
    const report = during({ _tag: "Pause", node: FOLLOWER }, { safetyMicros: 1_500_000 })
    assert.deepStrictEqual(statuses(report, FOLLOWER), [["is paused", 1_000], ["continues", 1_500]])
  })
})

describe("a cut", () => {
  it("loses all messages on its links until it ends, and none on others", () => {
    const report = during({ _tag: "Cut", links: [[LEADER, OTHER]] })
    assert.deepStrictEqual(messages(report, "Delivered", [LEADER, OTHER], IN), [])
    assert.isNotEmpty(messages(report, "Lost", [LEADER, OTHER], IN))
    for (const link of [[OTHER, LEADER], [LEADER, FOLLOWER], [FOLLOWER, LEADER]] as const) {
      assert.isNotEmpty(messages(report, "Delivered", link, IN))
      assert.deepStrictEqual(messages(report, "Lost", link, IN), [])
    }
    assert.isNotEmpty(messages(report, "Delivered", [LEADER, OTHER], AFTER))
    assert.strictEqual(report.marks["link cut one way"], 1)
  })

  it("in both directions is not counted as a one-way cut", () => {
    const report = during({ _tag: "Cut", links: Scenarios.linksBetween(FOLLOWER, OTHER) })
    assert.isUndefined(report.marks["link cut one way"])
  })

  it("that overlaps another ends with the later one", () => {
    const cut: FaultKind = { _tag: "Cut", links: [[LEADER, OTHER]] }
    const report = withoutViolation(
      runWith([Scenarios.fault(1_000, 2_000, cut), Scenarios.fault(1_500, 2_500, cut)])
    )
    assert.deepStrictEqual(messages(report, "Delivered", [LEADER, OTHER], [1_010, 2_500]), [])
    assert.isNotEmpty(messages(report, "Delivered", [LEADER, OTHER], [2_510, 3_000]))
  })
})

describe("an isolation", () => {
  it.each(
    [
      ["both", true, true],
      ["in", true, false],
      ["out", false, true]
    ] as const
  )("in direction %s", (direction, losesWhatItIsSent, losesWhatItSends) => {
    const report = during({ _tag: "Isolate", node: FOLLOWER, direction })
    for (const other of [OTHER, LEADER]) {
      const lost = [[other, FOLLOWER], [FOLLOWER, other]] as const
      for (
        const [link, isLost] of [[lost[0], losesWhatItIsSent], [lost[1], losesWhatItSends]] as const
      ) {
        if (isLost) assert.deepStrictEqual(messages(report, "Delivered", link, IN), [])
        else assert.deepStrictEqual(messages(report, "Lost", link, IN), [])
      }
    }
    assert.deepStrictEqual(messages(report, "Lost", [LEADER, OTHER], IN), [])
    assert.isNotEmpty(messages(report, "Delivered", [LEADER, FOLLOWER], AFTER))
  })
})

describe("a clog", () => {
  it("delays all messages on its links, and delivers them at once at its end", () => {
    const report = during({ _tag: "Clog", links: [[LEADER, OTHER]] })
    assert.deepStrictEqual(messages(report, "Delivered", [LEADER, OTHER], IN), [])
    assert.isNotEmpty(messages(report, "Sent", [LEADER, OTHER], IN))
    assert.deepStrictEqual(messages(report, "Lost", [LEADER, OTHER], [0, 3_000]), [])
    assert.isAbove(messages(report, "Delivered", [LEADER, OTHER], [2_000, 2_001]).length, 5)
    assert.strictEqual(report.marks["clog released"], 1)
  })
})

describe("an echo", () => {
  it("delivers all messages again at its end, and loses none", () => {
    const report = during({ _tag: "Echo", links: [[LEADER, OTHER]] })
    const count = (tag: "Sent" | "Delivered" | "Lost", span: readonly [number, number]) =>
      messages(report, tag, [LEADER, OTHER], span).length
    assert.strictEqual(count("Lost", [0, 3_000]), 0)
    assert.isAbove(count("Delivered", [2_000, 2_001]), 5)
    assert.strictEqual(report.marks["old messages delivered again"], 1)
  })
})

describe("a process", () => {
  it.each<readonly [FaultKind, string]>([
    [{ _tag: "Crash", node: FOLLOWER, while: "any" }, "loses power"],
    [{ _tag: "Kill", node: FOLLOWER, while: "any" }, "is killed"]
  ])("that is stopped by $_tag ends at once, and restarts when the fault ends", (trouble, why) => {
    const report = during(trouble)
    assert.deepStrictEqual(statuses(report, FOLLOWER).slice(0, 2), [
      [why, 1_000],
      ["starts", 2_000]
    ])
    assert.deepStrictEqual(messages(report, "Sent", [FOLLOWER, LEADER], [1_000, 2_000]), [])
    assert.deepStrictEqual(messages(report, "Delivered", [LEADER, FOLLOWER], [1_000, 2_000]), [])
  })

  it.each(["Crash", "Kill"] as const)(
    "that is stopped by %s while writing ends during a sync",
    async (_tag) => {
      await fc.assert(
        fc.property(fc.integer({ min: 1, max: 1_000 }), (seed) => {
          const schedule = { _tag: "Random" } as const
          const report = during({ _tag, node: "leader", while: "writing" }, { seed, schedule })
          const [begun] = Scenarios.events(report.trace, "Fault")
          const node = Number(begun!.nodes[0]!.slice(1)) - 1
          const [[, gone], [starts, startsAt]] = statuses(report, node) as [
            readonly [string, number],
            readonly [string, number]
          ]
          assert.isAtLeast(gone, 1_000)
          assert.isBelow(gone, 1_200)
          assert.deepStrictEqual([starts, startsAt], ["starts", 2_000])
          assert.strictEqual(report.marks["crash while writing"], 1)
        }),
        { numRuns: 2 }
      )
    }
  )

  it("that shuts down answers its requests first, and restarts when the fault ends", () => {
    const report = during({ _tag: "Stop", node: LEADER })
    const all = statuses(report, LEADER)
    assert.deepStrictEqual(all.map(([why]) => why), [
      "is asked to stop",
      "has stopped",
      "starts",
      "is up"
    ])
    assert.deepStrictEqual([all[0]![1], all[2]![1]], [1_000, 2_000])
    assert.strictEqual(report.marks["node stopped gracefully"], 1)
  })

  it("that is paused does nothing, and then receives the messages that have arrived", () => {
    const report = during({ _tag: "Pause", node: LEADER })
    assert.deepStrictEqual(statuses(report, LEADER), [["is paused", 1_000], ["continues", 2_000]])
    for (const other of [OTHER, FOLLOWER]) {
      assert.deepStrictEqual(messages(report, "Sent", [LEADER, other], [1_000, 2_000]), [])
      assert.deepStrictEqual(messages(report, "Delivered", [other, LEADER], IN), [])
    }
    // Only the node that has started an election has sent anything.
    const late = (from: number) => messages(report, "Delivered", [from, LEADER], [2_000, 2_001])
    assert.isNotEmpty([FOLLOWER, OTHER].flatMap(late))
    assert.strictEqual(report.marks["process paused"], 1)
  })

  it.each<readonly [string, FaultKind, string]>([
    ["down", { _tag: "Kill", node: FOLLOWER, while: "any" }, "starts"],
    ["paused", { _tag: "Pause", node: FOLLOWER }, "continues"]
  ])("that is %s because of two faults continues when both have ended", (_, trouble, back) => {
    const report = withoutViolation(
      runWith([Scenarios.fault(1_000, 2_000, trouble), Scenarios.fault(1_500, 2_500, trouble)])
    )
    assert.deepStrictEqual(
      statuses(report, FOLLOWER).filter(([why]) => why === back),
      [[back, 2_500]]
    )
  })

  it("that is killed during a pause does not return when the pause ends", () => {
    const report = withoutViolation(runWith([
      Scenarios.fault(1_000, 1_800, { _tag: "Pause", node: FOLLOWER }),
      Scenarios.fault(1_500, 2_500, { _tag: "Crash", node: FOLLOWER, while: "any" })
    ]))
    assert.deepStrictEqual(statuses(report, FOLLOWER).map(([why]) => why), [
      "is paused",
      "loses power",
      "starts",
      "is up"
    ])
  })
})

describe("a disk", () => {
  it("that stalls makes nothing durable until the fault ends", () => {
    const report = during({ _tag: "Stall", node: FOLLOWER })
    const acknowledged = (range: readonly [number, number]) =>
      messages(report, "Sent", [FOLLOWER, LEADER], range)
        .filter((event) => event._tag === "Sent" && event.text.includes("accepted: all up to"))
    assert.deepStrictEqual(acknowledged(IN), [])
    assert.isNotEmpty(acknowledged([2_000, 2_100]))
  })

  it("that is full stops its node, which restarts when there is space", () => {
    const report = during({ _tag: "Full", node: FOLLOWER, bytes: 100 })
    const [[why, stopped], [starts, again]] = statuses(report, FOLLOWER) as [
      [string, number],
      [string, number]
    ]
    assert.match(why, /full|space/)
    assert.isBelow(stopped, 1_500)
    assert.deepStrictEqual([starts, again], ["starts", 2_000])
    assert.strictEqual(report.marks["full disk stopped the node"], 1)
  })

  it("whose sync fails stops its node, which restarts when the fault ends", () => {
    const report = during({ _tag: "SyncError", node: FOLLOWER })
    const all = statuses(report, FOLLOWER)
    assert.isBelow(all[0]![1], 1_200)
    assert.deepStrictEqual(all.slice(1).map(([why]) => why), ["starts", "is up"])
    assert.strictEqual(report.marks["fsync failed and stopped the node"], 1)
  })

  it("with a flipped bit is refused by its node", () => {
    const report = during({ _tag: "Rot", node: FOLLOWER })
    const all = statuses(report, FOLLOWER)
    assert.deepStrictEqual(all.slice(0, 2), [["loses power", 1_000], ["starts", 2_000]])
    assert.strictEqual(all.length, 3)
    assert.strictEqual(report.marks["damaged log refused"], 1)
    const last = Scenarios.events(report.trace, "Process").filter(({ node }) => node === NAME).at(
      -1
    )
    assert.strictEqual(last!.status, "Failed")
  })

  it("with a misdirected write is refused by its node, unless nothing has changed", () => {
    const refusals = [1, 2].map((seed) => {
      const schedule = { _tag: "Random" } as const
      const fault = Scenarios.fault(2_500, 2_600, { _tag: "Misdirect", node: FOLLOWER })
      const report = withoutViolation(runWith([fault], { seed, schedule }))
      assert.deepStrictEqual(statuses(report, FOLLOWER)[0], ["loses power", 2_500])
      return report.marks["damaged log refused"] ?? 0
    })
    assert.include(refusals, 1)
  })

  it("that is wiped is empty afterwards, and the other nodes refuse its node", () => {
    const report = during({ _tag: "Wipe", node: FOLLOWER })
    assert.deepStrictEqual(statuses(report, FOLLOWER).map(([why]) => why), [
      "loses power",
      "starts",
      "is up"
    ])
    assert.deepStrictEqual(messages(report, "Delivered", [LEADER, FOLLOWER], [1_000, 3_000]), [])
    assert.deepStrictEqual(messages(report, "Delivered", [FOLLOWER, LEADER], [1_010, 3_000]), [])
    assert.isNotEmpty(messages(report, "Lost", [LEADER, FOLLOWER], AFTER))
    assert.isAtLeast(report.marks["wiped disk refused"] ?? 0, 1)
  })
})

describe("a data folder that is restored from a copy", () => {
  const start = { featureLevel: FeatureLevel.NEWEST, electionTimeoutMillis: 300 }
  const restore = Scenarios.fault(1_000, 2_020, { _tag: "Restore", node: FOLLOWER })
  const restart = Scenarios.fault(1_200, 1_300, { _tag: "Kill", node: FOLLOWER, while: "any" })
  const run = (...faults: ReadonlyArray<Fault>): Report =>
    withoutViolation(runWith([restore, ...faults], { starts: [[start], [start], [start]] }))
  const isRestored = (report: Report): boolean =>
    statuses(report, FOLLOWER).some(([why]) => why.includes("replaced by the copy"))

  it("is refused by all nodes if they have met a later process", () => {
    const report = run(restart)
    assert.isTrue(isRestored(report))
    for (const other of [LEADER, OTHER]) {
      assert.deepStrictEqual(messages(report, "Delivered", [FOLLOWER, other], [2_050, 3_000]), [])
    }
    assert.isUndefined(report.marks["old copy recognised by the leader"])
  })

  it("is refused by the leader if it was copied while its last process ran", () => {
    const report = run()
    assert.strictEqual(report.marks["old copy recognised by the leader"], 1)
    assert.deepStrictEqual(messages(report, "Delivered", [FOLLOWER, LEADER], [2_300, 3_000]), [])
    assert.isAtLeast(report.marks["old copy refused"] ?? 0, 1)
  })

  it("is left alone while a node could not recognise the copy", () => {
    const away = Scenarios.fault(1_100, 3_500, { _tag: "Kill", node: OTHER, while: "any" })
    assert.isFalse(isRestored(run(restart, away)))
  })
})

describe("a jump of the wall clock", () => {
  it("is recorded, and has no effect on a follower", () => {
    const [calm, jumped] = [runWith([]), during({ _tag: "Jump", node: FOLLOWER, millis: -60_000 })]
    // The follower reports its clock when another node asks for it.
    const withoutClock = (text: string) => text.replaceAll(/clock: \d+/g, "clock")
    const sent = ({ trace }: Report) =>
      Scenarios.events(trace, "Sent").map((
        each
      ) => [each.atMicros, each.id, withoutClock(each.text)])
    assert.deepStrictEqual(sent(jumped), sent(calm))
    assert.strictEqual(jumped.marks["clock jumped back"], 1)
    assert.strictEqual(faults(jumped).length, 2)
  })

  it("back on the leader does not change replies, and each write still follows a time", () => {
    const [calm, jumped] = [runWith([]), during({ _tag: "Jump", node: LEADER, millis: -60_000 })]
    const answered = ({ trace }: Report) =>
      Scenarios.events(trace, "Answered").map(({ operation, text }) => [operation, text])
    const lastIndex = ({ trace }: Report) =>
      Math.max(...Scenarios.events(trace, "State").map(({ state }) => state.last))
    assert.deepStrictEqual(answered(jumped), answered(calm))
    assert.strictEqual(lastIndex(jumped), lastIndex(calm))
  })
})

describe("the descriptions of faults", () => {
  it("are different for each kind", () => {
    const links = [[0, 1]] as const
    const all: ReadonlyArray<FaultKind> = [
      { _tag: "Cut", links },
      { _tag: "Clog", links },
      { _tag: "Echo", links },
      { _tag: "Isolate", node: 0, direction: "both" },
      { _tag: "Isolate", node: 0, direction: "in" },
      { _tag: "Isolate", node: 0, direction: "out" },
      { _tag: "Crash", node: 0, while: "any" },
      { _tag: "Crash", node: 0, while: "writing" },
      { _tag: "Kill", node: 0, while: "any" },
      { _tag: "Kill", node: 0, while: "writing" },
      { _tag: "Stop", node: 0 },
      { _tag: "Pause", node: 0 },
      { _tag: "Stall", node: 0 },
      { _tag: "Full", node: 0, bytes: 9 },
      { _tag: "SyncError", node: 0 },
      { _tag: "Jump", node: 0, millis: 9 },
      { _tag: "Transfer", node: 0, to: "chosen" },
      { _tag: "Transfer", node: 0, to: 1 },
      { _tag: "ChangeMembers", node: 0, add: 1, remove: 0, order: [], isLeaderFirst: false },
      { _tag: "ChangeMembers", node: 0, add: 1, remove: 2, order: [], isLeaderFirst: false },
      { _tag: "ChangeMembers", node: 0, add: 0, remove: 2, order: [], isLeaderFirst: false },
      { _tag: "Rot", node: 0 },
      { _tag: "Misdirect", node: 0 },
      { _tag: "Wipe", node: 0 },
      { _tag: "Restore", node: 0 },
      { _tag: "Pause", node: "leader" }
    ]
    const words = all.map(FaultText.describe)
    assert.strictEqual(new Set(words).size, all.length)
    for (const each of words.slice(0, -1)) assert.include(each, "n1")
    assert.include(words.at(-1), "the leader")
  })
})
