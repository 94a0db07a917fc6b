/**
 * The feeds of changes of a node. A feed keeps only its place in the node's history of changes
 * (kv/store/ChangeReader.ts), so that no changes pile up in memory if it is read slowly.
 */
import * as Command from "../../contract/Command.ts"
import * as OverdueKeys from "../../kv/commands/OverdueKeys.ts"
import { LOST } from "../../kv/store/ChangeHistory.ts"
import * as ChangeReader from "../../kv/store/ChangeReader.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Node } from "../../node/Node.ts"
import * as Log from "../../raft/Log.ts"
import type { Access, Answer, Cancel, Feed, Start } from "../Access.ts"
import * as StoreReads from "./StoreReads.ts"

export type Source = Pick<Node["Service"], "historyId" | "read" | "state" | "status" | "write">

const feedOf = (node: Source, reader: ChangeReader.ChangeReader, start: Start): Feed => {
  let cancel: Cancel | undefined
  let isClosed = false
  return {
    start,
    next: (answer) => {
      // Go by the log's clock alone: the change of a key that is hidden would never be delivered.
      cancel = reader.wait(() =>
        node.read((outcome) => {
          if (isClosed) return
          if (outcome._tag === "Refused") return answer(outcome)
          answer({
            _tag: "Answered",
            result: { history: node.historyId(), changes: reader.read() }
          })
        }, "stale")
      )
    },
    close: () => {
      isClosed = true
      cancel?.()
    }
  }
}

/**
 * Finds the log index after which a feed begins that is opened now. A write that begins later gets
 * a higher index than any that is committed. A node that has no committed entry of its term may not
 * know how much of its own log is committed, so it marks the start with an empty entry.
 */
const markNow = (node: Source, answer: Answer<number>): void => {
  const { commit, leader, log, term } = node.state()
  if (leader !== undefined && Log.termAt(log, commit) === term) {
    return answer({ _tag: "Answered", result: commit })
  }
  node.write(Command.encode({ _tag: "Transaction", watched: [], calls: [] }), (outcome) => {
    if (outcome._tag === "Done") answer({ _tag: "Answered", result: outcome.index })
    else answer(outcome._tag === "Refused" ? outcome : { _tag: "Refused", reason: "NoLeader" })
  })
}

export const follow = (node: Source, store: Store): Access["follow"] =>
  function open(prefix, start, answer) {
    if (start._tag === "Now") {
      return markNow(node, (mark) =>
        mark._tag === "Answered"
          ? open(prefix, { _tag: "After", index: mark.result }, answer)
          : answer(mark))
    }
    const { history: changes } = store
    if (changes === undefined) {
      throw new Error("this node has no change history, so it cannot serve a change stream")
    }
    const look = (): Feed => {
      // The feed may begin with all keys, and those must not have expired.
      OverdueKeys.meetAll(store)
      const applied = { history: node.historyId(), index: node.status().appliedIndex }
      const from = start._tag === "After"
        ? { ...start, history: start.history ?? applied.history }
        : undefined
      const place = from === undefined ? LOST : ChangeReader.placeOf(changes, from, applied)
      const reader = new ChangeReader.ChangeReader(store, changes, prefix, place)
      return feedOf(node, reader, from ?? start)
    }
    // Wait until this node has applied every acknowledged write, because the position may come from
    // a node that was ahead of this one.
    StoreReads.read(node, store.overdue, look, { mode: "linearizable" }, undefined, answer)
  }
