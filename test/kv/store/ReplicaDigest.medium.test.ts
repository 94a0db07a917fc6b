import { describe, expect, it } from "vitest"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import * as ReplicaDigest from "../../../src/kv/store/ReplicaDigest.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const MANY = Array.from({ length: 4_000 }, (_, at) => at).join(" ")

const REQUESTS = [
  "SET string text PXAT 9000",
  `SET long ${"x".repeat(5_001)}`,
  "HSET hash a 1 b 2",
  "HPEXPIREAT hash 8000 FIELDS 1 a",
  "XADD stream 1-1 f v",
  "XGROUP CREATE stream group 0",
  "SCRIPT LOAD return",
  "COPY string copy DB 3",
  ...["HSET fields", "RPUSH list", "SADD set", "ZADD sorted"].map((each) => `${each} ${MANY}`)
]

const filled = (requests = REQUESTS, store = new Store()) => {
  const replica = new ScriptReplica(store)
  for (const request of requests) replica.send(...request.split(" "))
  return replica
}

const digestOf = ({ store }: ScriptReplica, between = () => {}): string => {
  for (const steps = ReplicaDigest.begin(store);;) {
    between()
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

const edited = (from: string, to: string) => filled(REQUESTS.map((each) => each.replace(from, to)))

/** Nodes of later versions must compute the same. */
const DIGEST = "da1700ec682178ab"

describe("the digest of a replica", () => {
  it("is the same after a snapshot, in another layout, and with another order of fields", () => {
    const small = filled(REQUESTS, new Store(undefined, Layout.small))
    small.store.database(7)
    for (const each of [filled(), filled().reloaded(), small, edited("a 1 b 2", "b 2 a 1")]) {
      expect(digestOf(each)).toBe(DIGEST)
    }
  })

  it.each([
    ["text", "test"],
    ["9000", "9001"],
    ["8000", "8001"],
    ["a 1 b 2", "a 2 b 1"],
    ["group 0", "group $"],
    ["LOAD return", "LOAD return;"],
    ["DB 3", "DB 4"],
    ["list 0 1", "list 1 0"],
    ["sorted 0", "sorted 0.5"],
    ["SADD set", "SADD sat"]
  ])("tells %s from %s", (from, to) => expect(digestOf(edited(from, to))).not.toBe(DIGEST))

  it("takes many steps, shows no write between them, and frees its view", () => {
    const replica = filled()
    let steps = 0
    const write = () => {
      replica.send("HSET", "fields", `${steps++}`, "new")
      replica.send("RPOP", "list")
      replica.send("SET", "string", "new")
    }
    expect(digestOf(replica, write)).toBe(DIGEST)
    expect(steps).toBeGreaterThan(30)
    ReplicaDigest.begin(replica.store).return!()
    expect(replica.store.ownKeys.openViews).toBe(0)
  })
})
