/** When a script is on trial, and what decides it. node/Verdicts.slow.test.ts has clusters. */
import { describe, expect, it } from "@effect/vitest"
import { sha1 } from "../../../src/base/bytes/Sha1.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { claimOf } from "../../../src/contract/LeaseNames.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { Trial, Trials } from "../../../src/kv/scripts/Trial.ts"
import { ScriptReplica } from "./ScriptReplica.ts"

const LONG = "redis.call('incr', 'a') for _ = 1, 600000 do end return redis.call('incr', 'a')"
const ENDLESS = "redis.call('incr', 'a') while true do end"
const KILLED = /^ERR the script was stopped and has changed nothing: it was ended by SCRIPT KILL/

/** A replica at which SCRIPT KILL ends every trial at once. */
const impatient = (): ScriptReplica => {
  const replica = new ScriptReplica()
  replica.judge = (trial) => trial.dismiss()
  return replica
}

describe("a script", () => {
  it("that is short needs no verdict, and no room in memory", () => {
    const replica = impatient()
    replica.store.trials.guardMemory = () => () => false
    expect(replica.eval("for _ = 1, 500000 do end return redis.call('incr', 'a')")).toBe(1)
  })

  it("has no limit of work by default", () => {
    const replica = new ScriptReplica()
    replica.send("RPUSH", "l", ...Array.from({ length: 5_000 }, (_, at) => `${at}`))
    const search = "for _ = 1, 4000 do redis.call('lpos', 'l', 0) end return 1"
    expect(replica.eval(search)).toBe(1)
    replica.featureLevel = Levels.TRIALS - 1
    expect(replica.eval(search)).toMatch(/stopped at the limit/)
  })

  it("that fails by itself keeps its writes, also after a trial", () => {
    const replica = new ScriptReplica()
    expect(replica.eval(`${LONG.replace("return", "")} error('no')`)).toMatch(/^ERR .*: no script/)
    expect(replica.send("GET", "a")).toBe("2")
  })

  it("that has finished here is undone if its verdict says so", () => {
    const replica = new ScriptReplica()
    replica.judge = (trial) => trial.isWaiting ? trial.dismiss() : undefined
    expect(replica.eval(LONG)).toMatch(KILLED)
    expect(replica.send("EXISTS", "a")).toBe(0)
  })

  it("that is stopped restores the bytes that it has edited in place", () => {
    const replica = impatient()
    replica.send("SETRANGE", "s", "100000", "a")
    replica.eval(`redis.call('setrange', 's', 100000, 'b') ${ENDLESS}`)
    expect(replica.send("GETRANGE", "s", "-1", "-1")).toBe("a")
  })

  it("that is stopped restores a long list", () => {
    const replica = impatient()
    replica.send("RPUSH", "l", ...Array.from({ length: 500 }, () => "item"))
    replica.eval(`redis.call('lset', 'l', 0, 'other') ${ENDLESS}`)
    expect(replica.send("LINDEX", "l", "0")).toBe("item")
  })

  it("cannot catch its stop", () => {
    expect(impatient().eval("while true do pcall(function() while true do end end) end"))
      .toMatch(KILLED)
  })

  it("gives up before a large allocation for which there is no room", () => {
    const replica = new ScriptReplica()
    replica.store.trials.guardMemory = () => (bytes) => bytes < 1e6
    expect(replica.eval("redis.call('incr', 'a') return #('x'):rep(2e8)"))
      .toMatch(/changed nothing: it needed more memory/)
    expect(replica.send("EXISTS", "a")).toBe(0)
  })

  it("ends no claim on a key if it is stopped", () => {
    const replica = impatient()
    const request = { node: "n1", process: 1, number: 1, permits: 1, ttlMillis: 9_000 }
    replica.apply({ _tag: "TakeLease", mode: "IfFree", name: claimOf("a" as Key), ...request })
    const before = replica.store.leases.rows()
    replica.eval(ENDLESS)
    expect(replica.store.leases.rows()).toEqual(before)
    replica.eval("redis.call('incr', 'a')")
    expect(replica.store.leases.rows()).not.toEqual(before)
  })
})

