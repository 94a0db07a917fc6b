/** The oracle `invalidated`, on a client that still caches a value after a reply has shown more. */
import { expect, it } from "vitest"
import * as Command from "../../src/contract/Command.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import { LogView } from "../../src/sim/redis/LogView.ts"
import { PushOracle } from "../../src/sim/redis/PushOracle.ts"
import { application } from "../../src/sim/redis/RedisApplication.ts"
import { EXPIRING } from "../../src/sim/redis/RedisRequests.ts"

const call = (...words: Array<string>) => Command.encodeCall(Command.words(...words))
const time = (millis: number) => Command.encode({ _tag: "Time", millis })

/** One entry removes at most 1,000 keys, so these delay the removal of a key that expires later. */
const BACKLOG = Command.encode({
  _tag: "Transaction",
  watched: [],
  calls: Array.from({ length: 1_000 }, (_, nth) => Command.words("set", `${nth}`, "", "pxat", "5"))
})

const violationsAfter = (entries: ReadonlyArray<Uint8Array>): Array<string> => {
  const model = application.model()
  const commands = [call("set", EXPIRING, "v", "pxat", "10"), ...entries].map((command, at) => {
    const answer = model.apply(command, at + 1, NEWEST)
    return { index: at + 1, featureLevel: NEWEST, command, answer, events: model.events!() }
  })
  const found: Array<string> = []
  const log = new LogView(application, { commands, committed: commands })
  const oracle = new PushOracle(log, (name) => found.push(name))
  oracle.cached(EXPIRING, "v")
  oracle.shown(commands.length)
  return found
}

it("accepts a cached value that has expired, and waits for its removal", () => {
  expect(violationsAfter([BACKLOG, time(20)])).toEqual([])
})

it.each([
  ["was removed when it expired", [time(20)]],
  ["was removed after it had waited", [BACKLOG, time(20), time(21)]],
  ["was replaced while it waited", [BACKLOG, time(20), call("set", EXPIRING, "w")]],
  ["was flushed before it expired", [call("flushall")]],
  ["was swapped away before it expired", [call("swapdb", "0", "1")]]
])("rejects a cached value that %s", (_, entries) => {
  expect(violationsAfter(entries)).toEqual(["invalidated"])
})
