import { describe, expect, it } from "@effect/vitest"
import * as Command from "../../../src/contract/Command.ts"
import { ClientTimeouts, INTERVAL_MILLIS } from "../../../src/kv/clients/ClientTimeouts.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { call, Replica, take } from "./Clients.ts"

const IDLE_MILLIS = 5_000

const leader = () => {
  const replica = new Replica()
  const timeouts = new ClientTimeouts(replica.store)
  /** Returns how many clients are left. */
  const look = (nowMillis: number): number => {
    const command = timeouts.propose(nowMillis)
    if (command !== undefined) replica.apply(Command.decode(command)!)
    return replica.store.clients.size
  }
  return { replica, timeouts, look }
}

describe("the leader", () => {
  it("looks at the table at intervals, and never while it is empty", () => {
    const { look, replica, timeouts } = leader()
    expect(timeouts.dueMillis).toBe(Infinity)
    replica.open()
    look(70)
    expect([timeouts.dueMillis, replica.index]).toEqual([70 + INTERVAL_MILLIS, 1])
  })

  it("ends each client after its own idle time, which a write begins anew", () => {
    const { look, replica } = leader()
    const busy = replica.open(IDLE_MILLIS)
    replica.open(IDLE_MILLIS)
    replica.open(2 * IDLE_MILLIS)
    look(0)
    replica.write(busy, 1, call("incr n"))
    expect([3_000, 4_000, 5_000, 7_000, 8_000, 10_000].map(look)).toEqual([3, 3, 2, 2, 1, 0])
  })

  it("counts all idle times anew when it is elected", () => {
    const { look, replica, timeouts } = leader()
    replica.open(IDLE_MILLIS)
    look(0)
    timeouts.elected()
    expect([4_000, 8_000, 9_000].map(look)).toEqual([1, 1, 0])
  })

  it("does not end a client that has written since the proposal", () => {
    const { look, replica, timeouts } = leader()
    const client = replica.open(IDLE_MILLIS)
    look(0)
    const proposed = Command.decode(timeouts.propose(IDLE_MILLIS)!)!
    replica.write(client, 1, call("incr n"))
    expect([replica.run(proposed), replica.store.clients.size]).toEqual([0, 1])
  })

  it("keeps a client for as long as it has leases", () => {
    const { look, replica, timeouts } = leader()
    const { client } = replica.open(IDLE_MILLIS)
    replica.write(replica.open(IDLE_MILLIS), 1, take("la"))
    expect([0, IDLE_MILLIS].map(look)).toEqual([2, 1])
    expect(timeouts.propose(2 * IDLE_MILLIS)).toBeUndefined()
    expect(replica.run({ _tag: "EndClients", idle: [{ client: client + 1, lastIndex: 3 }] })).toBe(
      0
    )
    replica.store.leases.endProcess(client + 1)
    expect(look(3 * IDLE_MILLIS)).toBe(0)
  })

  it("leaves nothing of a thousand clients that have vanished", () => {
    const { look, replica } = leader()
    const before = digest(replica.store)
    for (let count = 0; count < 1_000; count++) {
      replica.write(replica.open(IDLE_MILLIS), 1, call("del a"))
    }
    expect([0, IDLE_MILLIS].map(look)).toEqual([1_000, 0])
    expect([digest(replica.store), replica.store.clients.keptBytes]).toEqual([before, 0])
  })
})
