/** Whether a load balancer should send clients to a node: the answer of `/readyz`. */
import { Effect, Option } from "effect"
import * as ComparisonRules from "../../node/checks/ComparisonRules.js"
import type { Node, ReadOutcome, Refused } from "../../node/Node.js"

/** A ready node serves a linearizable read in this time. */
export const READ_MILLIS = 1_000

const refusals: Readonly<Record<Refused["reason"], string>> = {
  NoLeader: "there is no leader",
  Overloaded: "too many requests are pending",
  Behind: "this node has not caught up with the leader",
  Stopping: "this node is stopping"
}

/**
 * Why the node is not ready, or nothing if it is. All nodes run a long script at the same time, so
 * one that `hasServed` since its start stays ready while the replies to its requests will come.
 */
export const obstacle = (
  node: Pick<Node["Type"], "read" | "status">,
  hasServed: boolean
): Effect.Effect<Option.Option<string>> =>
  Effect.gen(function*() {
    const { comparing, id, membership } = node.status()
    if (!membership.members.some((member) => member.id === id && member.role === "Voter")) {
      return Option.some("this node is not a voter")
    }
    if (comparing?.last?.outvoted.includes(id)) {
      return Option.some(ComparisonRules.describe(comparing.last))
    }
    const outcome = yield* Effect.timeoutOption(
      Effect.async<ReadOutcome>((resume) => node.read((each) => resume(Effect.succeed(each)))),
      READ_MILLIS
    )
    if (Option.isNone(outcome)) {
      const { busy, leader, suspendsTimeouts } = node.status()
      if (hasServed && suspendsTimeouts === true) return Option.none()
      const slow = busy ?? `a read takes over ${READ_MILLIS} ms`
      return Option.some(leader === undefined ? refusals.NoLeader : slow)
    }
    const read = outcome.value
    return read._tag === "Readable" ? Option.none() : Option.some(refusals[read.reason])
  })
