/** When a write that seems to change nothing is held, answered, or logged after all. */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { Before } from "../../../src/node/Node.ts"
import { Node } from "../../../src/node/Node.ts"
import { Sender } from "../../../src/node/requests/Sender.ts"
import { ConnectionTurns } from "../../../src/redis/server/ConnectionTurns.ts"
import type { Write } from "../../../src/redis/server/HeldWrites.ts"
import { HeldWrites, TIMEOUT_MILLIS, WriteCounts } from "../../../src/redis/server/HeldWrites.ts"
import type { Call } from "../FakeNode.ts"
import { FakeNode } from "../FakeNode.ts"

const encode = (counts: string) => Command.encodeCall(Command.words(...counts.split(" ")))

const TAKE = "SET lock mine NX"
const RELEASE = "DEL lock"
const POLL = "RPOP events"

/** A busy server whose node answers only on demand. Somebody else holds the key `lock`. */
const start = () => {
  const fake = new FakeNode()
  fake.apply(encode("SET lock theirs"))
  fake.held = true
  const real = Effect.runSync(Effect.provide(Node, fake.layer))
  const logged: Array<string> = []
  const node: Node["Service"] = {
    ...real,
    write: (command, ...rest) => {
      const { words } = Command.decode(command) as Command.Call
      logged.push(words.map((word) => Latin1.decode(word, 0, word.length)).join(" "))
      real.write(command, ...rest)
    }
  }
  const [soon, afterIo]: Array<Array<() => void>> = [[], []]
  /** Each dry run draws one number, and takes `runMillis`. */
  const clock = { millis: 0, runMillis: 0, runs: 0 }
  const draw = () => (clock.millis += clock.runMillis, ++clock.runs)
  const loop = {
    nowMillis: () => fake.clocks.own,
    monotonicMillis: () => clock.millis,
    soon: (work: () => void) => void soon!.push(work),
    afterIo: (work: () => void) => void afterIo!.push(work),
    background: () => {},
    after: () => () => {}
  }
  const turns = new ConnectionTurns(fake.store, loop)
  const writes = new HeldWrites({ draw, loop, node, store: fake.store, turns })
  const answers: Array<string> = []
  const connect = () => {
    const [counts, sender] = [new WriteCounts(), new Sender("Redis")]
    const send = (text: string, before?: Before) => {
      const answer: Write["answer"] = ({ _tag }, isDry) =>
        void answers.push(`${text}: ${isDry && _tag === "Done" ? "dry" : _tag}`)
      const write = {
        counts,
        sender,
        before,
        answer,
        number: 0,
        command: encode(text),
        sinceMillis: clock.millis
      }
      const isScript = text.startsWith("EVAL")
      const candidate = { slot: text.length, isScript, isPoll: text === POLL }
      writes.start(write, text.startsWith("INCR") ? undefined : candidate)
    }
    const record = () =>
      writes.record({
        counts,
        sender,
        before: undefined,
        answer: () => {},
        command: encode("INCR seen")
      })
    return { record, send, sender }
  }
  /** Ends an iteration of the event loop. */
  const iterate = () => {
    while (soon!.length > 0) soon!.shift()!()
    for (const work of afterIo!.splice(0)) work()
  }
  const answer = (kind: Call["kind"], outcome?: Parameters<Call["answer"]>[0]) => {
    const calls = fake.calls.splice(0)
    fake.calls.push(...calls.filter((call) => call.kind !== kind))
    for (const call of calls) if (call.kind === kind) call.answer(outcome)
    iterate()
  }
  const wait = (millis: number) => (iterate(), void (clock.millis += millis))
  for (let writesSoFar = 0; writesSoFar < 3; writesSoFar++) {
    wait(TIMEOUT_MILLIS - 1)
    connect().send("INCR earlier")
    answer("write")
  }
  logged.length = answers.length = 0
  const [one, other] = [connect(), connect()]
  /** Another node's write, which this node applies before it confirms a read. */
  const elsewhere = (counts: string) => fake.apply(encode(counts))
  return {
    answer,
    answers,
    clock,
    elsewhere,
    fake,
    iterate,
    logged,
    one,
    other,
    turns,
    wait,
    writes
  }
}

