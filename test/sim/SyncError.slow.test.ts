/**
 * The disk of a node fails to sync, and the node is restarted at once. The operating system still
 * returns data that is not on the disk. After a power failure, nothing that the node has
 * acknowledged may be missing.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Simulation from "../../src/sim/Simulation.ts"
import { fault, operations, scenario } from "./Scenarios.ts"

describe("a node whose sync has failed", () => {
  it.each([0, 1, 2])("keeps everything that it acknowledges after its restart: n%i", (node) => {
    for (let atMillis = 700; atMillis < 1_500; atMillis += 250) {
      const report = Simulation.run(scenario({
        operations: operations(200, 10),
        faults: [
          fault(atMillis, atMillis + 100, { _tag: "SyncError", node }),
          fault(2_000, 2_100, { _tag: "Crash", node, while: "any" })
        ]
      }))
      assert.strictEqual(report.violation?.message, undefined)
    }
  })
})
