/** The example of docs/testing.md. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { ClusterTest } from "../../src/testing/effect/index.ts"
import { allOrders, placeOrder } from "./Orders.ts"

const page = readFileSync(join(import.meta.dirname, "../../docs/testing.md"), "utf8")

it("a lost order is found and reported as the documentation says", async () => {
  const test = Effect.gen(function*() {
    yield* Effect.all([
      ClusterTest.on("n1", placeOrder("1")),
      ClusterTest.on("n2", placeOrder("2"))
    ], { concurrency: 2 })
    const orders = yield* ClusterTest.on("n3", allOrders)
    assert.lengthOf(orders, "1 2 ".length)
  })
  const message = await ClusterTest.run({ seeds: 20 }, test).then(
    () => assert.fail("no order was lost"),
    (error: Error) => error.message.replaceAll("testing/Orders", "orders")
  )
  const head = message.split("\n\n").slice(0, 2).join("\n\n")
  // The page leaves out the lines for the other shells of Windows.
  assert.include(page, head.replace(/in PowerShell:.*in Git Bash:\s+/s, ""))
})
