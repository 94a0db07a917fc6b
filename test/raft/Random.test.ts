/**
 * Sends random events to a node, valid or not, in any order, and checks its invariants.
 * RAFTCACHE_RANDOM_SEQUENCES is the number of sequences, RAFTCACHE_RANDOM_SEED the first seed.
 */
import { describe, it } from "@effect/vitest"
import type { State } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import { runs } from "../Long.ts"
import { turn } from "../Turn.ts"
import * as DeepFreeze from "./DeepFreeze.ts"
import * as Fixtures from "./Fixtures.ts"
import { insist } from "./Insist.ts"
import * as Invariants from "./Invariants.ts"
import * as RandomEvents from "./RandomEvents.ts"
import { Rng } from "./Rng.ts"

const SEQUENCES = Number(process.env["RAFTCACHE_RANDOM_SEQUENCES"] ?? runs(3_000))
const FIRST_SEED = Number(process.env["RAFTCACHE_RANDOM_SEED"] ?? 1)
const EVENTS = 20

const tight = {
  ...States.defaultLimits,
  appendBytes: 70,
  inflightAppends: 2,
  inflightBytes: 100,
  uncommittedBytes: 150,
  applyBytes: 70,
  snapshotEntries: 2,
  trailingEntries: 1,
  chunkBytes: 1,
  inflightChunkBytes: 2,
  windowsBytes: 100,
  narrowRoundTicks: 2,
  clockDriftPercent: 25
}

/** If the node is a leader, also returns it in each stage of a membership change. */
const changing = (state: State): ReadonlyArray<State> => {
  if (state.role !== "Leader" || state.commit < state.termStart) return []
  const { config: { id }, configuration: { voters } } = state
  const peers = [...voters.filter((voter) => voter !== id), "m1"]
  const held = (start: State): State =>
    Fixtures.run(
      start,
      Fixtures.persisted(start.seq),
      ...peers.map((peer) =>
        Fixtures.receive(peer, Fixtures.accepted(start.term, start.log.last, start.round))
      )
    )[0]
  const [learning] = Fixtures.run(state, {
    _tag: "ChangeMembership",
    ref: 0,
    add: [{ id: "m1", address: "" }],
    remove: voters.slice(1, 2),
    expected: undefined
  })
  const begun = held(learning)
  const joint = held(Fixtures.run(begun, Fixtures.tick(2))[0])
  return [learning, begun, joint, held(joint)]
}

const starts: ReadonlyArray<State> = [
  ["n1"],
  ["n1", "n2"],
  ["n1", "n2", "n3"],
  ["n1", "n2", "n3", "n4", "n5"]
].flatMap((voters) =>
  [
    { voters },
    { voters, log: [1, 1, 2, 4], term: 4, limits: tight },
    { voters, log: [1, 1, 2, 4], term: 4, limits: { ...tight, aheadBytes: 70 } }
  ].flatMap((situation) => [
    Fixtures.node(situation),
    Fixtures.lonely(situation),
    ...(voters.length === 1 ? [] : [Fixtures.follower({ ...situation, vote: "n2" })]),
    Fixtures.candidate(situation),
    Fixtures.elected(situation),
    Fixtures.leader(situation)
  ])
).flatMap((state) => [state, ...changing(state)])

const runSequence = (seed: number): void => {
  const rng = new Rng(seed)
  let state = rng.pick(starts)
  const open = new Set(state.change === undefined ? [] : [state.change.ref])
  let lastRef = 0
  const newRef = (): number => {
    open.add(++lastRef)
    return lastRef
  }
  for (let i = 0; i < EVENTS; i++) {
    const event = RandomEvents.draw(rng, state, newRef)
    const [next, actions] = DeepFreeze.step(state, event)
    Invariants.check(state, next, actions)
    for (const action of actions) {
      if (action._tag === "Reply") insist(open.delete(action.ref), "one answer to each ref")
    }
    state = next
  }
}

/** Each batch is a test of its own, so that the test runner shows the progress. */
const BATCH_SEQUENCES = 10_000

const SEQUENCES_A_TURN = 100

const batches = Array.from(
  { length: Math.ceil(SEQUENCES / BATCH_SEQUENCES) },
  (_, batch) => FIRST_SEED + batch * BATCH_SEQUENCES
)

describe("a step", () => {
  it.each(batches)("never throws and keeps all invariants for any event, from seed %i on", {
    timeout: 1e9
  }, async (first) => {
    const end = Math.min(first + BATCH_SEQUENCES, FIRST_SEED + SEQUENCES)
    for (let seed = first; seed < end; seed++) {
      if (seed % SEQUENCES_A_TURN === 0) await turn()
      try {
        runSequence(seed)
      } catch (cause) {
        const repeat = `RAFTCACHE_RANDOM_SEED=${seed} RAFTCACHE_RANDOM_SEQUENCES=1`
        throw new Error(`${repeat} repeats it: ${cause}`, { cause })
      }
    }
  })
})
