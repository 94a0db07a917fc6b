/**
 * Random requests of simulated clients. They use every data command on a small set of keys, so that
 * operations conflict. Written values contain the id of their operation, so an answer shows which
 * write it reflects.
 *
 * A few simple commands are best at revealing consensus bugs, so most requests use those. Each of
 * the other commands appears occasionally (DescribedRequests.ts).
 */
import * as Command from "../../contract/Command.ts"
import type { Draw, Request } from "../Application.ts"
import type { Make } from "./CacheDraws.ts"
import {
  anyKey,
  coldKey,
  counterKey,
  drawTtl,
  hashKey,
  oneOf,
  query,
  someField,
  someKeys,
  textKey,
  valueOf,
  weighted,
  write
} from "./CacheDraws.ts"
import * as DescribedRequests from "./DescribedRequests.ts"
import { text } from "./ModelState.ts"

const drawCondition = weighted<ReadonlyArray<string>>([6, []], [1, ["nx"]], [1, ["xx"]])

const set: Make = (id, draw) => {
  const condition = drawCondition(draw)
  const get = draw(6) === 5 ? ["get"] : []
  const expiry = draw(4)
  const ttl = expiry === 2 ? ["px", String(drawTtl(draw))] : expiry === 3 ? ["keepttl"] : []
  return write("set", textKey(draw), valueOf(`v${id}`, draw), ...condition, ...get, ...ttl)
}

/**
 * A SET with the condition IFEQ. It compares the value with a guess at what another operation has
 * written, so it is usually refused.
 */
const compare: Make = (id, draw) =>
  write("set", textKey(draw), valueOf(`v${id}`, draw), "ifeq", `v${1 + draw(id)}`)

/** Sets several keys. Each value is different, because the same key may occur twice. */
const setMany: Make = (id, draw) =>
  write(
    "mset",
    ...Array.from({ length: 2 + draw(2) }, (_, nth) => [
      textKey(draw),
      valueOf(`v${id}.${nth}`, draw)
    ]).flat()
  )

/** Deletes keys. The last one never exists. Its name makes the bytes of the command unique. */
const remove: Make = (id, draw) => write("del", ...someKeys(draw), `never${id}`)

const increment: Make = (id, draw) => {
  const key = draw(8) === 7 ? anyKey(draw) : counterKey(draw)
  return write("incrby", key, String(draw(4) === 3 ? 0 - id : id))
}

const setField: Make = (id, draw) =>
  write("hset", draw(8) === 7 ? anyKey(draw) : hashKey(draw), someField(draw), `v${id}`)

const expireField: Make = (id, draw) =>
  write("hpexpire", hashKey(draw), String(drawTtl(draw) + id), "fields", "1", someField(draw))

const removeField: Make = (id, draw) => write("hdel", hashKey(draw), someField(draw), `never${id}`)

/**
 * Sets the TTL of a key. The TTL includes the id of the operation, so nearly every command is
 * unique.
 */
const expire: Make = (id, draw) => write("pexpire", anyKey(draw), String(drawTtl(draw) + id))

const persist: Make = (_, draw) => write("persist", anyKey(draw))

/**
 * Asks for a TTL. This is sent as a write: the answer depends on the time, so the command goes
 * through the log.
 */
const timeLeft: Make = (_, draw) => write("pttl", anyKey(draw))

/**
 * Upper limit of the random revisions that clients guess for CAS and WATCH. Early in a run, some
 * guesses are right. Later, only the guess 0 (an absent key) can be right.
 */
const GUESSES = 50

const compareAndSet: Make = (id, draw) => {
  const isNew = draw(2) === 0
  const key = isNew ? coldKey(draw) : anyKey(draw)
  return write("cas", key, String(isNew ? 0 : draw(GUESSES)), valueOf(`v${id}`, draw))
}

/** Increments a hash field, reads the field's TTL, and sets a new TTL. */
const countInField = (id: number): ReadonlyArray<Command.Words> => [
  Command.words("hincrby", "h1", "n1", String(id)),
  Command.words("hpttl", "h1", "fields", "1", "n1"),
  Command.words("hpexpire", "h1", String(2_000 + id), "fields", "1", "n1")
]