describe("a write that seems to change nothing", () => {
  it("is answered without an entry, but only after a linearizable confirmation", () => {
    const { answer, answers, fake, iterate, logged, one } = start()
    one.send(TAKE)
    iterate()
    expect([answers, fake.modes]).toEqual([[], ["linearizable"]])
    answer("read")
    expect([answers, logged]).toEqual([[`${TAKE}: dry`], []])
  })

  it("enters the log if it does change the confirmed state", () => {
    const { answer, answers, elsewhere, logged, one } = start()
    one.send(TAKE)
    elsewhere(RELEASE)
    answer("read")
    expect([answers, logged]).toEqual([[], [TAKE]])
  })

  it("enters the log at once without a leader, so that the rules for orphans apply", () => {
    const { fake, logged, one } = start()
    fake.leader = undefined
    one.send(TAKE)
    expect(logged).toEqual([TAKE])
  })

  it("gives its room back to the node when it is answered", () => {
    const { answer, fake, one } = start()
    one.send(TAKE)
    expect(fake.holds.size).toBe(1)
    answer("read")
    expect(fake.holds.size).toBe(0)
  })

  it("is left to the node after a refusal, with the hold that has its deadline", () => {
    const { answer, answers, fake, logged, one, other } = start()
    one.send(TAKE)
    other.send("LPOP none")
    fake.calls.shift()!.answer({ _tag: "Refused", reason: "NoLeader" })
    expect([answers, logged, fake.holds.size]).toEqual([[], [TAKE], 1])
    answer("write", { _tag: "Refused", reason: "NoLeader" })
    answer("read")
    expect(answers).toEqual([`${TAKE}: Refused`, "LPOP none: dry"])
  })

  it("does not wait for earlier held writes after a refusal", () => {
    const { fake, logged, one, other } = start()
    one.send(TAKE)
    other.send("LPOP none")
    fake.calls[1]!.answer({ _tag: "Refused", reason: "Behind" })
    expect(logged).toEqual([TAKE, "LPOP none"])
  })

  it("is answered once if its confirmation fails after it has entered the log", () => {
    const { answer, answers, logged, one, writes } = start()
    one.send(TAKE)
    writes.logAll()
    answer("read", { _tag: "Refused", reason: "NoLeader" })
    answer("write")
    expect([answers, logged]).toEqual([[`${TAKE}: Done`], [TAKE]])
  })
})

describe("the writes of one connection", () => {
  it("enter the log in order as soon as one of them must", () => {
    const { logged, one } = start()
    for (const counts of [TAKE, "LPOP none", RELEASE]) one.send(counts)
    expect(logged).toEqual([TAKE, "LPOP none", RELEASE])
  })

  it("do so, too, if the first one turns out to write", () => {
    const { answer, elsewhere, logged, one } = start()
    one.send("SET lock mine NX GET")
    one.send("DELEX lock IFEQ mine")
    elsewhere(RELEASE)
    answer("read")
    expect(logged).toEqual(["SET lock mine NX GET", "DELEX lock IFEQ mine"])
  })

  it("are not held behind one that is in the log", () => {
    const { logged, one } = start()
    one.send(RELEASE)
    one.send(TAKE)
    expect(logged).toEqual([RELEASE, TAKE])
  })

  it("are not passed by the record of a consumer, except for polls", () => {
    const { logged, one, other } = start()
    one.send(POLL)
    one.record()
    expect(logged.splice(0)).toEqual(["INCR seen"])
    other.send(TAKE)
    other.record()
    expect(logged).toEqual([POLL, TAKE, "INCR seen"])
  })

  it("do not pass the record of a consumer, except for polls", () => {
    const { logged, one } = start()
    one.record()
    one.send(POLL)
    expect(logged).toEqual(["INCR seen"])
    one.send(TAKE)
    expect(logged).toEqual(["INCR seen", POLL, TAKE])
  })

  it("let the earlier reads run just before a dry answer, by the node's time", () => {
    const { answer, answers, fake, one } = start()
    fake.clocks.own = 700
    one.send(TAKE, (isNow) => void answers.push(`read ${isNow} at ${fake.store.readMillis}`))
    answer("read")
    expect(answers).toEqual(["read true at 700", `${TAKE}: dry`])
  })

  it.each(["a key is overdue", "the clock is unproven"])(
    "leave the earlier reads to an entry if %s",
    (fault) => {
      const { answer, elsewhere, fake, logged, one } = start()
      elsewhere("SET brief v PX 500")
      if (fault === "a key is overdue") fake.clocks.own = 700
      else fake.hasLeadersTime = false
      one.send(TAKE, () => {})
      answer("read")
      expect(logged).toEqual([TAKE])
    }
  )
})

