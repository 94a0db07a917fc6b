/**
 * Part of the cache model (CacheModel.ts): how hash fields expire, and the expected behaviour of
 * HEXPIRE and related commands.
 */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Fields } from "./HashModel.ts"
import { changing, duesOf, keep, showing } from "./HashModel.ts"
import { isForbidden, momentOf } from "./KeyModel.ts"
import type { Call, Commands, Entry, State } from "./ModelState.ts"
import { remove } from "./ModelState.ts"

const SECOND_MILLIS = 1_000

/** The possible replies for each field of a command such as HEXPIRE, HPERSIST or HTTL. */
const NO_FIELD = -2
const NO_TTL = -1
const REFUSED = 0
const DONE = 1
const DELETED = 2

const integers = (values: ReadonlyArray<number>): Uint8Array =>
  EncodedReply.array(values.map(EncodedReply.integer))

const isMillis = ({ name }: Call): boolean => name.startsWith("hp")

/** The names of the fields in a command. They follow `FIELDS numfields`. */
const namesIn = ({ words }: Call): ReadonlyArray<string> => words.slice(words.indexOf("fields") + 2)

const expire = changing((fields, call) => {
  const { state, words: [key, , condition] } = call
  const moment = momentOf(call, isMillis(call))
  const isPast = moment <= state.nowMillis
  const [left, dues] = [new Map(fields), new Map(duesOf(call))]
  const results = namesIn(call).map((name) => {
    if (!left.has(name)) return NO_FIELD
    if (isForbidden([condition!], dues.get(name) ?? Infinity, moment)) return REFUSED
    if (isPast) left.delete(name)
    else dues.set(name, moment)
    return isPast ? DELETED : DONE
  })
  if (results.some((result) => result > 0)) keep(call, left, isPast ? "hdel" : "hexpire", dues)
  if (fields.size > 0 && left.size === 0) remove(state, key!)
  return integers(results)
})

const persist = changing((fields, call) => {
  const dues = new Map(duesOf(call))
  const results = namesIn(call).map((name) => {
    if (!fields.has(name)) return NO_FIELD
    return dues.delete(name) ? DONE : NO_TTL
  })
  if (results.includes(DONE)) keep(call, fields, "hpersist", dues)
  return integers(results)
})

const tellDues = showing((fields, call) =>
  integers(
    namesIn(call).map((name) => {
      const due = duesOf(call).get(name)
      if (due === undefined) return fields.has(name) ? NO_TTL : NO_FIELD
      const millis = due - (call.name.endsWith("ttl") ? call.state.nowMillis : 0)
      return isMillis(call) ? millis : Math.ceil(millis / SECOND_MILLIS)
    })
  )
)

export const commands: Commands = {
  hexpire: expire,
  hpexpire: expire,
  hexpireat: expire,
  hpexpireat: expire,
  hpersist: persist,
  httl: tellDues,
  hpttl: tellDues,
  hexpiretime: tellDues,
  hpexpiretime: tellDues
}

const firstDue = ({ fieldDues }: Entry): number =>
  Math.min(Infinity, ...(fieldDues?.values() ?? []))

/**
 * Removes all expired fields. Begins with the hash that has the field with the earliest expiration
 * time.
 */
export const removeExpired = (state: State, revision: number): void => {
  const { entries, nowMillis, told } = state
  const due = [...entries].filter(([, entry]) => firstDue(entry) <= nowMillis)
    .sort(([one, a], [other, b]) => firstDue(a) - firstDue(b) || (one < other ? -1 : 1))
  for (const [key, entry] of due) {
    const fieldDues = new Map([...entry.fieldDues!].filter(([, millis]) => millis > nowMillis))
    const value = new Map(
      [...entry.value as Fields].filter(([name]) =>
        fieldDues.has(name) || !entry.fieldDues!.has(name)
      )
    )
    told.push(`hexpired ${key}`)
    entries.set(key, { ...entry, value, fieldDues, revision })
    // Do not use `remove`: it would also end the key's claim, as a client's DEL does. A claim is
    // the lease of the process that computes the key's value.
    if (value.size === 0 && entries.delete(key)) told.push(`del ${key}`)
  }
}
