import { it } from "@effect/vitest"
import { expect } from "vitest"
import { connect, openMemory } from "../../src/promise/index.js"
import * as Calls from "./Calls.js"
import { connects, serve } from "./Connected.js"

type Functions = Readonly<Record<string, (...parameters: ReadonlyArray<unknown>) => unknown>>

const collect = async (values: AsyncIterable<unknown>): Promise<Array<unknown>> => {
  const collected: Array<unknown> = []
  for await (const value of values) collected.push(value)
  return collected
}

const isIterable = (result: unknown): result is AsyncIterable<unknown> =>
  typeof result === "object" && result !== null && Symbol.asyncIterator in result

it("revisions have 16 digits in the project `restored`, and only there", async ({ task }) => {
  await using cache = await openMemory()
  expect(await cache.set("a", "1") > 1e15).toBe(task.file.projectName === "restored")
})

it("the entrance with promises returns what all entrances return", async () => {
  let time = Calls.START
  const now = () => time
  const cache = await (connects() ? connect({ at: await serve(now) }) : openMemory({ now }))
  await Calls.check({
    computation: (value) => () => value,
    call: async (name, parameters) => {
      const found = Calls.find(name, { ...cache }, { keys: cache.keys, lease: cache.lease })
      const result = (found as Functions[string])(...parameters)
      return isIterable(result) ? collect(result) : result
    },
    transact: (body) => cache.transaction((tx) => body(tx as unknown as Functions)),
    wait: async (millis) => void (time += millis)
  })
  await cache.close()
})
