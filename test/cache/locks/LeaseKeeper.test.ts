import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Option, Result } from "effect"
import { NodeStore } from "../../../src/access/replica/LocalStore.ts"
import * as NodeAccess from "../../../src/access/replica/NodeAccess.ts"
import { LeaseKeeper } from "../../../src/cache/locks/LeaseKeeper.ts"
import type { Lease } from "../../../src/cache/locks/LeaseRequest.ts"
import * as Command from "../../../src/contract/Command.ts"
import { isUrgent } from "../../../src/contract/LeaseCommand.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { Loading } from "../../../src/kv/store/StoreSnapshot.ts"
import type { WriteOutcome } from "../../../src/node/Node.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import * as State from "../../../src/raft/State.ts"

const TTL_MILLIS = 10_000

/** How long a holder relies on a renewal, with the default drift of 25% and 50 ms for its timer. */
const OWN_MILLIS = 7_950

const wanted = { name: "la", ttlMillis: TTL_MILLIS, permits: 1, mode: "Wait" } as const

/** Two processes of one cluster. Their writes are applied when the test says so. */
const make = () => {
  const store = new NodeStore()
  const clock = { millis: 0 }
  let index = 0
  const process = (id: number) => {
    const sent: Array<
      { command: Uint8Array; answer: (outcome: WriteOutcome) => void }
    > = []
    const wakes: Array<number> = []
    const keeper = new LeaseKeeper({
      access: {
        write: (command, answer) => void sent.push({ command, answer }),
        name: () => `n${id}`,
        clockDriftPercent: () => State.defaultLimits.clockDriftPercent
      },
      store,
      process: id,
      nowMillis: () => clock.millis,
      wakeAt: (millis) => void wakes.push(millis)
    })
    NodeAccess.make({} as never, store).watchLeases(id, keeper.watcher)
    /** Applies everything that was sent, and returns the kinds of commands. */
    const apply = () =>
      sent.splice(0).map(({ answer, command }) => {
        const reply = Machine.apply(store, command, ++index, NEWEST)
        answer({ _tag: "Done", answer: reply, index })
        return Command.decode(command)?._tag
      })
    return { keeper, apply, sent, wakes }
  }
  return { clock, store, one: process(1), other: process(2) }
}

const resultOf = <A, E>(deferred: Deferred.Deferred<A, E>) =>
  Option.map(
    Effect.runSync(Deferred.poll(deferred)),
    (exit) => Result.merge(Effect.runSync(Effect.result(exit)))
  )

const tokenOf = ({ granted }: Lease) => Option.getOrUndefined(resultOf(granted))
const isLost = ({ lost }: Lease) => Option.isSome(resultOf(lost))

