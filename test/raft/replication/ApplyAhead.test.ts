/** A node that applies committed entries before its own fsync (`Limits.aheadBytes`). */
import { describe, expect, it } from "vitest"
import type { Action } from "../../../src/raft/Action.ts"
import * as Durability from "../../../src/raft/Durability.ts"
import * as DiskStall from "../../../src/raft/election/DiskStall.ts"
import * as Entries from "../../../src/raft/Entry.ts"
import type { Event } from "../../../src/raft/Event.ts"
import { BULK_BYTES } from "../../../src/raft/Limits.ts"
import type { Message } from "../../../src/raft/Message.ts"
import * as ApplyAhead from "../../../src/raft/replication/ApplyAhead.ts"
import type { Limits, State } from "../../../src/raft/State.ts"
import { defaultLimits } from "../../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  apply,
  command,
  elected,
  follower,
  heartbeat,
  heartbeatResponse,
  id,
  leader,
  lonely,
  members,
  persisted,
  propose,
  receive,
  rejected,
  run,
  send,
  tick,
  timeoutNow,
  transfer,
  voteRequest
} from "../Fixtures.ts"

const ENTRY_BYTES = Entries.sizeBytes(command(1, 1))

/** Room for three entries, and a window of two. */
const limits = {
  ...defaultLimits,
  aheadBytes: 3 * ENTRY_BYTES,
  inflightBytes: 2 * ENTRY_BYTES,
  windowsBytes: 2 * ENTRY_BYTES,
  appendBytes: ENTRY_BYTES
}

type Actions = ReadonlyArray<Action>

const sent = (actions: Actions) => actions.filter((action) => action._tag === "Send")

const entriesTo = (peer: string, actions: Actions) =>
  sent(actions).flatMap(({ message, to }) =>
    to === peer && "entries" in message ? message.entries : []
  )
    .map(({ index }) => index)

/** The entry at `index` from n2, which has committed it without this node. */
const next = (index: number, commit = index) =>
  receive("n2", append(1, id(index > 1 ? 1 : 0, index - 1), [command(1, index)], commit))

const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1)

const receipt = (verifiedTo: number) => heartbeatResponse(1, 0, verifiedTo)

describe("a follower whose disk hangs", () => {
  /** A follower that has received `count` entries, of which the first has waited for two ticks. */
  const hung = (count: number, given: Limits = limits) =>
    run(
      follower({ limits: given }),
      next(1),
      tick(2),
      ...upTo(count).slice(1).map((at) => next(at))
    )[0]

  it("applies what is committed, and only that", () => {
    expect(actionsOf(follower({ limits }), next(1))).toContainEqual(apply(command(1, 1)))
    expect(run(follower({ limits }), next(1, 0))[0].applying).toBe(0)
  })

  it("waits for its disk without the limit", () => {
    const [state, actions] = run(hung(1, defaultLimits), next(2))
    expect([state.applying, sent(actions)]).toEqual([0, []])
  })

  it("sends receipts instead of acknowledgements, once its disk is late", () => {
    expect(sent(actionsOf(follower({ limits }), next(1), next(2)))).toEqual([])
    expect(sent(actionsOf(hung(1), next(2)))).toEqual([send("n2", receipt(2))])
  })

  it("sends no receipt while the others commit nothing either", () => {
    expect(sent(actionsOf(follower({ limits }), next(1, 0), tick(2), next(2, 0)))).toEqual([])
  })

  it("sends a receipt for an empty append only if it lacks committed entries", () => {
    const empty = (commit: number) => receive("n2", append(1, id(1, 1), [], commit))
    expect(sent(actionsOf(hung(1), empty(1)))).toEqual([])
    expect(sent(actionsOf(hung(1), empty(2)))).toEqual([send("n2", receipt(1))])
  })

  it("sends no receipt at the bound, and drops what exceeds it by more than a window", () => {
    expect(sent(actionsOf(hung(3), next(4)))).toEqual([])
    expect(hung(9).log.last).toBe(5)
    expect(run(hung(9), persisted(1), next(6))[0].log.last).toBe(6)
  })

  it("keeps short lists, and acknowledges everything when its disk returns", () => {
    const state = hung(500, { ...limits, aheadBytes: 1e6, inflightAppends: 4 })
    expect([state.writes.length, state.deferred.length]).toEqual([5, 5])
    expect(Durability.pendingBytes(state)).toBe(500 * ENTRY_BYTES)
    expect(sent(actionsOf(state, persisted(499))).at(-1)).toEqual(send("n2", accepted(1, 4)))
    expect(sent(actionsOf(state, persisted(500))).at(-1)).toEqual(send("n2", accepted(1, 500)))
  })

  it("counts a stall from the oldest part of a merged write", () => {
    const full = hung(5, { ...limits, aheadBytes: 1e6, inflightAppends: 4 })
    const [state] = run(full, tick(7), next(6), persisted(4))
    expect(state.writes).toHaveLength(1)
    expect(DiskStall.stalledAt(state)).toBe(full.now + state.config.electionTimeoutTicks)
  })
})

