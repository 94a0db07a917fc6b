/**
 * The geo commands, on sorted sets whose scores are positions (Geohash.ts). Arguments, replies and
 * errors are those of Redis 7.0: https://redis.io/docs/latest/commands/?group=geo.
 */
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Levels from "../../../../contract/Levels.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { matches } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import { little } from "../../../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import { entriesOf, OVERWRITES, READS_VALUE, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import { metersBetween } from "../GeoArea.ts"
import * as Geohash from "../Geohash.ts"
import { sortedSets } from "../SortedSet.ts"
import type { Form } from "./GeoRequest.ts"
import { positionAt, unitMetersOf } from "./GeoRequest.ts"
import * as GeoSearch from "./GeoSearch.ts"
import * as MemberCommands from "./MemberCommands.ts"
import { reading } from "./SortedSetAccess.ts"

const zadd = MemberCommands.commands.find(({ name }) => name === "zadd")!

/** Runs ZADD with the scores of the positions. */
function* add(words: Words, context: Context): Steps.Steps {
  const options = new Set<string>()
  let first = 2
  for (; first < words.length; first++) {
    const option = ["nx", "xx", "ch"].find((each) => matches(words[first]!, each))
    if (option === undefined) break
    options.add(option)
  }
  if ((words.length - first) % 3 !== 0 || (options.has("nx") && options.has("xx"))) {
    return context.reply.error(SYNTAX_ERROR)
  }
  const scored = words.slice(0, first)
  for (let at = first; at < words.length; at += 3) {
    const position = positionAt(words, at)
    if (typeof position === "string") return context.reply.error(position)
    const score = Geohash.scoreOf(Geohash.cellOf(position, Geohash.DEPTH_LIMIT))
    scored.push(Latin1.encode(String(score)), words[at + 2]!)
    if ((scored.length - first) % Steps.WORDS_AT_ONCE === 0) yield
  }
  yield* zadd.run(scored, context) ?? []
}

const distance: Run = (words, context) => {
  const { reply } = context
  if (words.length > 5) return reply.error(SYNTAX_ERROR)
  const unitMeters = words.length === 5 ? unitMetersOf(words[4]!) : 1
  if (typeof unitMeters === "string") return reply.error(unitMeters)
  return reading((set) => {
    const [from, to] = [set.scoreOf(words[2]!), set.scoreOf(words[3]!)]
    if (from === undefined || to === undefined) return reply.nil()
    const meters = metersBetween(Geohash.positionOf(from), Geohash.positionOf(to))
    GeoSearch.replyDistance(meters / unitMeters, reply)
  })(words, context)
}

/** Replies with something for each member. Its score is undefined if it does not exist. */
const forMembers = (replyOne: (score: number | undefined, reply: Reply) => void): Run =>
  reading((set, words, { reply }) => {
    const seen = sortedSets.copy(set)
    reply.array(words.length - 2)
    return Steps.over([words.slice(2)], (member) => {
      replyOne(seen.scoreOf(member), reply)
      return member.length + GeoSearch.POSITION_BYTES
    })
  })

const hashes = forMembers((score, reply) =>
  score === undefined ? reply.nil() : reply.text(Geohash.textOf(Geohash.positionOf(score)))
)

const positions = forMembers((score, reply) =>
  score === undefined ? reply.nilArray() : GeoSearch.replyPosition(score, reply)
)

const { read, write } = entriesOf("geo")

const READS = { flags: ["readonly"] } as const
const WRITES = { flags: ["write", "denyoom"] } as const

const ofMembers: CommandCost = ({ length }) => (length - 2) * GeoSearch.POSITION_BYTES

const POSITION = "longitude:double latitude:double"
const UNITS = "M | KM | FT | MI"
const RADIUS = `radius:double <${UNITS}>`
const COUNT = "[COUNT count [ANY]]"
const EXTRAS = "[WITHCOORD] [WITHDIST] [WITHHASH]"
const AREA = `<FROMMEMBER member | FROMLONLAT ${POSITION}> ` +
  `<BYRADIUS ${RADIUS} | BYBOX width:double height:double <${UNITS}>> [ASC | DESC] ${COUNT}`

const searching = (
  name: string,
  syntax: string,
  since: string,
  form: Form,
  summary: string,
  others: Partial<DataCommand> = {}
): DataCommand => {
  const { stores } = form
  const reply = stores === undefined ? "array" : stores === "first" ? "integer" : "array | integer"
  const entry = stores === undefined ? read : write
  return entry(name, syntax, reply, since, GeoSearch.running(form), summary, {
    ...stores === undefined ? READS : WRITES,
    work: GeoSearch.workOf(form),
    ...others
  })
}

/** A form of GEORADIUS, and its variant that cannot store. */
const byRadius = (name: string, from: "position" | "member"): ReadonlyArray<DataCommand> => {
  const syntax = `key ${
    from === "member" ? from : POSITION
  } ${RADIUS} ${EXTRAS} ${COUNT} [ASC | DESC]`
  return [
    searching(
      name,
      `${syntax} [STORE key] [STOREDIST key]`,
      "3.2.0",
      { from, stores: "optionally" },
      `Returns or stores the members within a distance of a ${from}.`,
      { access: [READS_VALUE, OVERWRITES], growth: Growth.visitedItems, ifLarge: GeoSearch.ifLarge }
    ),
    searching(
      `${name}_ro`,
      syntax,
      "3.2.10",
      { from },
      `Like ${name.toUpperCase()}, but only reads.`
    )
  ]
}

const MEMBERS = "key [member [member ...]]"

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "geoadd",
    `key [NX | XX] [CH] ${POSITION} member [${POSITION} member ...]`,
    "integer",
    "3.2.0",
    add,
    "Adds members with their positions to a sorted set, or moves them.",
    { ...WRITES, work: little }
  ),
  read(
    "geodist",
    `key member1 member2 [${UNITS}]`,
    "string | nil",
    "3.2.0",
    distance,
    "Returns the distance between two members.",
    { ...READS, work: ofMembers }
  ),
  read("geohash", MEMBERS, "array", "3.2.0", hashes, "Returns the geohashes of members.", {
    ...READS,
    work: ofMembers
  }),
  read("geopos", MEMBERS, "array", "3.2.0", positions, "Returns the positions of members.", {
    ...READS,
    work: ofMembers
  }),
  searching(
    "geosearch",
    `key ${AREA} ${EXTRAS}`,
    "6.2.0",
    { from: "options" },
    "Returns the members within a circle or a box.",
    { differs: "In all searches with COUNT, members at the same distance may be in another order." }
  ),
  searching(
    "geosearchstore",
    `destination source ${AREA} [STOREDIST]`,
    "6.2.0",
    { from: "options", stores: "first" },
    "Like GEOSEARCH, but stores the members with their positions or distances in a key.",
    {
      access: [OVERWRITES, READS_VALUE],
      growth: Growth.visitedItems,
      ifLarge: LargeWrites.storing,
      differs: "With STOREDIST, here and in GEORADIUS, the last digits of a score may differ."
    }
  ),
  ...byRadius("georadius", "position"),
  ...byRadius("georadiusbymember", "member")
].map((command) => ({ ...command, featureLevel: Levels.ALL_COMMANDS }))
