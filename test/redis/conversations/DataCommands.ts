/**
 * Random requests for every command on data that Redis 7.0 has, too, generated from its
 * description: the syntax says which arguments there are, and the tables below what to pass for
 * each. A new command is compared with Redis as soon as it is in the command table.
 */
import * as fc from "fast-check"
import type { DataCommand } from "../../../src/kv/commands/DataCommand.ts"
import type { Argument } from "../../../src/kv/commands/Syntax.ts"
import * as Syntax from "../../../src/kv/commands/Syntax.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Expiry from "./ExpiryTimes.ts"
import * as GeoWords from "./GeoWords.ts"
import type { Family, Phrase, Vocabulary } from "./Grammar.ts"
import {
  anyKey,
  field,
  float,
  hashKey,
  integer,
  maybe,
  offset,
  options,
  pattern,
  phrase,
  shortFloat,
  shortValue,
  some,
  stringKey,
  texts,
  value,
  written
} from "./Grammar.ts"
import * as HyperLogLogWords from "./HyperLogLogWords.ts"
import * as ListWords from "./ListWords.ts"
import { COMPARED_VERSION } from "./RedisPair.ts"
import * as RestoreWords from "./RestoreWords.ts"
import * as ScriptWords from "./ScriptWords.ts"
import * as SetWords from "./SetWords.ts"
import * as SortedSetWords from "./SortedSetWords.ts"
import * as SortWords from "./SortWords.ts"
import * as StreamWords from "./StreamWords.ts"

/** The groups that have a file of their own. It takes precedence over the tables below. */
export const vocabularies: ReadonlyArray<Vocabulary> = [
  ListWords.vocabulary,
  SetWords.vocabulary,
  SortedSetWords.vocabulary,
  GeoWords.vocabulary,
  HyperLogLogWords.vocabulary,
  SortWords.vocabulary,
  StreamWords.vocabulary,
  ScriptWords.vocabulary
]

const vocabularyOf = ({ group }: DataCommand): Vocabulary | undefined =>
  vocabularies.find((each) => each.group === group)

type Text = fc.Arbitrary<string>

/** Within the first bytes of a value, or above every limit, so that no value has megabytes. */
const place = fc.oneof(
  { arbitrary: fc.nat(40).map(String), weight: 4 },
  texts("-1", "8388608", "536870912", "4294967295", "4294967296", "x", "")
)

const bitPlace = fc.oneof(
  { arbitrary: fc.nat(100).map(String), weight: 4 },
  texts("-1", "4294967295", "4294967296", "67108864", "x", "")
)

const channel = texts("a", "news", "", "\u0000\u00ff\r\n")

const TEXTS: Readonly<Record<string, Text>> = {
  field,
  channel,
  shardchannel: channel,
  pattern
}

const NUMBERS: Readonly<Record<string, Text>> = {
  start: offset,
  end: offset,
  offset: bitPlace,
  // Redis accepts any number as a cursor, but finds other keys than this server from there.
  cursor: texts("0", "0", "0", "0", "x", "", "1x"),
  count: texts("1", "2", "10", "1000", "0", "-1", "x", ""),
  seconds: Expiry.seconds,
  milliseconds: Expiry.millis,
  "unix-time-seconds": Expiry.momentSeconds,
  "unix-time-milliseconds": Expiry.momentMillis
}

/** The arguments of particular commands. */
const OF_COMMANDS: Readonly<Record<string, Text>> = {
  "setrange offset": place,
  ...RestoreWords.words,
  // A negative count returns fields repeatedly.
  "hrandfield count": texts("0", "1", "2", "5", "-1", "-3", "x", "", "-9223372036854775808"),
  "expireat unix-time-seconds": Expiry.orPast(Expiry.momentSeconds),
  "pexpireat unix-time-milliseconds": Expiry.orPast(Expiry.momentMillis)
}

const KEYS: Partial<Record<DataCommand["group"], Text>> = {
  string: stringKey,
  bitmap: stringKey,
  hash: hashKey
}