describe("a write that its client may have given up", () => {
  type Started = ReturnType<typeof start>

  /** Each sends the write, and creates a reason to doubt that its client still waits. */
  const doubts: ReadonlyArray<readonly [string, (it: Started, counts: string) => void]> = [
    ["it is old", ({ one, wait }, counts) => (one.send(counts), wait(TIMEOUT_MILLIS))],
    ["the process may have been paused before it", ({ one, wait }, counts) => {
      wait(TIMEOUT_MILLIS + 1)
      one.send(counts)
    }],
    ["its connection has ended", ({ one }, counts) => (one.sender.end(), one.send(counts))]
  ]

  it.each(doubts)("enters the log before a later write, if %s", (_, doubt) => {
    const started = start()
    doubt(started, TAKE)
    started.other.send(RELEASE)
    expect(started.logged).toEqual([TAKE, RELEASE])
  })

  it.each(doubts)("is applied before a later write is tried, if %s", (_, doubt) => {
    const started = start()
    const { answer, answers, logged, other } = started
    doubt(started, "INCR n")
    other.send("DEL n")
    other.send("LPOP none")
    answer("read")
    expect(answers).toEqual([])
    answer("write")
    expect(logged).toEqual(["INCR n", "DEL n", "LPOP none"])
  })

  it("costs the later write no entry if that still changes nothing", () => {
    const { answer, answers, one, other, wait } = start()
    one.send("INCR n")
    wait(TIMEOUT_MILLIS)
    other.send(TAKE)
    answer("read")
    answer("write")
    expect(answers).toEqual(["INCR n: Done", `${TAKE}: dry`])
  })

  it("does not hold up a later write while it waits in a backlog", () => {
    const { answer, logged, one, other, wait } = start()
    one.send("INCR n")
    one.sender.heldBack = 1
    wait(TIMEOUT_MILLIS)
    other.send(TAKE)
    answer("read")
    expect(logged).toEqual(["INCR n", TAKE])
  })

  it("is followed by an entry if its outcome is unknown", () => {
    const { answer, answers, logged, one, other } = start()
    one.send("INCR n")
    other.send("DEL n")
    answer("write", { _tag: "UnknownOutcome" })
    answer("read")
    one.send("LPOP none")
    expect(logged).toEqual(["INCR n", "DEL n", "LPOP none"])
    answer("write")
    other.send(TAKE)
    answer("read")
    expect(answers.at(-1)).toBe(`${TAKE}: dry`)
  })

  it("is followed only by an entry that was sent after its outcome became unknown", () => {
    const { fake, logged, one, other } = start()
    // In a backlog, the write of another connection can pass it.
    one.send("INCR n")
    other.send("INCR light")
    const [passed, passing] = fake.calls.splice(0)
    passed!.answer({ _tag: "UnknownOutcome" })
    passing!.answer()
    other.send("DEL n")
    expect(logged).toEqual(["INCR n", "INCR light", "DEL n"])
  })

  it("is also followed by the pop of a blocking command", () => {
    const { logged, one, wait, writes } = start()
    one.send("LPUSHX list item")
    wait(TIMEOUT_MILLIS)
    writes.write(encode("BLPOP list 0"), () => {})
    expect(logged).toEqual(["LPUSHX list item", "BLPOP list 0"])
  })

  it("is none of the young writes of a busy node, which do not disturb a dry run", () => {
    const { answer, answers, logged, one, other } = start()
    other.send("INCR a")
    one.send(TAKE)
    other.send("INCR b")
    answer("read")
    expect([answers, logged]).toEqual([[`${TAKE}: dry`], ["INCR a", "INCR b"]])
  })
})

describe("the time for dry runs", () => {
  it("comes before that of the connections, which would hold ever more writes", () => {
    const { answer, answers, one, turns } = start()
    one.send(TAKE)
    turns.schedule({ scheduled: false, turn: () => void answers.push("connection") })
    answer("read")
    expect(answers).toEqual([`${TAKE}: dry`, "connection"])
  })

  it("is that of a turn, for the first runs and for the deciding ones", () => {
    const { answer, answers, clock, iterate, logged, one } = start()
    clock.runMillis = 1
    for (let sent = 0; sent < 20; sent++) one.send(TAKE)
    expect(clock.runs).toBe(8)
    iterate()
    answer("read")
    const first = answers.length
    expect(first).toBeLessThanOrEqual(16)
    for (let iterations = 0; iterations < 3; iterations++) iterate()
    expect([answers.length, logged]).toEqual([20, []])
  })

  it("is about a hundredth of all time for a command that always writes", () => {
    const { answer, clock, one, wait } = start()
    clock.runMillis = 0.1
    for (let sent = 1_000; sent < 2_000; sent++) {
      one.send(`SET key${sent} v NX`)
      answer("write")
      wait(1)
    }
    expect(clock.runs).toBeLessThan(16 + 1_000 / 10)
    expect(clock.runs).toBeGreaterThan(16)
  })

  it("is hardly spent on a command that a write of its pipeline always follows", () => {
    const { answer, clock, one } = start()
    for (let pipelines = 0; pipelines < 100; pipelines++) {
      one.send(TAKE)
      one.send("INCR n")
      answer("write")
    }
    expect(clock.runs).toBe(16)
  })

  it("is spent once on a script that has lately changed nothing", () => {
    const { answer, clock, elsewhere, one } = start()
    elsewhere("EVAL return(1) 0")
    const runs = Array.from({ length: 6 }, () => {
      clock.runs = 0
      one.send("EVAL return(1) 0")
      answer("read")
      return clock.runs
    })
    expect(runs).toEqual([2, 2, 2, 2, 1, 1])
  })
})
