/** The oracle `watch`, on a transaction that is aborted although its key has kept its value. */
import { expect, it } from "vitest"
import * as Command from "../../src/contract/Command.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import { ConnectionOracle } from "../../src/sim/redis/ConnectionOracle.ts"
import { LogView } from "../../src/sim/redis/LogView.ts"
import { application } from "../../src/sim/redis/RedisApplication.ts"

const TWICE = "for _ = 1, 2 do redis.call(unpack(ARGV)) end"

const single = (...words: Array<string>) => Command.encodeCall(Command.words(...words))
const script = (...words: Array<string>) => single("eval", TWICE, "0", ...words)
const swaps = (...pairs: Array<[string, string]>) => {
  const calls = pairs.map((pair) => Command.words("swapdb", ...pair))
  return Command.encode({ _tag: "Transaction", watched: [], calls })
}

it.each([
  ["accepts it after a script has swapped twice", script("swapdb", "0", "1"), []],
  ["accepts it after a transaction has swapped twice", swaps(["0", "1"], ["1", "0"]), []],
  ["rejects it after another script", script("del", "other"), ["watch"]],
  ["rejects it after a swap of other databases", single("swapdb", "1", "2"), ["watch"]],
  ["rejects it after a script has swapped others", script("swapdb", "1", "2"), ["watch"]],
  ["rejects it after a transaction has swapped others", swaps(["1", "2"], ["2", "1"]), ["watch"]]
])("%s", (_, between, expected) => {
  const commands = [single("set", "r:a", "v"), between].map((command, at) => ({
    index: at + 1,
    featureLevel: NEWEST,
    command,
    answer: Uint8Array.of()
  }))
  const call = (kind: string, reply: string | null, committed: number) => ({
    request: { kind, words: [kind, "r:a"] },
    sent: { micros: 0, committed },
    answer: { reply, at: { micros: 0, committed }, pushes: [] }
  })
  const found: Array<string> = []
  const world = { violate: (name: string) => found.push(name), marks: { hit: () => {} } }
  const log = new LogView(application, { commands, committed: commands })
  const calls = [call("watch", "OK", 1), call("exec", null, 2)]
  new ConnectionOracle({ world, log } as never, { habits: {}, calls, pushes: [] } as never).check()
  expect(found).toEqual(expected)
})
