import { assert, describe, it } from "@effect/vitest"
import * as Command from "../../../src/contract/Command.ts"
import { LeaseTimeouts } from "../../../src/kv/leases/LeaseTimeouts.ts"
import { Store } from "../../../src/kv/store/Store.ts"

const make = () => {
  const store = new Store()
  const timeouts = new LeaseTimeouts(store)
  let index = 0
  const take = (process: number, ttlMillis: number) =>
    store.leases.take({
      _tag: "TakeLease",
      process,
      node: "n1",
      number: index,
      ttlMillis,
      permits: 1,
      mode: "Wait",
      name: `l${index}`
    }, ++index)
  const renew = (process: number) =>
    store.leases.renew({ _tag: "RenewLeases", process, released: [] }, ++index)
  const overdue = (nowMillis: number) => {
    const command = Command.decode(timeouts.propose(nowMillis) ?? new Uint8Array())
    return command?._tag === "EndLeases" ? command.overdue : []
  }
  return { overdue, renew, take, timeouts }
}

describe("the leader", () => {
  it("ends a lease when its process has not renewed it for the TTL", () => {
    const { overdue, renew, take, timeouts } = make()
    take(7, 1_000)
    assert.strictEqual(timeouts.dueMillis(100), 1_100)
    renew(7)
    assert.strictEqual(timeouts.dueMillis(600), 1_600)
    assert.deepStrictEqual(overdue(1_599), [])
    assert.deepStrictEqual(overdue(1_600), [{ process: 7, renewal: 2, ttlMillis: 1_000 }])
  })

  it("ends only the leases whose own TTL has passed", () => {
    const { overdue, take } = make()
    take(7, 1_000)
    take(7, 2_000)
    take(7, 3_000)
    assert.deepStrictEqual(overdue(0), [])
    assert.deepStrictEqual(overdue(2_500), [{ process: 7, renewal: 3, ttlMillis: 2_000 }])
  })

  it("counts from the beginning when it has been elected", () => {
    const { overdue, take, timeouts } = make()
    take(7, 1_000)
    assert.strictEqual(timeouts.dueMillis(5_000), 6_000)
    timeouts.elected()
    assert.strictEqual(timeouts.dueMillis(0), 1_000)
    assert.deepStrictEqual(overdue(999), [])
  })

  it("has nothing to do while there are no leases", () => {
    const { overdue, timeouts } = make()
    assert.strictEqual(timeouts.dueMillis(0), Infinity)
    assert.deepStrictEqual(overdue(1_000_000), [])
  })
})