describe("in a transaction", () => {
  const short = ["EVAL", "return redis.call('incr', 'a')", "0"]
  const commands = [short, ["EVAL", ENDLESS, "0"], short, ["INCR", "a"]]

  it("a stop undoes all commands", () => {
    const replica = impatient()
    expect(replica.exec(...commands)).toMatch(/^EXECABORT .* it was ended by SCRIPT KILL/)
    expect(replica.send("EXISTS", "a")).toBe(0)
  })

  it("at feature level 8, a stop undoes only its script, and stops the later scripts", () => {
    const replica = impatient()
    replica.featureLevel = 8
    const killed = expect.stringMatching(KILLED)
    expect(replica.exec(...commands)).toEqual([1, killed, killed, 2])
  })

  it("short scripts are on trial whenever they are long together", () => {
    const replica = new ScriptReplica()
    const ordinals = new Set<number>()
    replica.judge = (trial) => {
      ordinals.add(trial.ordinal)
      trial.outcome = trial.finding
    }
    replica.exec(...Array.from({ length: 7 }, () => ["EVAL", "for _ = 1, 200000 do end", "0"]))
    expect([...ordinals]).toEqual([0, 1])
  })
})

describe("calls whose cost is far too low", () => {
  const names = Array.from({ length: 50 }, (_, at) => String(at).padStart(8_000, "n"))

  it.each([
    "'object', 'encoding', 'h'",
    "'hscan', 'h', 0, 'match', 'x'",
    "'hrandfield', 'h'",
    "'scan', 0, 'match', 'x'"
  ])("are soon on trial, but a limit of work counts them as before: %s", (call) => {
    const replica = impatient()
    replica.send("HSET", "h", ...names.flatMap((name) => [name, "1"]))
    replica.send("MSET", ...names.flatMap((name) => [name, "1"]))
    const script = `for _ = 1, 20 do redis.call(${call}) end return 1`
    expect(replica.eval(script)).toMatch(KILLED)
    replica.featureLevel = Levels.TRIALS - 1
    replica.eval(script)
    const workBytes = replica.store.lastWorkBytes
    replica.featureLevel = Levels.TRIALS
    replica.settings = { workBytes, rights: new Uint8Array() }
    replica.judge = new ScriptReplica().judge
    expect(replica.eval(script)).toBe(1)
    expect(replica.store.lastWorkBytes).toBeGreaterThan(Limits.standard.trialBytes)
  })
})

describe("a trial", () => {
  const script = { index: 5, ordinal: 0, sha: sha1("a") }
  const verdict = (ruling: Command.Ruling, other = {}) =>
    Command.encode({ _tag: "Verdict", ruling, ...script, ...other })

  it.each([
    ["its own verdict", verdict("Keep"), "Keep"],
    ["that of a later script of its entry", verdict("Keep", { ordinal: 1 }), undefined],
    ["a stop of a copy for its time", verdict("Time", { index: 4 }), "Copy"],
    ["a stop of a copy for its work", verdict("Work", { index: 4 }), undefined],
    ["a stop of another script", verdict("Time", { index: 4, sha: sha1("b") }), undefined],
    ["SCRIPT KILL", Command.encodeCall(Command.words("Script", "KILL")), "Kill"],
    ["another request", Command.encodeCall(Command.words("script", "flush")), undefined]
  ])("has an outcome by %s", (_, bytes, outcome) => {
    const trial = new Trial(new Trials(), script)
    trial.decide(bytes, 9)
    expect(trial.outcome).toBe(outcome)
  })

  it("gets a proposal when the script has ended here, or its time is up", () => {
    const trials = new Trials()
    const trial = new Trial(trials, script)
    trial.millis = trials.timeLimitMillis - 1
    expect(trial.propose()).toBeUndefined()
    trial.millis++
    expect(trial.propose()).toEqual(verdict("Time"))
    trial.finding = "Keep"
    expect(trial.propose()).toEqual(verdict("Keep"))
  })
})

describe("the kill of a client", () => {
  const kill = (sequence: number): Command.Command => ({
    _tag: "Once",
    client: 1,
    secret: "s",
    sequence,
    answered: 0,
    command: Command.encodeCall(Command.words("script", "kill"))
  })

  it.each([
    ["ends a script", Levels.CHECKS, 2, true],
    ["ends none when it is sent again", Levels.CHECKS, 1, false],
    ["counts again below that level", Levels.CHECKS - 1, 1, true]
  ])("%s", (_, featureLevel, sequence, counts) => {
    const replica = Object.assign(new ScriptReplica(), { featureLevel })
    replica.apply({ _tag: "OpenClient", secret: "s", idleMillis: 1_000 })
    replica.apply(kill(1))
    replica.judge = (trial) => {
      trial.outcome = trial.isDecidedBy(Command.encode(kill(sequence))) ? "Kill" : "Keep"
    }
    expect(KILLED.test(String(replica.eval(LONG)))).toBe(counts)
  })
})
