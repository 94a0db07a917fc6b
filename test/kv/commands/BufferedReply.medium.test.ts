import { describe, expect, it } from "@effect/vitest"
import * as Steps from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import { namesAllKeys } from "../../../src/contract/KeyPositions.ts"
import { keepAll } from "../../../src/kv/commands/BufferedReply.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import { predictable } from "../../../src/sim/cache/DescribedRequests.ts"
import { described } from "../../../src/sim/types/TypesRequests.ts"
import { Writer } from "../../../src/wire/RespReply.ts"
import { Rng } from "../../raft/Rng.ts"

describe("the reads of a transaction", () => {
  it("give the same replies on a shared view as at once, whatever is written meanwhile", () => {
    const rng = new Rng(1)
    const store = new Store({ ...Limits.standard })
    const onData = predictable.filter(({ categories, group }) =>
      group !== "scripting" && categories?.includes("dangerous") !== true
    )
    const reads = CommandTable.all.filter(({ kind, runsAsRead }) => kind === "Read" || runsAsRead)
    const writes = onData.filter(({ kind }) => kind === "Write")
    const adding = writes.filter(({ name }) => /^(h?set|rpush|[szx]add|geoadd|pfadd)$/.test(name))
    let index = 0
    const draw = (commands: typeof reads) => {
      const command = rng.pick(commands)
      return { command, words: described(command)(index, (arity) => rng.below(arity)) }
    }
    const write = (commands: typeof reads) =>
      Machine.apply(store, Command.encodeCall(draw(commands).words), ++index, NEWEST)
    const context = { store, index: 0, featureLevel: Infinity, draw: 7 }
    for (let round = 0; round < 300; round++) {
      const calls = Array.from({ length: 30 }, () => draw(reads))
        .filter(({ command, words }) => namesAllKeys(command, words))
      const kept = [Infinity, -1].map((copiedAtOnceBytes) => {
        Object.assign(store.limits, { copiedAtOnceBytes })
        return keepAll(calls, store.limits, (reply) => ({ ...context, reply }))
      })
      Object.assign(store.limits, Limits.standard)
      for (let left = 20; left > 0; left--) write(left % 2 === 0 ? writes : adding)
      const [atOnce, onView] = kept.map(({ give }) => {
        const out = new Writer()
        Steps.finish(give(out))
        return Buffer.concat(out.written()).toString("latin1")
      })
      expect([kept[1]!.deferred.length, onView]).toEqual([calls.length, atOnce])
    }
  })
})