describe("the leases of a process", () => {
  it("are renewed three times in their TTL, all in one log entry", () => {
    const { clock, one } = make()
    const leases = [1, 2, 3].map((at) => one.keeper.take({ ...wanted, name: `l${at}` }))
    one.apply()
    assert.deepStrictEqual(leases.map(tokenOf), [1, 2, 3])
    assert.strictEqual(Math.min(...one.wakes), TTL_MILLIS / 3)
    clock.millis = Math.ceil(TTL_MILLIS / 3)
    one.keeper.tick()
    assert.deepStrictEqual(one.apply(), ["RenewLeases"])
  })

  it("go to the next process if every renewal comes too late to use them", () => {
    const { clock, one, other } = make()
    const [slow, next] = [one.keeper.take(wanted), other.keeper.take(wanted)]
    for (let round = 0; round < 6; round++) {
      clock.millis += OWN_MILLIS
      one.apply()
      for (const { keeper } of [one, other]) keeper.tick()
      other.apply()
    }
    assert.deepStrictEqual([tokenOf(slow), tokenOf(next)], [{ _tag: "Ended" }, 2])
  })

  it("are yielded again if the cluster has not answered", () => {
    const { one, other } = make()
    const [slow, next] = [one, other].map(({ keeper }) => keeper.take({ ...wanted, name: "ka" }))
    for (const { apply } of [one, other]) apply()
    one.keeper.yield(slow!)
    one.keeper.tick()
    one.sent.pop()!.answer({ _tag: "UnknownOutcome" })
    one.keeper.tick()
    assert.deepStrictEqual(
      [one.apply(), isLost(slow!), tokenOf(next!)],
      [["YieldClaims"], false, 2]
    )
  })

  it("end before their TTL, counted from when the last successful renewal was sent", () => {
    const { clock, one } = make()
    const lease = one.keeper.take(wanted)
    one.apply()
    clock.millis = 4_000
    one.keeper.tick()
    clock.millis = 5_000
    one.apply()
    clock.millis = 4_000 + OWN_MILLIS - 1
    one.keeper.tick()
    assert.isFalse(isLost(lease))
    clock.millis += 1
    one.keeper.tick()
    assert.isTrue(isLost(lease))
  })

  it("are not handed over while the process has not renewed its requests in time", () => {
    const { clock, one, other } = make()
    const first = one.keeper.take(wanted)
    one.apply()
    const second = other.keeper.take(wanted)
    other.apply()
    clock.millis = OWN_MILLIS
    one.keeper.release(first)
    one.apply()
    assert.isUndefined(tokenOf(second))
    other.keeper.tick()
    other.apply()
    assert.strictEqual(tokenOf(second), 2)
  })

  it("are released if the outcome of the request is not known, as it may still be applied", () => {
    const { one, store } = make()
    const lease = one.keeper.take(wanted)
    const [{ answer, command }] = one.sent.splice(0) as [typeof one.sent[0]]
    answer({ _tag: "UnknownOutcome" })
    Machine.apply(store, command, 100, NEWEST)
    assert.isFalse(store.leases.isEmpty)
    assert.deepInclude(tokenOf(lease), { _tag: "UnknownOutcome" })
    assert.deepStrictEqual(one.apply(), ["RenewLeases"])
    assert.isTrue(store.leases.isEmpty)
  })

  it("are released again with the next renewal if a release has failed", () => {
    const { one, store } = make()
    const [first] = [one.keeper.take(wanted), one.keeper.take({ ...wanted, name: "lb" })]
    one.apply()
    one.keeper.release(first)
    one.sent.splice(0)[0]!.answer({ _tag: "Refused", reason: "NoLeader" })
    assert.isTrue(store.leases.isHeld("la", 1))
    one.keeper.release(one.keeper.take({ ...wanted, name: "lc" }))
    one.apply()
    assert.deepStrictEqual(
      [store.leases.isHeld("la", 1), store.leases.isHeld("lb", 2)],
      [false, true]
    )
  })

  it("are released again after a failed release, also if the process has no other lease", () => {
    const { clock, one, store } = make()
    const lease = one.keeper.take(wanted)
    one.apply()
    one.keeper.release(lease)
    one.wakes.length = 0
    one.sent.splice(0)[0]!.answer({ _tag: "UnknownOutcome" })
    clock.millis = one.wakes[0]!
    assert.isBelow(clock.millis, TTL_MILLIS)
    one.keeper.tick()
    one.apply()
    assert.isTrue(store.leases.isEmpty)
  })

  it("have at most two renewals under way, and further ones when those have ended", () => {
    const { clock, one } = make()
    one.keeper.take(wanted)
    one.sent.length = 0
    for (const round of [1, 2]) {
      for (; clock.millis < 5 * round * TTL_MILLIS; clock.millis += 1_000) one.keeper.tick()
      assert.lengthOf(one.sent, 2)
      for (const { answer } of one.sent.splice(0)) answer({ _tag: "UnknownOutcome" })
    }
  })

  it("are renewed at once, by one entry, if their requests were slow", () => {
    const { clock, one } = make()
    for (const name of ["la", "lb"]) one.keeper.take({ ...wanted, name })
    clock.millis = TTL_MILLIS / 5
    one.apply()
    assert.deepStrictEqual(one.apply(), ["RenewLeases"])
  })

  it("are renewed in time while the releases of others wait", () => {
    const { clock, one } = make()
    const [, second, third] = ["la", "lb", "lc"].map((name) => one.keeper.take({ ...wanted, name }))
    one.apply()
    clock.millis = Math.ceil(TTL_MILLIS / 3)
    one.keeper.release(second!)
    one.keeper.drop(third!)
    one.keeper.tick()
    assert.deepStrictEqual(one.sent.map(({ command }) => isUrgent(command)), [false, false, true])
  })

  it("are renewed until their release has succeeded, and no longer", () => {
    const { clock, one } = make()
    const lease = one.keeper.take(wanted)
    one.apply()
    one.keeper.release(lease)
    for (const commands of [["RenewLeases", "RenewLeases"], []]) {
      clock.millis += TTL_MILLIS / 2
      one.keeper.tick()
      assert.deepStrictEqual<unknown>(one.apply(), commands)
    }
  })

  it("set the timer for their end, and are then released", () => {
    const { clock, one, store } = make()
    one.keeper.take(wanted)
    one.apply()
    assert.include(one.wakes, OWN_MILLIS)
    for (clock.millis of [OWN_MILLIS - 1, OWN_MILLIS]) one.keeper.tick()
    assert.strictEqual(one.wakes.at(-1), OWN_MILLIS)
    one.apply()
    clock.millis += TTL_MILLIS
    one.keeper.tick()
    assert.deepStrictEqual([store.leases.isEmpty, one.sent], [true, []])
  })

  it("need no renewal soon after a request, a renewal, or a release that has succeeded", () => {
    const { clock, one } = make()
    const sentAt = (millis: number): number => {
      clock.millis = millis
      one.keeper.tick()
      return one.sent.length
    }
    clock.millis = 10_000
    const [first] = [one.keeper.take(wanted), one.keeper.take({ ...wanted, name: "lb" })]
    assert.strictEqual(sentAt(10_000), 2)
    one.apply()
    assert.deepStrictEqual([13_000, 14_000, 17_000].map(sentAt), [0, 1, 1])
    one.keeper.drop(first)
    assert.strictEqual(one.wakes.at(-1), 17_000)
    one.keeper.tick()
    one.apply()
    assert.strictEqual(sentAt(20_000), 0)
  })

  it("are kept if only the answer to their request is lost", () => {
    const { one, store } = make()
    one.keeper.take(wanted)
    one.apply()
    const lease = one.keeper.take({ ...wanted, name: "lb" })
    const { answer, command } = one.sent.pop()!
    Machine.apply(store, command, 100, NEWEST)
    answer({ _tag: "UnknownOutcome" })
    assert.deepStrictEqual([tokenOf(lease), one.sent], [2, []])
  })

  it("are each named once in the log if many are released at once", () => {
    const { one } = make()
    const leases = [1, 2, 3, 4].map((at) => one.keeper.take({ ...wanted, name: `l${at}` }))
    one.apply()
    for (const lease of leases) one.keeper.release(lease)
    const released = one.sent.map(({ command }) => Command.decode(command))
      .flatMap((command) => command?._tag === "RenewLeases" ? command.released : [])
    assert.deepStrictEqual(released, [1, 2, 3, 4])
  })

  it("are lost if they are released after their time, although no timer has fired", () => {
    const { clock, one } = make()
    const [early, late] = [one.keeper.take(wanted), one.keeper.take({ ...wanted, name: "lb" })]
    one.apply()
    clock.millis = OWN_MILLIS - 1
    one.keeper.release(early)
    clock.millis += 1
    one.keeper.release(late)
    one.apply()
    assert.deepStrictEqual([early, late].map(isLost), [false, true])
  })

  it("are lost if the log ends them before their release, whatever the clock says", () => {
    const { one, store } = make()
    const lease = one.keeper.take(wanted)
    one.apply()
    one.keeper.release(lease)
    store.leases.end([{ process: 1, renewal: 1, ttlMillis: TTL_MILLIS }])
    one.apply()
    assert.isTrue(isLost(lease))
  })

  it("are refused when the process stops, and not requested any more", () => {
    const { one, other } = make()
    other.keeper.take(wanted)
    other.apply()
    const waiting = one.keeper.take(wanted)
    one.apply()
    one.keeper.close()
    const later = one.keeper.take(wanted)
    assert.deepStrictEqual(one.apply(), ["RenewLeases"])
    const stopping = { _tag: "Refused", reason: "Stopping" } as const
    assert.deepStrictEqual([waiting, later].map(tokenOf), [stopping, stopping])
  })

  it("are lost when the cluster has ended them, also if a snapshot says so", () => {
    const { one, store } = make()
    const leases = [one.keeper.take(wanted), one.keeper.take({ ...wanted, name: "lb" })]
    one.apply()
    store.leases.renew({ _tag: "RenewLeases", process: 1, released: [1] }, 9)
    assert.deepStrictEqual(leases.map(isLost), [true, false])
    store.load(new Loading(store), 10)
    assert.deepStrictEqual(leases.map(isLost), [true, true])
  })

  it("follow a list of all requests that came before the answer to their write", () => {
    const { one } = make()
    const leases = ["la", "lb", "lc"].map((name) => one.keeper.take({ ...wanted, name }))
    one.keeper.watcher.listed(new Map([[1, 7]]), 2)
    one.sent.forEach(({ answer }, at) =>
      answer({ _tag: "Done", answer: EncodedReply.integer(0), index: 1 + at })
    )
    assert.deepStrictEqual(leases.map(tokenOf), [7, { _tag: "Ended" }, undefined])
  })

  it("are all released in one log entry when the process stops", () => {
    const { one, store } = make()
    for (const name of ["la", "lb"]) one.keeper.take({ ...wanted, name })
    one.apply()
    one.keeper.close()
    assert.deepStrictEqual(one.apply(), ["RenewLeases"])
    assert.isTrue(store.leases.isEmpty)
  })
})