describe("a node whose term is not durable", () => {
  const start = follower({ limits })

  it("answers the heartbeats of its leader, and rejects its appends", () => {
    expect(sent(actionsOf(start, receive("n3", heartbeat(2, 7))))).toEqual([
      send("n3", heartbeatResponse(2, 7, 0))
    ])
    expect(sent(actionsOf(start, receive("n3", append(2, id(1, 4)))))).toEqual([
      send("n3", rejected(2, 4, id(0, 0)))
    ])
  })

  it("neither acknowledges nor votes", () => {
    expect(sent(actionsOf(start, receive("n3", append(2, id(0, 0)))))).toEqual([])
    const request = receive("n3", voteRequest(1, id(0, 0)))
    expect(sent(actionsOf(lonely({ limits }), request))).toEqual([])
  })

  it("does not depose the leader that has asked it to take over", () => {
    const [candidate] = run(start, receive("n2", timeoutNow(1)))
    expect(candidate.term).toBe(2)
    expect(sent(actionsOf(candidate, receive("n2", heartbeat(1, 1))))).toEqual([])
  })
})

describe("the leader of a follower whose disk hangs", () => {
  /** The follower n3 has been sent a window, which is the entries 2 and 3 of 11. */
  const waiting = (commit: number, given: Limits = limits) => {
    const [state] = run(leader({ limits: given }), propose(...upTo(10)))
    return run(state, persisted(state.seq), receive("n2", accepted(1, commit)))[0]
  }

  it("sends more for a receipt, but counts no entry as stored", () => {
    const [state, actions] = run(waiting(11), receive("n3", receipt(3)))
    expect([entriesTo("n3", actions), state.progress["n3"]!.match]).toEqual([[4, 5], 1])
    const unlimited = { ...limits, aheadBytes: 0 }
    expect(sent(actionsOf(waiting(11, unlimited), receive("n3", receipt(3))))).toEqual([])
  })

  it("keeps uncommitted entries in the window", () => {
    expect(entriesTo("n3", actionsOf(waiting(1), receive("n3", receipt(3))))).toEqual([])
    expect(entriesTo("n3", actionsOf(waiting(2), receive("n3", receipt(3))))).toEqual([4])
  })

  it("ignores receipts beyond its own bound, until the follower stores something", () => {
    const [full, actions] = run(waiting(11), ...[3, 5, 7].map((at) => receive("n3", receipt(at))))
    expect(entriesTo("n3", actions)).toEqual([])
    const again = actionsOf(full, receive("n3", accepted(1, 2)), receive("n3", receipt(7)))
    expect(entriesTo("n3", again)).toEqual([8, 9])
  })

  it("ends an empty probe for a receipt, because its acceptance cannot come", () => {
    const long: Event = {
      _tag: "Propose",
      items: [{ ref: 1, bytes: new Uint8Array(2 * BULK_BYTES) }]
    }
    const [probing, probe] = run(
      elected({ limits: { ...defaultLimits, aheadBytes: 1e6 } }),
      long,
      tick(2),
      receive("n3", heartbeatResponse(1, 1, 0))
    )
    expect([sent(probe).length, entriesTo("n3", probe)]).toEqual([1, []])
    expect(entriesTo("n3", actionsOf(probing, receive("n3", receipt(0))))).toEqual([1, 2])
  })

  it("gives up a transfer to it after an election timeout, although its receipts go on", () => {
    let [state] = run(waiting(11), ...[3, 5].map((at) => receive("n3", receipt(at))), tick(1))
    state = run(state, transfer(1, "n3"))[0]
    for (let ticks = 0; ticks < 10; ticks++) {
      const answers = [heartbeatResponse(1, state.round, 7), receipt(7)]
      state = run(state, ...answers.map((each) => receive("n3", each)), tick(1))[0]
    }
    expect([state.role, state.transfer]).toEqual(["Leader", undefined])
  })

  describe("chooses as its successor", () => {
    const round = (state: State, ...peers: Array<string>) => {
      const [begun] = run(state, tick(2))
      const answer = (peer: string) =>
        heartbeatResponse(1, begun.round, begun.progress[peer]!.next - 1)
      return run(begun, ...peers.map((peer) => receive(peer, answer(peer))))[0]
    }
    const chosen = (state: State) => run(state, transfer(1))[0].transfer?.to
    const heard = round(round(waiting(11), "n2", "n3"), "n3")

    it("the other follower, although the hung one has answered first", () => {
      expect(chosen(heard)).toBe("n2")
    })

    it("the hung one only if the other has fallen silent", () => {
      expect(chosen(round(round(heard, "n3"), "n3"))).toBe("n3")
    })
  })
})

