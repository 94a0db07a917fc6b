/**
 * Random keys and arguments for the commands of lists, sets, sorted sets and streams, by the name
 * of the argument in the command's syntax. There are few of each, so that requests meet.
 */
import type { DataCommand } from "../../kv/commands/DataCommand.ts"
import type { Argument } from "../../kv/commands/Syntax.ts"
import { Crc64 } from "../../kv/rdb/Crc64.ts"
import { Type, Version, VERSION_BYTES } from "../../kv/rdb/Format.ts"
import { Output } from "../../kv/rdb/Output.ts"
import { types } from "../../kv/types/Types.ts"
import type { Draw } from "../Application.ts"
import type { DrawKey, DrawWord } from "../cache/ArgumentDraws.ts"
import * as ArgumentDraws from "../cache/ArgumentDraws.ts"
import { hashKey, oneOf, valueOf, weighted } from "../cache/CacheDraws.ts"

/** The stream whose ids are never the time of the log, so that other commands can guess them. */
export const NUMBERED_STREAM = "x1"

export const NEXT_NUMBER = "1-*"

const KEYS: Partial<Record<DataCommand["group"], DrawKey>> = {
  list: weighted([3, "l1"], [1, "l2"]),
  set: weighted([3, "s1"], [2, "s2"], [1, "s3"]),
  "sorted-set": weighted([3, "z1"], [2, "z2"], [1, "z3"]),
  geo: weighted([4, "g1"], [1, "z1"]),
  hyperloglog: oneOf("p1", "p2"),
  stream: weighted([5, NUMBERED_STREAM], [1, "x2"]),
  hash: hashKey,
  string: oneOf("k1", "k2", "c1")
}

const kinds = oneOf(...Object.values(KEYS))

/** Picks the keys of one request: mostly of one type, which is that of the command. */
export const keysFor = ({ group }: DataCommand, draw: Draw): DrawKey =>
  draw(16) === 15 ? (draw) => kinds(draw)(draw) : KEYS[group] ?? kinds(draw)

const MEMBERS = 24

/** A third are integers, because a set that has only those is ordered differently. */
const member: DrawWord = (draw) => {
  const nth = draw(MEMBERS)
  return nth % 3 === 2 ? String(nth) : `m${nth}`.padEnd(nth === 1 ? 200 : 0, ".")
}

const element: DrawWord = (draw, id, nth) =>
  draw(2) === 0 ? valueOf(`v${id}.${nth}`, draw) : member(draw, id, nth)

const score: DrawWord = oneOf("1", "2", "2.5", "-1", "0", "-0", "0.1", "7", "1e17", "inf")

const lowScore: DrawWord = oneOf("-inf", "0", "(1", "2")

const highScore: DrawWord = oneOf("+inf", "2", "(7", "1")

const lowMember: DrawWord = oneOf("-", "[m1", "(m15")

const highMember: DrawWord = oneOf("+", "[m4", "(m21")

const entryId: DrawWord = (draw) => `1-${draw(12)}`

const or = (usual: string, other: DrawWord): DrawWord => (draw, id, nth) =>
  draw(3) < 2 ? usual : other(draw, id, nth)

const sortPattern: DrawWord = oneOf("nosort", "#", "k*", "*", "h*->f1")

const small: DrawWord = (draw) => String(1 + draw(3))

/** A value of one or two members, which are sometimes the same, so that RESTORE refuses it. */
const payload: DrawWord = (draw, id, nth) => {
  const type = oneOf(Type.LIST, Type.SET, Type.HASH)(draw)
  const output = new Output()
  const count = 1 + draw(2)
  output.byte(type)
  output.length(count)
  for (let at = type === Type.HASH ? -count : 0; at < count; at++) {
    output.string(member(draw, id, nth))
  }
  output.littleEndian(Version.REDIS_7_0, VERSION_BYTES)
  const body = output.join()
  return Uint8Array.of(...body, ...new Crc64().add(body).bytes())
}

/** By "command argument", by "group argument", or by argument. The first that exists applies. */
const WORDS: Readonly<Record<string, DrawWord>> = {
  element,
  member,
  pivot: member,
  score,
  weight: score,
  timeout: oneOf("0.01", "1"),
  count: small,
  offset: oneOf("0", "1"),
  limit: oneOf("0", "2"),
  "sort pattern": sortPattern,
  "sort_ro pattern": sortPattern,
  "scan type": oneOf(...types.map(({ name }) => name)),
  "restore ttl": oneOf("0", "0", "300"),
  "restore serialized-value": payload,
  "restore frequency": small,
  "list start": oneOf("0", "1", "-9", "2"),
  "list stop": oneOf("-1", "-2", "12", "5"),
  "lrem element": member,
  "lpos element": member,
  "lpos rank": oneOf("1", "-1", "2"),
  "lpos len": oneOf("0", "5"),
  "lpos num-matches": oneOf("0", "2"),
  "srandmember count": oneOf("2", "-5", "50"),
  "zrandmember count": oneOf("2", "-5", "50"),
  "sorted-set increment": score,
  "sorted-set min": lowScore,
  "sorted-set max": highScore,
  "sorted-set start": oneOf("0", "1", "-3"),
  "sorted-set stop": oneOf("-1", "1", "3"),
  ...Object.fromEntries(
    ["zrangebylex", "zrevrangebylex", "zremrangebylex", "zlexcount"].flatMap((name) => [
      [`${name} min`, lowMember],
      [`${name} max`, highMember]
    ])
  ),
  longitude: oneOf("13.4", "13.5", "-70", "180"),
  latitude: oneOf("52.5", "52.4", "-33", "85"),
  member1: member,
  member2: member,
  ...Object.fromEntries(["radius", "width", "height"].map((name) => [name, oneOf("20", "9e6")])),
  "stream id": entryId,
  "stream last-id": oneOf("1-60", "1-8"),
  "stream max-deleted-id": entryId,
  "stream entries-added": oneOf("100", "5"),
  "stream start": or("-", entryId),
  "stream end": or("+", entryId),
  "stream threshold": oneOf("12", "2", "30"),
  "stream group": weighted([4, "g1"], [1, "g2"]),
  "stream consumer": oneOf("ann", "bob"),
  "stream min-idle-time": oneOf("0", "0", "200"),
  "xadd id": or(NEXT_NUMBER, entryId),
  "xread id": or("0", or("+", entryId)),
  "xreadgroup id": or(">", oneOf("0", "1-2")),
  "xgroup|create id": () => "0"
}

export const wordFor = (command: DataCommand, argument: Argument): DrawWord => {
  const { name } = argument
  return WORDS[`${command.name} ${name}`] ?? WORDS[`${command.group} ${name}`] ?? WORDS[name] ??
    ArgumentDraws.wordFor(command, argument)
}
