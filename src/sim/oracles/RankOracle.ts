/**
 * Checks that of two nodes that ask for pre-votes at once, the lower rank gives way
 * (raft/election/Rank.ts). It takes the ranks from the requests of the two nodes.
 */
import type { NodeId } from "../../raft/Event.ts"
import type { PreVoteRequest } from "../../raft/Message.ts"
import type * as Raft from "../../raft/Raft.ts"
import type { World } from "../engine/World.ts"

/** Positive if the first request has the more up-to-date log. */
const compareLogs = ({ last: one }: PreVoteRequest, { last: other }: PreVoteRequest): number =>
  one.term - other.term || one.index - other.index

/** Returns a function that does what `step` does for one process, and checks each step. */
export const watch = (world: World, step: typeof Raft.step): typeof Raft.step => {
  let own: PreVoteRequest | undefined
  /** A rival of a higher rank that has got this node's pre-vote since the node has sent `own`. */
  let rival: NodeId | undefined
  return (before, event) => {
    const stepped = step(before, event)
    const { id } = before.config
    const received = event._tag === "Receive" ? event : undefined
    for (const action of stepped[1]) {
      const sent = action._tag === "Send" ? action.message : undefined
      if (sent?._tag === "PreVoteRequest") [own, rival] = [sent, undefined]
      if (sent?._tag === "PreVoteResponse" && sent.granted && own !== undefined) {
        if (received?.message._tag !== "PreVoteRequest") continue
        const order = compareLogs(received.message, own)
        if (order < 0 || (order === 0 && received.from > id)) continue
        if (before.role === "PreCandidate") world.marks.hit("pre-candidate gave way")
        rival = received.from
      }
      const isCandidate = action._tag === "Observe" && action.observation._tag === "BecameCandidate"
      if (isCandidate && rival !== undefined && received?.message._tag === "PreVoteResponse") {
        world.violate(
          "lower-rank-gives-way",
          `${id} starts an election, although ${rival} goes first and has got its pre-vote`
        )
      }
    }
    return stepped
  }
}