describe("a leader whose own disk is slow", () => {
  const committed = (state: State, ...refs: Array<number>) => {
    const [proposed] = run(state, propose(...refs))
    const answers = ["n2", "n3"].map((peer) => receive(peer, accepted(1, proposed.log.last)))
    return run(proposed, ...answers)[0]
  }

  it("may propose again once the followers have committed, up to an eighth of a window", () => {
    const start = leader({ limits: { ...limits, inflightBytes: 16 * ENTRY_BYTES } })
    expect(ApplyAhead.mayPropose(run(start, propose(1))[0])).toBe(false)
    expect(ApplyAhead.mayPropose(committed(start, 1))).toBe(true)
    expect(ApplyAhead.mayPropose(committed(start, 1, 2))).toBe(false)
    expect(ApplyAhead.mayPropose(committed(leader(), 1))).toBe(false)
  })

  it.each(
    [[limits, "everysec", 4], [limits, undefined, 2], [defaultLimits, "everysec", 2]] as const
  )(
    "steps down some timeouts after the end of a stall that its followers have shared",
    (given, sync, timeouts) => {
      const bootstrap = members(0, ["n1", "n2", "n3"], sync && { sync })
      let [state] = run(leader({ bootstrap, limits: given }), propose(1))
      const fromAll = (message: Message) => ["n2", "n3"].map((peer) => receive(peer, message))
      const wait = () => run(state, ...fromAll(heartbeatResponse(1, state.round, 2)), tick(1))[0]
      while (state.now < 60) state = wait()
      state = run(state, ...fromAll(accepted(1, 2)))[0]
      while (state.role === "Leader" && state.now < 200) state = wait()
      expect(state.now).toBe(59 + 10 * timeouts)
    }
  )

  it.each(
    [
      [limits, "everysec", 6, 6],
      [limits, "everysec", 1, 3],
      [limits, "everysec", 100, 30],
      [limits, undefined, 6, 3],
      [defaultLimits, "everysec", 6, 3]
    ] as const
  )("gets more time for a large write only under everysec", (given, sync, mebibytes, timeouts) => {
    const bootstrap = members(0, ["n1", "n2", "n3"], sync && { sync })
    const items = [{ ref: 1, bytes: new Uint8Array(mebibytes << 20) }]
    const [state] = run(leader({ bootstrap, limits: given }), { _tag: "Propose", items })
    expect(DiskStall.stepDownAt(state) - state.now).toBe(10 * timeouts)
  })

  it("times each write from the end of the one before it", () => {
    const ahead = committed(committed(leader({ limits }), 1), 2)
    const [state] = run(ahead, tick(5), persisted(ahead.seq - 1))
    expect(DiskStall.leaderStalledAt(state)).toBe(DiskStall.leaderStalledAt(ahead) + 5)
  })
})
