import { assert, it } from "@effect/vitest"
import { NearHits } from "../../../src/connect/client/NearHits.ts"
import { USED_KEYS } from "../../../src/connect/Protocol.ts"
import type { Key } from "../../../src/contract/Key.ts"

it.each([[1, USED_KEYS], [1_024, 64]])(
  "hits of keys of %i bytes are sent %i at a time, and pause if the node has no use for them",
  (length, most) => {
    const sent: Array<ReadonlyArray<number>> = []
    const unsent = new NearHits((hits, rejected) => {
      if (sent.push([hits.length, hits[0]!.count]) === 2) rejected()
    })
    const entries = Array.from({ length: most + 1 }, () => ({ hits: 0 }))
    for (const millis of [0, 100, 200, 10_000]) {
      for (const entry of [...entries, ...entries]) {
        unsent.add("k".repeat(length) as Key, entry, millis)
        unsent.flush(millis)
      }
      unsent.flush(millis + 99)
    }
    assert.deepStrictEqual(sent, [[most, 2], [most, 2], [most, 2]])
  }
)
