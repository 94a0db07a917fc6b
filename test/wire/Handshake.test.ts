import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Handshake from "../../src/wire/Handshake.ts"
import { itHolds } from "../Properties.ts"

const n1: Handshake.Identity = { clusterId: "c1", nodeId: "n1", incarnation: "i1" }
const n2: Handshake.Identity = { clusterId: "c1", nodeId: "n2", incarnation: "i2" }

const atN1: Handshake.Listener = { self: n1 }
const atN2: Handshake.Listener = { self: n2 }

const met: Handshake.Accepted = {
  _tag: "Accepted",
  peer: "n1",
  incarnation: "i1",
  version: Handshake.VERSION_MAX
}

const reason = (answer: Handshake.Accepted | Handshake.Refused): string =>
  answer._tag === "Accepted" ? "none" : answer.reason

const withVersions = (min: number, max: number, rest: Uint8Array): Uint8Array => {
  const payload = new Uint8Array(12 + rest.length)
  payload.set(Handshake.hello(n1, "n2").subarray(0, 12))
  payload.set(rest, 12)
  new DataView(payload.buffer).setUint32(4, min, true)
  new DataView(payload.buffer).setUint32(8, max, true)
  return payload
}

describe("a handshake", () => {
  it("succeeds between two members of a cluster", () => {
    assert.deepStrictEqual(Handshake.examineHello(Handshake.hello(n1, "n2"), atN2), met)
    assert.deepStrictEqual(Handshake.examineAnswer(Handshake.accepted(n2, "n1"), "n2", atN1), {
      _tag: "Accepted",
      peer: "n2",
      incarnation: "i2",
      version: Handshake.VERSION_MAX
    })
  })

  it.each([
    ["another cluster", "WrongCluster", { ...n1, clusterId: "c2" }, "n2"],
    ["a node that expects another peer", "WrongNode", n1, "n3"],
    ["itself", "WrongNode", n2, "n2"]
  ])("refuses %s", (_, expected, from, to) => {
    const hello = Handshake.examineHello(Handshake.hello(from, to), atN2)
    assert.strictEqual(reason(hello), expected)
    const answer = Handshake.examineAnswer(Handshake.accepted(from, to), "n1", atN2)
    assert.strictEqual(reason(answer), expected)
  })

  it("refuses another node than was dialled, and both ends name the address to correct", () => {
    const n3 = { ...n2, nodeId: "n3" }
    const answer = Handshake.examineAnswer(Handshake.accepted(n3, "n1"), "n2", atN1)
    assert(answer._tag === "Refused")
    assert.strictEqual(answer.reason, "WrongNode")
    const hello = Handshake.examineHello(Handshake.hello(n1, "n2"), { self: n3 })
    assert(hello._tag === "Refused")
    for (const { message } of [answer, hello]) {
      assert.strictEqual(
        message,
        "n1 tried to connect to n2, but reached n3 at that address. " +
          "Correct the address of n2 in --peers of n1"
      )
    }
  })

  it("tells a node of another cluster to start anew, because the cluster id is in its folder", () => {
    const hello = Handshake.examineHello(Handshake.hello({ ...n1, clusterId: "c2" }, "n2"), atN2)
    assert(hello._tag === "Refused")
    assert.match(hello.message, /^n1 and n2 were set up for different clusters, c2 and c1\. /)
    assert.include(
      hello.message,
      "start it with exactly the same --peers. Otherwise add it to their cluster with --join"
    )
  })

  it("shows the whole reason to the node that is refused, even with the longest ids", () => {
    const [long, other] = ["n".repeat(64), "m".repeat(64)]
    const atLong = { self: { clusterId: "c".repeat(16), nodeId: long, incarnation: "i" } }
    const from = { clusterId: "d".repeat(16), nodeId: other, incarnation: "i" }
    const hello = Handshake.examineHello(Handshake.hello(from, long), atLong)
    assert(hello._tag === "Refused")
    const told = Handshake.examineAnswer(Handshake.refused(hello.message), long, { self: from })
    assert(told._tag === "Refused")
    assert.strictEqual(told.message, `${long} refused the connection: ${hello.message}`)
  })

  it.each([
    ["newer", Handshake.VERSION_MAX + 1, Handshake.VERSION_MAX + 2, /Upgrade the node with/],
    ["older", 1, 12, /0\.7\.0 or older.* take a backup, stop all nodes/]
  ])("refuses a build that is too much %s, whatever else it says", (_, min, max, advice) => {
    const rest = Uint8Array.of(1, 2, 3)
    const answer = Handshake.examineHello(withVersions(min, max, rest), atN2)
    assert(answer._tag === "Refused")
    assert.strictEqual(answer.reason, "UnsupportedVersion")
    assert.include(answer.message, `the other node ${min} to ${max}.`)
    assert.match(answer.message, advice)
  })

  it("accepts a newer build that still speaks the same version", () => {
    const rest = Handshake.hello(n1, "n2").subarray(12)
    assert.deepStrictEqual(Handshake.examineHello(withVersions(1, 99, rest), atN2), met)
  })

  const one = { min: 1, max: 1 }
  const two = { min: 2, max: 2 }
  const both = { min: 1, max: 2 }

  it.each([
    ["both support several, the newest", both, both, 2],
    ["n1 is older, n1's", one, both, 1],
    ["n2 is older, n2's", both, one, 1],
    ["n1 no longer supports the oldest, the other one", two, both, 2],
    ["both support many, the newest common one", { min: 3, max: 9 }, { min: 2, max: 5 }, 5]
  ])("selects the same protocol version on both sides: if %s", (_, theirs, ours, version) => {
    const hello = Handshake.hello(n1, "n2", theirs)
    const heard = Handshake.examineHello(hello, { ...atN2, versions: ours })
    assert.deepStrictEqual(heard, { ...met, version })
    const accepted = Handshake.accepted(n2, "n1", ours)
    const answer = Handshake.examineAnswer(accepted, "n2", { ...atN1, versions: theirs })
    assert.deepStrictEqual(answer, { _tag: "Accepted", peer: "n2", incarnation: "i2", version })
  })

  it("is invalid if its oldest version is above its newest", () => {
    const hello = Handshake.hello(n1, "n2", { min: 3, max: 2 })
    const answer = Handshake.examineHello(hello, { ...atN2, versions: { min: 1, max: 4 } })
    assert.strictEqual(reason(answer), "NoHandshake")
  })

  it("transmits the reason of a refusal, without control characters", () => {
    const told = Handshake.refused("not\nyou \u{1b}[31m")
    assert.deepStrictEqual(Handshake.examineAnswer(told, "n2", atN1), {
      _tag: "Refused",
      reason: "RefusedByPeer",
      message: "n2 refused the connection: not?you ?[31m"
    })
  })

  it("stays within its size limit, even with long names", () => {
    const long = { clusterId: "c".repeat(1000), nodeId: "n".repeat(1000), incarnation: "i" }
    const answer = Handshake.examineHello(Handshake.hello(long, "n2".repeat(500)), atN2)
    assert(answer._tag === "Refused")
    assert.isBelow(Handshake.refused(answer.message).length, Handshake.HANDSHAKE_LIMIT_BYTES)
  })

  itHolds("is not recognized in random bytes", [fc.uint8Array()], ([bytes]) => {
    assert.strictEqual(reason(Handshake.examineHello(bytes, atN2)), "NoHandshake")
    const answer = reason(Handshake.examineAnswer(bytes, "n2", atN1))
    assert.include(["NoHandshake", "RefusedByPeer"], answer)
  })

  itHolds("is invalid if it is truncated", [fc.nat()], ([cut]) => {
    const hello = Handshake.hello(n1, "n2")
    const short = hello.subarray(0, cut % hello.length)
    assert.strictEqual(reason(Handshake.examineHello(short, atN2)), "NoHandshake")
  })
})

describe("the protocol version", () => {
  it("tells which feature level a peer supports", () => {
    assert.deepStrictEqual([13, 14].map(Handshake.featureLevelOf), [11, 12])
  })

  it("is limited by the node's highest feature level, and by that of the cluster", () => {
    assert.deepStrictEqual(Handshake.versionsFor(1), { min: 13, max: 14 })
    assert.deepStrictEqual(Handshake.versionsFor(11), { min: 13, max: 14 })
    assert.deepStrictEqual(Handshake.versionsFor(11, 11), { min: 13, max: 13 })
    assert.deepStrictEqual(Handshake.versionsFor(12), { min: 14, max: 14 })
  })
})
