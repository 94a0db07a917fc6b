/** The old rules for scripts (OldEntries.test.ts). */
import * as Command from "../../../src/contract/Command.ts"
import { WRITES_TOO_MUCH } from "../../../src/kv/commands/EntryBudget.ts"
import type { Rule } from "./Rule.ts"
import { LOOP, NO_COPY, SECRET, SETTINGS } from "./Rule.ts"

export const SCRIPTS: Record<string, Rule> = {
  "a script has a limit of work by default": {
    levels: [6, 7],
    run: (replica) => replica.eval("for i = 1, 70 do string.rep('x', 1e6) end return 1") === 1,
    results: [false, true]
  },
  "a script keeps its writes at the limit of work": {
    levels: [6, 7],
    run: (replica) => {
      replica.settings = SETTINGS
      const reply = String(replica.eval(`redis.call('set', 'k', 'v') ${LOOP}`))
      return { hasLine: reply.endsWith("on @user_script:1."), value: replica.run("get k") }
    },
    results: [{ hasLine: true, value: "v" }, { hasLine: false, value: null }]
  },
  "a script that cannot begin gets the old error": {
    levels: [6, 7],
    run: (replica) => {
      replica.settings = { ...SETTINGS, workBytes: 1 }
      return String(replica.eval("return 1")).includes("its writes until then stay")
    },
    results: [true, false]
  },
  "a long script needs no verdict": {
    levels: [6, 7],
    limits: { trialBytes: 1_000 },
    run: (replica) => {
      replica.judge = (trial) => void (trial.outcome = "Time")
      replica.eval(`redis.call('set', 'k', 'v') ${LOOP}`)
      return replica.run("get k")
    },
    results: ["v", null]
  },
  "a script's large write is refused": {
    levels: [6, 7],
    limits: NO_COPY,
    run: (replica) => {
      replica.run("sadd s a b")
      return replica.eval("return redis.pcall('sunionstore', 'k', 's')")
    },
    results: [WRITES_TOO_MUCH, 2]
  },
  "a script's calls have no adjustment": {
    levels: [6, 7],
    run: (replica) => {
      replica.eval("redis.call('flushdb')")
      return replica.store.lastWorkBytes > 65_536
    },
    results: [false, true]
  },
  "a script has no coroutines": {
    levels: [6, 7],
    run: (replica) =>
      replica.eval("return (pcall(function() coroutine.wrap(function() end)() end))"),
    results: [null, 1]
  },
  "a script cannot call a later command": {
    levels: [6, 7],
    run: (replica) => {
      replica.eval("redis.pcall('pfadd', 'k', 'a')")
      return replica.run("dbsize")
    },
    results: [0, 1]
  },
  "a script cannot call SELECT": {
    levels: [6, 7],
    run: (replica) => replica.eval("return redis.pcall('select', 0).ok"),
    results: [null, "OK"]
  },
  "a script cannot call PING": {
    levels: [7, 8],
    run: (replica) => replica.eval("return redis.pcall('ping').ok"),
    results: [null, "PONG"]
  },
  "a script cannot give ZRANK an option": {
    levels: [7, 8],
    run: (replica) => {
      replica.run("zadd z 5 a")
      return replica.eval("return redis.pcall('zrank', 'z', 'a', 'withscore')[2]")
    },
    results: [null, "5"]
  },
  "a kill that a client sends again ends a script": {
    levels: [7, 8],
    limits: { trialBytes: 1_000 },
    run: (replica) => {
      const client = replica.apply({ _tag: "OpenClient", secret: SECRET, idleMillis: 1_000 })
      const command = Command.encodeCall(Command.words("script", "kill"))
      const write = { client: client as number, secret: SECRET, sequence: 1, answered: 0, command }
      const kill = Command.encode({ _tag: "Once", ...write })
      replica.apply({ _tag: "Once", ...write })
      replica.judge = (trial) =>
        trial.isDecidedBy(kill) ? trial.decide(kill, 9) : void (trial.outcome = trial.finding)
      return replica.eval(`${LOOP} return 1`) === 1
    },
    results: [false, true]
  },
  "a script that fails for a limit keeps its writes": {
    levels: [8, 9],
    run: (replica) => {
      replica.eval("redis.call('set', 'k', 'v') redis.call('set', 'x', string.rep('x', 9e6))")
      return replica.run("get k")
    },
    results: ["v", null]
  },
  "a short search of a large key makes a script long": {
    levels: [10, 11],
    limits: { trialBytes: 500_000 },
    run: (replica) => {
      replica.run("setrange k 999999 x")
      replica.judge = (trial) => void (trial.outcome = "Time")
      return replica.eval("return redis.call('bitpos', 'k', 0)") === 0
    },
    results: [false, true]
  }
}
