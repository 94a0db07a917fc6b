/**
 * Random conversations of two clients: requests of every family that the server supports, and
 * transactions that the other client may interrupt.
 */
import * as fc from "fast-check"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import { fits } from "../../../src/contract/Words.ts"
import type { Group } from "../../../src/kv/commands/Description.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Connection from "./ConnectionCommands.ts"
import type { Conversation, Turn, Words } from "./Conversation.ts"
import * as Data from "./DataCommands.ts"
import * as Expiry from "./ExpiryTimes.ts"
import type { Family, Has, Phrase } from "./Grammar.ts"
import {
  anyKey,
  field,
  hashKey,
  MIN,
  phrase,
  shortValue,
  some,
  spoilt,
  stringKey,
  value
} from "./Grammar.ts"
import * as Publish from "./PublishCommands.ts"
import * as Server from "./ServerCommands.ts"
import * as Transaction from "./TransactionCommands.ts"

/** The most turns or whole transactions in one conversation. */
const SCENES_LIMIT = 12

/** The most keys that are set before. */
const OPENING_LIMIT = 10

/** The groups of commands to draw, such as "list,generic". Default: all. */
const GROUPS = process.env["RAFTCACHE_REDIS_GROUPS"]?.split(",")

const isChosen = (group: Group): boolean => GROUPS?.includes(group) ?? true

const data = (weight: number, ...groups: ReadonlyArray<Group>) => ({
  family: Data.family(...groups),
  groups,
  weight
})

/** How often each family is drawn, relative to the others. */
const families: ReadonlyArray<{ family: Family; groups: ReadonlyArray<Group>; weight: number }> = [
  data(6, "string", "bitmap"),
  data(4, "hash"),
  ...Data.vocabularies.map(({ group, weight }) => data(weight, group)),
  data(1, "pubsub", "server"),
  { family: Connection.commands, groups: ["connection"], weight: 1 },
  { family: Server.commands, groups: ["server"], weight: 1 },
  { family: Publish.commands, groups: ["pubsub"], weight: 1 },
  { family: Transaction.commands, groups: ["transactions"], weight: 1 }
]

/** Every command of the families, whether the server has it or not. */
export const names: ReadonlyArray<string> = families.flatMap(({ family }) =>
  Object.keys(family(() => true))
)

/** The longest time for which a request may block. */
const WAIT_LIMIT_MILLIS = 10

const isBrief = (request: Words): boolean => {
  const words = request.map(Latin1.encode)
  const command = CommandTable.find(words)
  const wait = command !== undefined && fits(command.arity, words) && command.waits?.(words)
  return !wait || wait.timeoutMillis <= WAIT_LIMIT_MILLIS
}

/** Redis 7.0 overflows when it negates the lowest rank of LPOS. */
const isDefined = (words: Words): boolean =>
  !words.some((word, at) => word.toUpperCase() === "RANK" && words[at + 1] === MIN)

/** Redis 7.0 has no option of ZRANK, and no id "+" in XREAD. */
const isOfRedis7 = ([name = "", ...others]: Words): boolean =>
  /^z(rev)?rank$/i.test(name) ? others.length <= 2 : !/^xread$/i.test(name) || !others.includes("+")

const isComparable = (words: Words): boolean =>
  isDefined(words) && isOfRedis7(words) && isBrief(words)

const request = (has: Has): Phrase =>
  fc.oneof(
    ...families.filter(({ groups }) => groups.some(isChosen)).flatMap(({ family, weight }) => {
      const phrases = Object.entries(family(has)).flatMap(([name, each]) => has(name) ? [each] : [])
      return phrases.length === 0
        ? []
        : [{ arbitrary: spoilt(fc.oneof(...phrases)).filter(isComparable), weight }]
    })
  )

/** Sets a key, so that later requests find something. */
const opening = (has: Has): Phrase => {
  const [set, setExpiring, setFields] = [
    phrase("SET", stringKey, value),
    phrase("SETEX", stringKey, Expiry.secondsAhead, value),
    phrase("HSET", hashKey, some(phrase(field, shortValue)))
  ]
  const plain = fc.oneof(
    set,
    ...has("setex") ? [setExpiring] : [],
    ...has("hset") ? [setFields] : []
  )
  const others = Data.vocabularies.filter(({ group }) => isChosen(group))
    .flatMap(({ openings }) => Object.entries(openings))
    .flatMap(([name, each]) => has(name) ? [each] : [])
  return others.length === 0
    ? plain
    : fc.oneof(plain, { arbitrary: fc.oneof(...others), weight: 2 })
}

/** Mostly the first client. */
const speaker = fc.oneof({ arbitrary: fc.constant(0), weight: 4 }, fc.constant(1))

const turn = (words: Phrase): fc.Arbitrary<ReadonlyArray<Turn>> =>
  fc.tuple(speaker, words).map(([client, words]) => [{ client, words }])

/** COPY, MOVE and SWAPDB name the same databases. */
const select: Phrase = fc.constantFrom("0", "1", "1", "2").map((number) => ["SELECT", number])

const orSelect = (words: Phrase): Phrase => fc.oneof({ arbitrary: words, weight: 9 }, select)

/** A transaction of one client, with or without a request of the other client before MULTI. */
const transaction = (request: Phrase): fc.Arbitrary<ReadonlyArray<Turn>> => {
  const by = (client: number) => (words: Words): Turn => ({ client, words })
  return fc.tuple(
    fc.option(phrase("WATCH", some(anyKey)), { nil: undefined }),
    fc.option(request, { nil: undefined }),
    fc.array(request, { maxLength: 4 }),
    fc.constantFrom("EXEC", "EXEC", "EXEC", "DISCARD")
  ).map(([watch, interruption, queued, end]) => [
    ...(watch === undefined ? [] : [by(0)(watch)]),
    ...(interruption === undefined ? [] : [by(1)(interruption)]),
    by(0)(["MULTI"]),
    ...queued.map(by(0)),
    by(0)([end])
  ])
}

export const conversation = (has: Has): fc.Arbitrary<Conversation> => {
  const single = turn(orSelect(request(has)))
  const scene = has("multi")
    ? fc.oneof({ arbitrary: single, weight: 8 }, transaction(orSelect(request(has))))
    : single
  const turns = fc.tuple(
    fc.array(turn(orSelect(opening(has))), { maxLength: OPENING_LIMIT }),
    fc.array(scene, { minLength: 1, maxLength: SCENES_LIMIT })
  ).map((scenes) => scenes.flat(2))
  return fc.record({ protocol: fc.constantFrom("2" as const, "3" as const), turns })
}
