/** Makes the calls of Calls.ts through `raftcache/promise`. */
import type { RaftCache } from "../../src/promise/index.ts"
import { openMemory } from "../../src/promise/index.ts"
import * as Calls from "./Calls.ts"

type Functions = Readonly<Record<string, (...parameters: ReadonlyArray<unknown>) => unknown>>

const collect = async (values: AsyncIterable<unknown>): Promise<Array<unknown>> => {
  const collected: Array<unknown> = []
  for await (const value of values) collected.push(value)
  return collected
}

const isIterable = (result: unknown): result is AsyncIterable<unknown> =>
  typeof result === "object" && result !== null && Symbol.asyncIterator in result

export const withEntryPoint = async <A>(
  use: (entryPoint: Calls.EntryPoint) => Promise<A>,
  open = (now: () => number): Promise<RaftCache> => openMemory({ now })
): Promise<A> => {
  let time = Calls.START
  const cache = await open(() => time)
  const result = await use({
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
  return result
}