/** Mostly one of the valid values. */
const oneOf = (values: ReadonlyArray<string>): Text => {
  const valid = texts(...values)
  return fc.oneof({ arbitrary: valid, weight: 8 }, valid.chain(written), texts("x", "-1"))
}

const wordOf = (described: DataCommand, { name, type }: Argument): Text => {
  const { group, name: command, values } = described
  const vocabulary = vocabularyOf(described)
  const listed = vocabulary?.words[`${command} ${name}`] ?? vocabulary?.words[name]
  if (listed !== undefined) return listed
  if (type === "key") return vocabulary?.key ?? KEYS[group] ?? anyKey
  if (values?.[name] !== undefined) return oneOf(values[name])
  const own = OF_COMMANDS[`${command} ${name}`]
  if (own !== undefined) return own
  // A hash with longer values no longer has its fields in order in Redis.
  const isHash = group === "hash"
  if (type === "double") return isHash ? shortFloat : float
  return type === "string" || type === "pattern"
    ? TEXTS[name] ?? (isHash ? shortValue : value)
    : NUMBERS[name] ?? integer
}

/** What Redis 7.0 does not have. */
const NARROWED: Readonly<Record<string, string>> = {
  hscan: "key cursor [MATCH pattern] [COUNT count]",
  set: "key value [NX | XX] [GET] [EX seconds | PX milliseconds | EXAT unix-time-seconds | " +
    "PXAT unix-time-milliseconds | KEEPTTL]"
}

/** The keys, after their number. */
const counted = (keys: Phrase): Phrase => keys.map((drawn) => [String(drawn.length), ...drawn])

const requestOf = (command: DataCommand): Phrase => {
  const one = (item: Argument): Phrase => {
    const { arguments: inner, token, type } = item
    if (type === "pure-token") return phrase(token!)
    if (type === "oneof") return fc.oneof(...inner.map(announced))
    return type === "block" ? phrase(...inner.map(whole)) : phrase(wordOf(command, item))
  }
  const announced = (item: Argument): Phrase =>
    item.token === undefined || item.type === "pure-token"
      ? one(item)
      : phrase(item.token, one(item))
  const repeated = (item: Argument): Phrase => {
    if (!item.isMultiple) return announced(item)
    return item.isTokenMultiple || item.token === undefined
      ? some(announced(item))
      : phrase(item.token, some(one(item)))
  }
  const whole = (item: Argument): Phrase => item.isOptional ? maybe(repeated(item)) : repeated(item)
  /** All choices of an optional argument, for options that contradict each other. */
  const choices = (item: Argument): ReadonlyArray<Phrase> =>
    item.type === "oneof" ? item.arguments.map(announced) : [repeated(item)]

  const narrowed = NARROWED[command.name]
  const items = narrowed === undefined ? command.arguments : Syntax.parse(narrowed, true)
  const isCounted = (item: Argument): boolean => items[items.indexOf(item) - 1]?.name === "numkeys"
  const part = (item: Argument): Phrase => isCounted(item) ? counted(whole(item)) : whole(item)
  const parts = items.filter(({ name }) => name !== "numkeys")
  const required = parts.filter((item) => !item.isOptional || isCounted(item))
  const optional = parts.filter((item) => !required.includes(item))
  const name = phrase(...command.name.split("|"))
  return fc.oneof(
    phrase(name, ...parts.map(part)),
    phrase(name, ...required.map(part), options(...optional.flatMap(choices)))
  )
}

const numberOf = (version: string): number =>
  version.split(".").reduce((sum, part) => 1_000 * sum + Number(part), 0)

/** A command from before Redis 1.0 is one of raftcache's own. */
const shared = CommandTable.all.filter(({ since }) =>
  numberOf(since) >= numberOf("1.0.0") && numberOf(since) <= numberOf(COMPARED_VERSION)
)

/** The commands of some groups. */
export const family = (...groups: ReadonlyArray<DataCommand["group"]>): Family => {
  const requests = shared.filter(({ group }) => groups.includes(group))
    .map((command) =>
      [command.name, vocabularyOf(command)?.requests?.[command.name] ?? requestOf(command)] as const
    )
  return () => Object.fromEntries(requests)
}
