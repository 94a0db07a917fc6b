/** What the comparisons with Redis cannot show of geo commands: steps, limits and exact scores. */
import { describe, expect, it } from "@effect/vitest"
import * as Steps from "../../../../src/base/Steps.ts"
import * as Command from "../../../../src/contract/Command.ts"
import { indexesOf } from "../../../../src/contract/KeyPositions.ts"
import * as EncodedReply from "../../../../src/contract/replies/EncodedReply.ts"
import { OUT_OF_MEMORY } from "../../../../src/contract/replies/ErrorTexts.ts"
import { tooLong } from "../../../../src/contract/replies/Reply.ts"
import { ReplyEncoder } from "../../../../src/contract/replies/ReplyEncoder.ts"
import * as CommandTable from "../../../../src/kv/CommandTable.ts"
import * as Limits from "../../../../src/kv/Limits.ts"
import * as Layout from "../../../../src/kv/memory/Layout.ts"
import * as GeoArea from "../../../../src/kv/types/zset/GeoArea.ts"
import { Rng } from "../../../raft/Rng.ts"
import { last, Replica, shown } from "../Replica.ts"

const SIZE = 600

const members = Array.from({ length: SIZE }, (_, at) => `m${at}`)

const places = members.map((member, at) => `${at / 100} 0 ${member}`).join(" ")

/** The key `g`, whose members lie along the equator from west to east. */
const filled = (limits = Limits.standard): Replica => {
  const replica = new Replica(Layout.small, limits)
  replica.run(`geoadd g ${places}`)
  return replica
}

const ALL = "fromlonlat 0 0 byradius 1000 km"

describe("GEOADD", () => {
  it("adds nothing if the last of many positions is invalid", () => {
    expect(last(`geoadd g ${places} 0 86 x`, "exists g").reply).toBe(0)
  })
})

describe("the estimate of a search", () => {
  it("never contradicts the exact distance, also at the edge and at the antipode", () => {
    const rng = new Rng(1)
    const degrees = (limit: number) => limit * (rng.below(2_000_001) / 1_000_000 - 1)
    const verdicts = new Set<boolean | undefined>()
    for (let left = 20_000; left > 0; left--) {
      const from = { longitude: degrees(180), latitude: degrees(85) }
      const reach = rng.pick([0, 1e-7, 1e-3, 1, 80])
      const near = rng.chance(0.2)
        ? { longitude: from.longitude + 180, latitude: -from.latitude }
        : from
      const to = { longitude: near.longitude + degrees(reach), latitude: near.latitude }
      const radius = GeoArea.metersBetween(from, to) *
        (1 + rng.pick([0, 2e-16, -2e-16, 0.1, -0.1]))
      const shape = { isBox: false, halfWidth: radius, halfHeight: radius, unitMeters: 1 }
      const verdict = GeoArea.estimateWithin(from, shape, to)
      verdicts.add(verdict)
      expect([undefined, GeoArea.metersWithin(from, shape, to) !== undefined]).toContain(verdict)
    }
    expect(verdicts.size).toBe(3)
  })
})

describe("a long read", () => {
  it.each([`geosearch g ${ALL} desc withdist`, `geopos g ${members.join(" ")}`])(
    "pauses, and does not see later writes: %#",
    (request) => {
      const replica = filled()
      const words = Command.words(...request.split(" "))
      const expected = replica.run(request)
      const reply = new ReplyEncoder()
      const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
      const steps = CommandTable.find(words)!.run(words, context) as Steps.Steps
      replica.run("zpopmin g 3")
      expect(steps.next().done).toBe(false)
      replica.run("zpopmax g 3")
      Steps.finish(steps)
      expect(shown(EncodedReply.read(reply.take()))).toEqual(expected)
    }
  )

  it("gets an error in place of a reply that is too long", () => {
    const replica = filled({ ...Limits.standard, repliedBytes: 1_000 })
    expect(replica.run(`geosearch g ${ALL}`)).toBe(tooLong(1_000))
    expect(replica.run(`geosearch g ${ALL} count 2`)).toEqual(["m0", "m1"])
  })
})

describe("a search that costs more than one write may", () => {
  const limits = {
    ...Limits.standard,
    copied: { one: 100 * Steps.VISIT_BYTES, others: 0 },
    excessBytes: 0
  }

  it.each([`geosearchstore g g ${ALL}`, "georadius g 0 0 1000 km storedist d"])(
    "is stored if there is memory for the result: %s",
    (request) => {
      const replica = filled(limits)
      expect(replica.run(request)).toBe(SIZE)
      replica.store.limitBytes = replica.store.usedBytes + 1
      expect(replica.run(request)).toBe(OUT_OF_MEMORY)
    }
  )

  it("is answered by GEORADIUS without STORE", () => {
    expect(filled(limits).run("georadius g 0 0 1000 km asc")).toEqual(members)
  })
})

describe("the keys of GEORADIUS", () => {
  it.each([
    ["georadius g 0 0 1 km", "g"],
    ["georadius g 0 0 1 km store a count 1 any storedist b", "g b"],
    ["georadius g 0 0 1 km store store asc", "g store"],
    ["georadiusbymember g store 1 km storedist a", "g a"]
  ])("are its source and the key that it writes: %s", (request, keys) => {
    const texts = request.split(" ")
    const words = Command.words(...texts)
    expect(indexesOf(CommandTable.find(words)!, words).map((at) => texts[at]).join(" ")).toBe(keys)
  })
})

describe("STOREDIST", () => {
  it("writes the same digits in every engine", () => {
    const { reply } = last(
      "geoadd g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania",
      "georadius g 15 37 200 km storedist d",
      "zrange d 0 -1 withscores"
    )
    expect(reply).toEqual(["Catania", "56.441257870158204", "Palermo", "190.44242984775784"])
  })
})
