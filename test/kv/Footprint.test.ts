import { assert, describe, it } from "@effect/vitest"
import * as Command from "../../src/contract/Command.ts"
import type { Key } from "../../src/contract/Key.ts"
import * as Footprint from "../../src/kv/Footprint.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import * as FeatureLevel from "../../src/raft/FeatureLevel.ts"
import { application } from "../../src/sim/cache/CacheApplication.ts"
import * as Chooser from "../../src/sim/engine/Chooser.ts"
import { EPOCH_MILLIS } from "../../src/sim/engine/SimClock.ts"

const wordsOf = (line: string) => Command.words(...line.split(" "))
const call = (line: string) => Command.encodeCall(wordsOf(line))

describe("the footprint of a command", () => {
  it.each([
    ["set a 1", ["a"]],
    ["rename a b", ["a", "b"]],
    ["ttl a", []],
    ["publish news hello", []],
    ["flushall", undefined],
    ["no-such-command a", undefined],
    [`del${" a".repeat(2_000)}`, undefined]
  ])("of request %#", (line, keys) => {
    assert.deepStrictEqual<unknown>(Footprint.of(call(line))?.keys, keys)
  })

  it("of a transaction under a lease has the keys of its writes", () => {
    const calls = ["get a", "incr b"].map(wordsOf)
    const command = Command.encode({ _tag: "Transaction", watched: [], calls })
    const guarded = Command.encode({ _tag: "Guarded", name: "lock", token: 1, command })
    assert.deepStrictEqual<unknown>(Footprint.of(guarded), { keys: ["b"] })
  })

  it("of the leader's time has that time", () => {
    const time = Command.encode({ _tag: "Time", millis: 7 })
    assert.deepStrictEqual(Footprint.of(time), { keys: [], timeMillis: 7 })
  })

  it("of an eviction has its keys", () => {
    const evicted = [{ key: "a" as Key, revision: 5 }]
    const eviction = Command.encode({ _tag: "Memory", limitBytes: 300, evicted })
    assert.deepStrictEqual<unknown>(Footprint.of(eviction), { keys: ["a"] })
  })

  it("has every key that a random write changes", () => {
    const chooser = Chooser.random(1)
    const store = new Store()
    Machine.apply(store, Command.encode({ _tag: "Time", millis: EPOCH_MILLIS }), 1)
    let changed: Array<string | undefined> = []
    store.observers.add({
      touched: (key) => void changed.push(key),
      cleared: () => void changed.push(undefined),
      applied: () => {}
    })
    let checked = 0
    for (let index = 2; index < 5_000; index++) {
      const { bytes, kind } = application.request(index, (arity) => chooser.choose("event", arity))
      if (kind !== "write") continue
      changed = []
      Machine.apply(store, bytes, index, FeatureLevel.NEWEST)
      const footprint = Footprint.of(bytes)
      if (footprint === undefined) continue
      assert.includeMembers<unknown>([...footprint.keys], changed)
      checked += changed.length
    }
    assert.isAbove(checked, 1_000)
  })
})
