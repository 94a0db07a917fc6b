import { describe, expect, it } from "@effect/vitest"
import * as Permissions from "../../../src/kv/acl/Permissions.ts"
import { ClusterSubscriptions } from "../../../src/live/ClusterSubscriptions.ts"
import { nothing, Subscriptions } from "../../../src/redis/state/Subscriptions.ts"

const make = (patterns: ReadonlyArray<string>) => {
  const peers = new ClusterSubscriptions()
  const subscriptions = new Subscriptions(peers)
  const permissions = Permissions.ALL
  const client = { push: () => {}, subscribed: nothing(), subscribedBytes: 0, permissions }
  for (const pattern of patterns) subscriptions.add(client, "pattern", pattern)
  peers.received("n2", [
    { kind: "channel", name: "news", clients: 3 },
    { kind: "pattern", name: "*", clients: 2 }
  ])
  return subscriptions
}

describe("the subscribers for the words of a script", () => {
  it("begin with the channels, so that data which match a pattern do not displace them", () => {
    expect([...make(["*", "n*"]).subscriberCountsOf(new Set(["data", "news"]))]).toEqual([
      ["news", { channel: 3, pattern: 4, shard: 0 }],
      ["data", { channel: 0, pattern: 3, shard: 0 }]
    ])
  })

  it("include only as many patterns as can be compared quickly", () => {
    const patterns = Array.from({ length: 20_000 }, (_, at) => `[n${at}]*`)
    const { channel, pattern } = make(patterns).subscriberCountsOf(new Set(["news"])).get("news")!
    expect(channel).toBe(3)
    expect(pattern).toBeGreaterThan(1_000)
    expect(pattern).toBeLessThan(patterns.length)
  })
})
