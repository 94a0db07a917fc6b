import { expect, it } from "@effect/vitest"
import { Result } from "effect"
import { peerProtectionOf } from "../../../src/live/metrics/SettingMetrics.ts"
import * as NodeOptions from "../../../src/live/NodeOptions.ts"

const secret = "s".repeat(32)

it.each<readonly [object, string]>([
  [{}, "loopback"],
  [{ bind: "0.0.0.0:1" }, "none"],
  [{ secret }, "require"],
  [{ secret, clusterTls: "send" }, "send"]
])("the protection of the peer port with %j is %s", (more, expected) => {
  const options = { id: "n1", peers: "n1=127.0.0.1:1", data: "folder", ...more }
  expect(peerProtectionOf(Result.getOrThrow(NodeOptions.validate(options, "open")))).toBe(expected)
})
