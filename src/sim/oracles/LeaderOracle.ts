/**
 * Checks the invariants that concern only leaders: what they commit, what they assume about the
 * logs of their followers, and which rounds they take as confirmed.
 */
import * as Log from "../../raft/Log.ts"
import type * as Raft from "../../raft/Raft.ts"
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { DurableState } from "./DurableState.ts"

/**
 * Checks that a leader does not commit entries of earlier terms by counting their copies, but only
 * together with an entry of its own term (thesis 3.6.2, figure 3.7).
 */
export const checkOwnTermCommit = (
  world: World,
  node: number,
  before: State,
  state: State
): void => {
  const { commit, log, term } = state
  const committed = Log.termAt(log, commit)
  if (before.term !== term || commit === before.commit || committed === term) return
  world.violate(
    "own-term-commit",
    `${nodeId(node)}, leader of term ${term}, has committed entry ${commit} of term ` +
      `${committed}, but no entry of its own term`
  )
}

/**
 * Checks the match index that a leader has for each follower: the entries up to this index must be
 * on the follower's disk, and the index must not decrease within a term.
 */
export const checkProgress = (
  world: World,
  node: number,
  before: State | undefined,
  { log, progress, role, term }: State,
  durableOf: (peer: string) => DurableState
): void => {
  for (const peer in progress) {
    const { match, next } = progress[peer]!
    const durable = durableOf(peer)
    const isSameTerm = before?.role === role && before.term === term
    const known = isSameTerm && before.parting[peer] === undefined
      ? before.progress[peer]?.match ?? 0
      : 0
    if (match < known && !durable.hasRejoined && !durable.wasWiped) {
      world.violate(
        "progress",
        `${nodeId(node)} has lowered the match index of ${peer} from ${known} to ${match}`
      )
    }
    if (match >= next) {
      world.violate(
        "progress",
        `${nodeId(node)} is about to send ${peer} entries that ${peer} already has`
      )
    }
    // Skip followers whose logs may legitimately differ: a later leader has replaced their entries,
    // their disk was replaced, or a power cut has removed the end of their log.
    const hasLost = durable.wasWiped || durable.hasLostEntries
    if (durable.hardState.term > term || hasLost) continue
    if (match >= log.base.index && durable.termAt(match) !== Log.termAt(log, match)) {
      world.violate(
        "progress",
        `${nodeId(node)}, leader of term ${term}, believes that ${peer} holds all entries up ` +
          `to ${match}, but they are not all on the disk of ${peer}`
      )
    }
  }
}

/**
 * Checks that a leader takes a round of heartbeats as confirmed, for its lease or for a read, only
 * if a majority of each set of voters has answered it. The majority is counted here a second time.
 * `sentRound` is the highest round that a node has named in a message of this term.
 */
export const checkConfirmed = (
  world: World,
  node: number,
  before: State,
  state: State,
  sentRound: (id: string) => number
): void => {
  if (before.term !== state.term || before.configuration !== state.configuration) return
  const { config, configuration: { outgoing, voters }, progress } = state
  const roundOf = (id: string): number => {
    const round = progress[id]?.round ?? 0
    // A follower may have answered just before its progress was reset (replication/LostEntries.ts).
    return round < (before.progress[id]?.round ?? 0)
      ? sentRound(id)
      : Math.min(round, sentRound(id))
  }
  const isConfirmed = (round: number): boolean =>
    [voters, outgoing].every((set) => {
      const answered = set.filter((id) => id === config.id || roundOf(id) >= round)
      return set.length === 0 || 2 * answered.length > set.length
    })
  const ended = [
    ...before.rounds.filter(({ round }) => round < (state.rounds[0]?.round ?? Infinity)),
    ...before.reads.filter(({ round }) => round < (state.reads[0]?.round ?? Infinity))
  ]
  const wrong = ended.find(({ round }) => !isConfirmed(round))
  if (wrong === undefined) return
  world.violate(
    "confirmed-by-majority",
    `${nodeId(node)}, leader of term ${state.term}, takes round ${wrong.round} as confirmed, ` +
      "but no majority of its voters has answered it"
  )
}

/**
 * Returns a function that does what `step` does. It checks that a leader answers a follower's
 * request for a read index without a round only if the two are a majority in one term.
 */
export const watchReadIndexes =
  (world: World, step: typeof Raft.step): typeof Raft.step => (before, event) => {
    const stepped = step(before, event)
    if (event._tag !== "Receive" || event.message._tag !== "ReadIndexRequest") return stepped
    const [{ config, configuration: { outgoing, voters }, term }, actions] = stepped
    const { from, message: { id } } = event
    const isGranted = actions.some((action) =>
      action._tag === "Send" && action.message._tag === "ReadIndexGranted" &&
      action.to === from && action.message.id === id
    )
    if (!isGranted) return stepped
    world.marks.hit("read confirmed by its own question")
    const witnesses = event.message.term === term ? [config.id, from] : [config.id]
    const isMajorityOf = (set: ReadonlyArray<string>): boolean =>
      set.length === 0 || 2 * set.filter((voter) => witnesses.includes(voter)).length > set.length
    if (isMajorityOf(voters) && isMajorityOf(outgoing)) return stepped
    world.violate(
      "confirmed-by-majority",
      `${config.id}, leader of term ${term}, confirms a read of ${from} without a round, ` +
        `although only ${witnesses.join(" and ")} can be known to be in that term`
    )
    return stepped
  }
