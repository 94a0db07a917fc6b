/**
 * The numbers of databases in requests, and SELECT. That command changes no key, but the database
 * of the requests after it: a connection, a transaction and a script each carry it out themselves.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import type { Words } from "../../contract/Command.ts"
import { DATABASES } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import { matches } from "../../contract/Words.ts"
import type { Database } from "../store/Database.ts"
import { entriesOf, INT_OUT_OF_RANGE, NOT_AN_INTEGER } from "./DataCommand.ts"

export const OUT_OF_RANGE = "ERR DB index is out of range"

/** For generating random requests (`Description.values`). */
export const SOME_NUMBERS = ["0", "1", "2"]

/** Parses an `int` of C, or returns the error to reply. */
export const intOf = (word: Uint8Array): number | string => {
  const number = Integer.parse(word)
  if (number === undefined) return NOT_AN_INTEGER
  return Number(number) === (Number(number) | 0) ? Number(number) : INT_OUT_OF_RANGE
}

/** Parses the number of a database, or returns the error to reply. */
export const numberOf = (word: Uint8Array, featureLevel = Infinity): number | string => {
  const number = intOf(word)
  const count = featureLevel < Levels.DATABASES ? 1 : DATABASES
  return typeof number === "string" || (number >= 0 && number < count) ? number : OUT_OF_RANGE
}

/** The database after a valid SELECT in the log; undefined for any other request. */
export const selectedBy = (words: Words, current: Database): Database | undefined => {
  if (words.length !== 2 || !matches(words[0]!, "select")) return undefined
  const number = numberOf(words[1]!)
  if (typeof number === "string" || current.featureLevel < Levels.DATABASES) return undefined
  return current.shared.database(number)
}

/** SELECT as a script calls it. It only replies. */
export const SELECT = entriesOf("connection").timed(
  "select",
  "index",
  "OK",
  "1.0.0",
  (words, { reply }) => {
    const number = numberOf(words[1]!)
    if (typeof number === "string") reply.error(number)
    else reply.simple("OK")
  },
  "Selects the database.",
  { featureLevel: Levels.DATABASES }
)
