import { it } from "@effect/vitest"
import { expect } from "vitest"
import { connect, openMemory } from "../../src/promise/index.ts"
import * as Calls from "./Calls.ts"
import { connects, serve } from "./Connected.ts"
import { withEntryPoint } from "./PromiseEntryPoint.ts"

it("revisions have 16 digits in the project `restored`, and only there", async ({ task }) => {
  await using cache = await openMemory()
  expect(await cache.set("a", "1") > 1e15).toBe(task.file.projectName === "restored")
})

it("the entry point with promises returns what all entry points return", () =>
  withEntryPoint(
    Calls.check,
    async (now) => connects() ? connect({ at: await serve(now) }) : openMemory({ now })
  ))
