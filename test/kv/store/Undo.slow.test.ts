/**
 * Two stores apply the same random requests, and now and then a script of random commands from the
 * command table. One of them has a tiny layout, and does not simply run these scripts.
 */
import { describe, expect, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { isDangerous } from "../../../src/sim/cache/DescribedRequests.ts"
import { EPOCH_MILLIS } from "../../../src/sim/engine/SimClock.ts"
import { described } from "../../../src/sim/types/TypesRequests.ts"
import { runs } from "../../Long.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const ROUNDS = 250
const SEEDS = Array.from({ length: runs(8) }, (_, at) => at + 1)

/** Each command is preceded by the number of its words, and followed by a pause. */
const SCRIPT = `local at, replies = 1, {}
  while at <= #ARGV do
    replies[#replies + 1] = { redis.pcall(unpack(ARGV, at + 1, at + ARGV[at])) }
    at = at + ARGV[at] + 1
    local pause = ("x"):rep(17000)
  end
  return replies`

/** Every script is on trial, and short strings are edited in place. */
const limits = { ...Limits.standard, trialBytes: 0, copiedAtOnceBytes: 4 }

const commands = CommandTable.all.filter(({ flags, name }) =>
  !flags.includes("noscript") && !["object|idletime", "object|freq"].includes(name)
)
const writes = commands.filter((command) => command.kind === "Write" && !isDangerous(command))

/** A replica, and all that it has reported since the last call of `state`. */
const watched = (layout?: Layout.Layout) => {
  const replica = new ScriptReplica(new Store(limits, layout))
  const reports: Array<string> = []
  replica.store.listeners.add({
    published: ({ payload }) => void reports.push(`published ${payload.length}`),
    notified: (_, event, key) => void reports.push(`${event} ${key}`)
  })
  replica.store.observers.add({
    touched: (key) => void reports.push(`touched ${key}`),
    cleared: () => void reports.push("cleared"),
    applied: () => {}
  })
  const state = () => {
    for (const { ownKeys } of replica.store.databases) ownKeys.check()
    return { digest: digest(replica.store), reports: reports.splice(0) }
  }
  return { replica, state }
}

type Play = (
  one: ScriptReplica,
  other: ScriptReplica,
  script: Command.Command,
  step: number
) => void

/** After each script and each later request, both stores must be equal and have reported alike. */
const compare = (seed: number, play: Play): void => {
  const draw = PseudoRandom.from(PseudoRandom.mix(seed))
  const [one, other] = [watched(Layout.small), watched()]
  for (let round = 1; round <= ROUNDS; round++) {
    const callOf = (from: typeof commands) => described(from[draw(from.length)]!)(round, draw)
    const plain: ReadonlyArray<Command.Command> = [
      { _tag: "Time", millis: EPOCH_MILLIS + 20 * round },
      ...Array.from({ length: 6 }, () => ({ _tag: "Call", words: callOf(writes) } as const))
    ]
    for (const each of plain) expect(one.replica.apply(each)).toEqual(other.replica.apply(each))
    const calls = Array.from({ length: 1 + draw(12) }, () => callOf(draw(2) ? writes : commands))
    const args = calls.flatMap((words) => [String(words.length), ...words])
    const words = Command.words("EVAL", SCRIPT, "0", ...args)
    play(one.replica, other.replica, { _tag: "Call", words }, draw(calls.length + 2))
    expect(one.state(), `round ${round}`).toEqual(other.state())
  }
}

describe.each(SEEDS)("a script of random commands, seed %i,", (seed) => {
  it("that is stopped at a random step is like one without commands", () =>
    compare(seed, (one, other, script, step) => {
      one.judge = (trial) => one.pauses >= step || trial.isWaiting ? trial.dismiss() : undefined
      expect(one.apply(script)).toMatch(/has changed nothing/)
      other.eval(SCRIPT)
    }))

  it("that is given up at a random step and then kept is like one that is kept at once", () =>
    compare(seed, (one, other, script, step) => {
      one.store.trials.guardMemory = () => () => one.pauses < step
      one.judge = (trial) => void (trial.outcome = trial.isWaiting ? "Keep" : undefined)
      expect(one.apply(script)).toEqual(other.apply(script))
    }))
})
