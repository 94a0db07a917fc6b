import { assert, describe, it } from "@effect/vitest"
import {
  accepted,
  actionsOf,
  append,
  applied,
  apply,
  becameFollower,
  command,
  follower,
  hardState,
  id,
  leader,
  leaderKnown,
  node,
  notLeader,
  persist,
  persisted,
  propose,
  receive,
  reply,
  run,
  sendAll
} from "../Fixtures.ts"

const equal = assert.deepStrictEqual

const committed = (ref: number, index: number) => reply(ref, { _tag: "Committed", index })
const overloaded = (ref: number) => reply(ref, { _tag: "Overloaded" })
const unknown = (ref: number) => reply(ref, { _tag: "Unknown" })

/** An entry with a command of one byte has 33 bytes. */
const limited = (uncommittedBytes: number) =>
  leader({ limits: { ...node().config.limits, uncommittedBytes } })

describe("commands", () => {
  it("are appended to the log in order, in one write", () => {
    const entries = [command(1, 2, 7), command(1, 3, 8)]
    equal(actionsOf(leader(), propose(7, 8)), [
      persist(3, { append: entries }),
      ...sendAll(append(1, id(1, 1), entries, 1))
    ])
  })

  it("are answered in order when they are applied, regardless of batches", () => {
    const start = run(leader(), propose(5, 6), propose(7), persisted(4))[0]
    const [state, actions] = run(start, receive("n2", accepted(1, 4)), applied(3))
    equal(actions, [committed(5, 2), committed(6, 3)])
    equal(actionsOf(state, applied(4)), [committed(7, 4)])
  })

  it("are answered separately if only a part of their batch is applied", () => {
    const start = run(leader(), propose(5, 6), persisted(3), receive("n2", accepted(1, 3)))[0]
    const [state, actions] = run(start, applied(2))
    equal(actions, [committed(5, 2)])
    equal(actionsOf(state, applied(2)), [])
    equal(actionsOf(state, applied(3)), [committed(6, 3)])
  })

  it("are refused by a node that is not the leader, with the leader's id if it is known", () => {
    equal(actionsOf(node(), propose(7, 8)), [reply(7, notLeader()), reply(8, notLeader())])
    equal(actionsOf(follower(), propose(7)), [reply(7, notLeader("n2"))])
  })

  it("have an unknown outcome when the leader is deposed: they may still be committed", () => {
    const start = run(leader(), propose(7, 8), persisted(3), receive("n2", accepted(1, 2)))[0]
    equal(actionsOf(start, receive("n3", append(2, id(1, 2)))), [
      persist(4, { hardState: hardState(2) }),
      unknown(7),
      unknown(8),
      becameFollower(2, "n3 is in term 2"),
      leaderKnown(2, "n3")
    ])
  })

  it("are not answered again when they are applied after the leader was deposed", () => {
    const start = run(leader(), propose(7), persisted(3), receive("n2", accepted(1, 2)))[0]
    equal(start.applying, 2)
    equal(actionsOf(start, receive("n3", append(2, id(1, 2))), applied(2)), [])
  })

  it("can be an empty list", () => {
    equal(actionsOf(leader(), propose()), [])
    equal(actionsOf(node(), propose()), [])
  })
})

describe("commands beyond the limit of uncommitted bytes", () => {
  it("are refused, together with all later commands of the batch", () => {
    const entry = command(1, 2, 1)
    const small = { ref: 1, bytes: Uint8Array.of(1) }
    const large = { ref: 2, bytes: new Uint8Array(60) }
    const [, actions] = run(limited(70), {
      _tag: "Propose",
      items: [small, large, { ...small, ref: 3 }]
    })
    equal(actions, [
      persist(3, { append: [entry] }),
      overloaded(2),
      overloaded(3),
      ...sendAll(append(1, id(1, 1), [entry], 1))
    ])
  })

  it("are refused until earlier commands are committed", () => {
    const start = run(limited(66), propose(7), propose(8))[0]
    equal(actionsOf(start, propose(9)), [overloaded(9)])
    const [state] = run(start, persisted(3), receive("n2", accepted(1, 2)))
    equal(state.uncommittedBytes, 33)
    equal(actionsOf(state, propose(9))[0], persist(5, { append: [command(1, 4, 9)] }))
  })

  it("are accepted if nothing else is uncommitted", () => {
    const entry = command(1, 2, 7)
    equal(actionsOf(limited(1), propose(7, 8)), [
      persist(3, { append: [entry] }),
      overloaded(8),
      ...sendAll(append(1, id(1, 1), [entry], 1))
    ])
  })

  it("are accepted together, beyond the limit, if nothing else is uncommitted", () => {
    const entries = [command(1, 2, 7), command(1, 3, 8)]
    equal(actionsOf(limited(1), { ...propose(7, 8, 9), together: 2 }), [
      persist(3, { append: entries }),
      overloaded(9),
      ...sendAll(append(1, id(1, 1), entries, 1))
    ])
  })

  it("are refused together if only some of those that belong together fit", () => {
    const [state, actions] = run(limited(66), propose(7), { ...propose(8, 9), together: 2 })
    equal(actions, [overloaded(8), overloaded(9)])
    equal(state.uncommittedBytes, 33)
  })

  it("leave no uncommitted bytes after they are committed", () => {
    const [state, actions] = run(
      limited(66),
      propose(7, 8),
      persisted(3),
      receive("n2", accepted(1, 3))
    )
    equal(actions.at(-1), apply(command(1, 2, 7), command(1, 3, 8)))
    equal(state.uncommittedBytes, 0)
  })
})