/** A transaction as `MULTI` and `EXEC` create it, usually with a watched key. */
const transact: Make = (id, draw) => {
  const isNew = draw(2) === 0
  const watched = isNew ? coldKey(draw) : anyKey(draw)
  const revision = isNew ? 0 : draw(GUESSES)
  const key = textKey(draw)
  const command: Command.Transaction = {
    _tag: "Transaction",
    watched: draw(3) === 0 ? [] : [{ key: watched as Command.Watched["key"], revision }],
    calls: [
      Command.words("get", key),
      Command.words("set", key, valueOf(`v${id}`, draw)),
      Command.words("incrby", counterKey(draw), String(id)),
      ...countInField(id),
      Command.words("publish", CHANNEL, `v${id}`)
    ]
  }
  return { kind: "write", bytes: Command.encode(command) }
}

const CHANNEL = "news"

/**
 * Edits a string, copies it to another key, and edits it again. The keys share the bytes of the
 * string after the copy, and the second edit must not change the other key.
 */
const editShared = (id: number, key: string, other: string): ReadonlyArray<Command.Words> => [
  Command.words("setrange", key, "100", `a${id}`),
  Command.words("copy", key, other, "replace"),
  Command.words("setrange", key, "100", `b${id}`),
  Command.words("get", other)
]

/**
 * Copies a hash and then changes the original, which must not change the copy. The hash is so long
 * that it is stored outside of its key's record (kv/memory/Layout.ts).
 */
const editCopied = (id: number): ReadonlyArray<Command.Words> => [
  Command.words("hset", "h1", "f1", `a long value ${id}`),
  Command.words("copy", "h1", "h2", "replace"),
  Command.words("hset", "h1", "f1", `b${id}`),
  Command.words("hget", "h2", "f1")
]

/**
 * A transaction that sometimes exceeds the limits on bytes that are read or copied (EntryModel.ts).
 */
const askMuch: Make = (id, draw) => {
  const reads = Array.from(
    { length: 2 + draw(8) },
    () => DescribedRequests.someRead(id, draw).bytes
  )
    .map(Command.decode).flatMap((read) => read?._tag === "Call" ? [read.words] : [])
  const calls = [
    ...reads.filter(([name]) => text(name!) !== "randomkey"),
    Command.words("mget", anyKey(draw), ...someKeys(draw)),
    ...Array.from({ length: draw(4) }, () => Command.words("append", textKey(draw), `+${id}`)),
    Command.words("set", textKey(draw), valueOf(`v${id}`, draw)),
    ...(draw(2) === 1 ? editShared(id, textKey(draw), coldKey(draw)) : editCopied(id))
  ]
  return { kind: "write", bytes: Command.encode({ _tag: "Transaction", watched: [], calls }) }
}

/** Takes a token from one of a few rate limits, whose settings stay the same. */
const takeToken: Make = (_, draw) => {
  const [algorithm, interval] = [oneOf("window", "bucket")(draw), oneOf("300.25", "1500.5")(draw)]
  const overflow = draw(4) === 3 ? ["overflow"] : []
  return write("ratelimit", algorithm + interval, algorithm, "2", interval, "1", ...overflow)
}

const drawMake = weighted<Make>(
  [54, set],
  [2, DescribedRequests.anySet],
  [42, (_, draw) => query("get", anyKey(draw))],
  [18, (_, draw) => query("mget", anyKey(draw), ...someKeys(draw))],
  [10, (_, draw) => query("revision", anyKey(draw))],
  [8, (_, draw) => query("exists", ...someKeys(draw))],
  [6, (_, draw) => query("hget", hashKey(draw), someField(draw))],
  [4, () => query("dbsize")],
  [22, increment],
  [15, compareAndSet],
  [12, remove],
  [10, setMany],
  [10, setField],
  [8, transact],
  [5, askMuch],
  [8, expire],
  [4, timeLeft],
  [4, expireField],
  [4, compare],
  [3, removeField],
  [2, persist],
  [1, () => write("flushall")],
  [4, takeToken],
  [40, DescribedRequests.someWrite],
  [26, DescribedRequests.someRead]
)

export const draw = (id: number, draw: Draw): Request => drawMake(draw)(id, draw)
