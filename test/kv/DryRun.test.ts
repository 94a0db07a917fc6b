/**
 * A dry run must never change a replica, and must reply and count as an entry would. `Probe`
 * asserts that for each request. dry/RandomLogs.medium.test.ts does the same in random logs, and
 * dry/GivingUp.test.ts says which requests end dry.
 */
import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import * as Command from "../../src/contract/Command.ts"
import { LISTED } from "../../src/kv/commands/DryCommands.ts"
import * as CommandTable from "../../src/kv/CommandTable.ts"
import * as NodeCommands from "../../src/kv/scripts/NodeCommands.ts"
import { ChangeHistory } from "../../src/kv/store/ChangeHistory.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import { runs } from "../Long.ts"
import { ANY_TYPE, BY_TYPE, inScript, LOADING, randomScript } from "./dry/DryRequests.ts"
import { entryOf, HOUR_MILLIS, Probe, snapshotOf } from "./dry/Probe.ts"
import type { Value } from "./dry/Values.ts"
import { VALUES } from "./dry/Values.ts"
import type { Request } from "./twins/Requests.ts"
import { Twin } from "./twins/Twin.ts"

const START_MILLIS = 1_000

const SCRIPTS = runs(24)

/** What has happened since the values were written. */
interface Moment {
  readonly writes: ReadonlyArray<string>
  /** How far the log's clock has advanced, without removing what has expired. */
  readonly backlogMillis?: number
  /** How far the node's clock is ahead of the log's. */
  readonly idleMillis?: number
}

const ofKey = (millis: number) => `pexpire k0 ${millis}`
const ofField = (millis: number) => `hpexpire k0 ${millis} fields 1 m1`

const MOMENTS = {
  "at the time of the log": { writes: [] },
  "after an idle hour": { writes: [ofKey(9e6), ofField(8e6)], idleMillis: HOUR_MILLIS },
  "with an overdue key": { writes: [ofKey(5)], idleMillis: 5 },
  "with an overdue field": { writes: [ofField(5)], idleMillis: 5 },
  "with an expired key that is not removed": { writes: [ofKey(5)], backlogMillis: 5 },
  "with an expired field that is not removed": { writes: [ofField(5)], backlogMillis: 5 }
} satisfies Record<string, Moment>

const twinWith = ({ layout, writes }: Value, moment: Moment): Twin => {
  const twin = new Twin("", layout)
  twin.store.history = new ChangeHistory()
  twin.apply(Command.encode({ _tag: "Time", millis: START_MILLIS }), NEWEST)
  const timing = moment.writes.map((line) => line.split(" "))
  for (const request of LOADING) twin.apply(entryOf(request), NEWEST)
  // After a copy, the next write of any value would copy it, so `k0` is written last.
  const copying = ["copy", "k1", "k0", "db", "1"]
  const cached = ["set", "value", `[1,"json",0,null]\n1`]
  for (const request of [cached, ...writes("k1"), copying, ...writes("k0"), ...timing]) {
    twin.apply(entryOf(request), NEWEST)
  }
  twin.store.timeMillis += moment.backlogMillis ?? 0
  return twin
}

const nameOf = (request: Request): string =>
  CommandTable.find(Command.words(...request))?.name ??
    NodeCommands.find(request[0]!, Command.words(...request))!.name

/** The names of the commands that have ended with a reply other than an error, or were given up. */
interface Tally {
  readonly ended: Set<string>
  readonly givenUp: Set<string>
}

const check = (value: Value, moment: Moment, { ended, givenUp }: Tally): void => {
  const [tried, plain] = [twinWith(value, moment), twinWith(value, moment)]
  const probe = new Probe(
    tried.store,
    plain.store,
    plain.store.timeMillis + (moment.idleMillis ?? 0)
  )
  const requests = [...BY_TYPE[value.type], ...ANY_TYPE]
  const note = (request: Request, tag: string | undefined): void => {
    if (tag !== "Error") (tag === undefined ? givenUp : ended).add(nameOf(request))
  }
  for (const request of requests) {
    const kind = CommandTable.find(Command.words(...request))?.kind ?? "Read"
    if (kind !== "Read") note(request, probe.run(request)?._tag)
    const replies = probe.run(inScript(request))
    note(request, replies?._tag === "List" ? replies.items[0]?._tag : replies?._tag)
  }
  const below = PseudoRandom.from(PseudoRandom.mix(value.size + requests.length))
  for (let left = SCRIPTS; left > 0; left--) {
    const script = randomScript(requests, below)
    note(script, probe.run(script, below(4) === 0 ? 1 : 0)?._tag)
  }
  probe.end()
  // Damage to what only a write uses, such as the owner of a leaf, would show now.
  for (const request of BY_TYPE[value.type].slice(0, 12)) {
    for (const twin of [tried, plain]) twin.apply(entryOf(request), NEWEST)
    assert.strictEqual(tried.reply, plain.reply, request.join(" "))
  }
  assert.strictEqual(snapshotOf(tried.store), snapshotOf(plain.store))
}

const tallies = new Map<Moment, Tally>()

/** Checks all values at this moment, unless an earlier test has done so. */
const tallyAt = (moment: Moment): Tally => {
  if (tallies.has(moment)) return tallies.get(moment)!
  const tally = { ended: new Set<string>(), givenUp: new Set<string>() }
  const isForHashes = moment.writes[0]?.startsWith("hpexpire") === true
  for (const value of VALUES.filter(({ type }) => type === "hash" || !isForHashes)) {
    try {
      check(value, moment, tally)
    } catch (cause) {
      throw new Error(`with a ${value.type} of size ${value.size}`, { cause })
    }
  }
  tallies.set(moment, tally)
  return tally
}

describe("a dry run changes nothing, and replies and counts as an entry does", () => {
  it.each(Object.entries(MOMENTS))("%s", (_, moment) => void tallyAt(moment))
})

describe("the requests of that test", () => {
  const commands = [...CommandTable.all, ...NodeCommands.all]
  /** Nothing is overdue then, so only a change or a cost gives a run up. */
  const missing = (outcome: keyof Tally, names: ReadonlyArray<string>) => {
    const both = [MOMENTS["at the time of the log"], MOMENTS["after an idle hour"]].map(tallyAt)
    return names.filter((name) => !both.some((tally) => tally[outcome].has(name)))
  }

  it("let each listed command end dry", () => {
    // XGROUP CREATE changes nothing only if it fails.
    assert.deepStrictEqual(missing("ended", [...LISTED]), ["xgroup|create"])
  })

  it("let each read end dry in a script", () => {
    const reads = commands.filter(({ flags, kind }) =>
      kind === "Read" && !flags.includes("noscript")
    )
    // OBJECT FREQ only fails, because the policy is not LFU.
    assert.deepStrictEqual(missing("ended", reads.map(({ name }) => name)), ["object|freq"])
  })

  it("give up each listed write", () => {
    const writes = commands.filter(({ kind, name }) => kind === "Write" && LISTED.has(name))
    assert.deepStrictEqual(missing("givenUp", writes.map(({ name }) => name)), [])
  })
})
