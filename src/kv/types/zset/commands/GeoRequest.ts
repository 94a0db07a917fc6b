/**
 * Parses the arguments of geo commands. Each function returns the error to reply if they are wrong,
 * and of several errors the one that Redis 7.0 finds first.
 */
import * as Double from "../../../../base/bytes/Double.ts"
import * as Integer from "../../../../base/bytes/Integer.ts"
import type { Words } from "../../../../contract/Command.ts"
import { matches } from "../../../../contract/Words.ts"
import {
  NOT_A_FLOAT,
  NOT_AN_INTEGER,
  quotableAtEnd,
  SYNTAX_ERROR
} from "../../../commands/DataCommand.ts"
import type { Shape } from "../GeoArea.ts"
import type { Position } from "../Geohash.ts"
import * as Geohash from "../Geohash.ts"
import type { SortedSet } from "../SortedSet.ts"
import { scoreOf } from "./SortedSetAccess.ts"

const UNITS = [["m", 1], ["km", 1000], ["ft", 0.3048], ["mi", 1609.34]] as const

export const unitMetersOf = (word: Uint8Array): number | string =>
  UNITS.find(([name]) => matches(word, name))?.[1] ??
    "ERR unsupported unit provided. please use M, KM, FT, MI"

/** As C's `%f`. */
const QUOTED_PLACES = 6

export const positionAt = (words: Words, at: number): Position | string => {
  const [longitude, latitude] = [scoreOf(words[at]!), scoreOf(words[at + 1]!)]
  if (longitude === undefined || latitude === undefined) return NOT_A_FLOAT
  const position = { longitude, latitude }
  if (Geohash.isOnMap(position)) return position
  const pair = [longitude, latitude].map((degrees) => Double.fixed(degrees, QUOTED_PLACES))
  return `ERR invalid longitude,latitude pair ${pair.join(",")}`
}

const circleAt = (words: Words, at: number): Shape | string => {
  const [radius, unitMeters] = [scoreOf(words[at]!), unitMetersOf(words[at + 1]!)]
  if (radius === undefined) return "ERR need numeric radius"
  if (radius < 0) return "ERR radius cannot be negative"
  if (typeof unitMeters === "string") return unitMeters
  return { isBox: false, halfWidth: radius, halfHeight: radius, unitMeters }
}

const boxAt = (words: Words, at: number): Shape | string => {
  const [width, height] = [scoreOf(words[at]!), scoreOf(words[at + 1]!)]
  const unitMeters = unitMetersOf(words[at + 2]!)
  if (width === undefined) return "ERR need numeric width"
  if (height === undefined) return "ERR need numeric height"
  if (width < 0 || height < 0) return "ERR height or width cannot be negative"
  if (typeof unitMeters === "string") return unitMeters
  return { isBox: true, halfWidth: width / 2, halfHeight: height / 2, unitMeters }
}

/** Placeholders for the arguments that Redis does not check if the key does not exist. */
const ANYWHERE: Position = { longitude: 0, latitude: 0 }
const ANY_SHAPE: Shape = { isBox: false, halfWidth: 0, halfHeight: 0, unitMeters: 1 }

const memberAt = (words: Words, at: number, set: SortedSet): Position | string => {
  if (set.size === 0) return ANYWHERE
  const score = set.scoreOf(words[at]!)
  return score === undefined
    ? "ERR could not decode requested zset member"
    : Geohash.positionOf(score)
}

/** What the name of a search decides. */
export interface Form {
  /** What follows the key: the center and the radius, or options that name them (GEOSEARCH). */
  readonly from: "position" | "member" | "options"
  /** Whether the result is stored in the first key, or may be in one that follows STORE. */
  readonly stores?: "first" | "optionally"
}

export const sourceAt = ({ stores }: Form): number => stores === "first" ? 2 : 1

const SWITCHES = ["withdist", "withhash", "withcoord"] as const

interface Options extends Partial<Record<typeof SWITCHES[number], true>> {
  center?: Position
  isFromMember?: boolean
  shape?: Shape
  /** 1 for the nearest first, -1 for the farthest first, 0 for no order. */
  order: number
  count?: number
  /** With ANY, the search ends as soon as it has found `count` members. */
  endsEarly?: boolean
  /** The index of the key that gets the result. */
  destinationAt?: number
  storesDistances?: boolean
}

export type Search = Readonly<Options & { center: Position; shape: Shape; count: number }>

class Parser {
  readonly options: Options = { order: 0 }
  readonly #form: Form
  readonly #words: Words
  readonly #set: SortedSet

  constructor(form: Form, words: Words, set: SortedSet) {
    this.#form = form
    this.#words = words
    this.#set = set
  }

  /** Reads the arguments before the options. Like the other methods, returns the next index. */
  start(): number | string {
    const { from, stores } = this.#form
    if (stores === "first") this.options.destinationAt = 1
    if (from === "options") return sourceAt(this.#form) + 1
    const at = this.#center(2, from === "member")
    if (typeof at === "string") return at
    if (from === "position" || this.#set.size > 0) return this.#shape(at, false)
    this.options.shape = ANY_SHAPE
    return at + 2
  }

  option(at: number): number | string {
    const { options } = this
    const { from, stores } = this.#form
    const is = (name: string, values = 0): boolean =>
      at + values < this.#words.length && matches(this.#words[at]!, name)
    if (is("count", 1)) return this.#count(at + 1)
    if (stores === "optionally" && (is("store", 1) || is("storedist", 1))) {
      options.storesDistances = is("storedist")
      options.destinationAt = at + 1
      return at + 2
    }
    if (from === "options") {
      const { isFromMember, shape } = options
      if (is("frommember", 1) && isFromMember !== false) return this.#center(at + 1, true)
      if (is("fromlonlat", 2) && isFromMember !== true) return this.#center(at + 1, false)
      if (is("byradius", 2) && shape?.isBox !== true) return this.#shape(at + 1, false)
      if (is("bybox", 3) && shape?.isBox !== false) return this.#shape(at + 1, true)
    }
    const name = SWITCHES.find((each) => is(each))
    if (name !== undefined) options[name] = true
    else if (is("any")) options.endsEarly = true
    else if (is("asc") || is("desc")) options.order = is("asc") ? 1 : -1
    else if (stores === "first" && is("storedist")) options.storesDistances = true
    else return SYNTAX_ERROR
    return at + 1
  }

  #center(at: number, isFromMember: boolean): number | string {
    const center = isFromMember ? memberAt(this.#words, at, this.#set) : positionAt(this.#words, at)
    if (typeof center === "string") return center
    this.options.center = center
    this.options.isFromMember = isFromMember
    return at + (isFromMember ? 1 : 2)
  }

  #shape(at: number, isBox: boolean): number | string {
    const shape = (isBox ? boxAt : circleAt)(this.#words, at)
    if (typeof shape === "string") return shape
    this.options.shape = shape
    return at + (isBox ? 3 : 2)
  }

  #count(at: number): number | string {
    const count = Integer.parse(this.#words[at]!)
    if (count === undefined) return NOT_AN_INTEGER
    this.options.count = Number(count)
    return count > 0 ? at + 1 : "ERR COUNT must be > 0"
  }
}

/** Parses a search in `set`, which is empty if the key does not exist. */
export const searchOf = (form: Form, words: Words, set: SortedSet): Search | string => {
  const parser = new Parser(form, words, set)
  let at = parser.start()
  while (typeof at === "number" && at < words.length) at = parser.option(at)
  if (typeof at === "string") return at
  const { options } = parser
  const { center, count, destinationAt, endsEarly, shape, withcoord, withdist, withhash } = options
  if (destinationAt !== undefined && (withdist || withhash || withcoord)) {
    const what = form.stores === "first" ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"
    return `ERR ${what} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`
  }
  if (center === undefined || shape === undefined) {
    const choices = center === undefined ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX"
    return `ERR exactly one of ${choices} can be specified for ${quotableAtEnd(words[0]!)}`
  }
  if (endsEarly && count === undefined) return "ERR the ANY argument requires COUNT argument"
  const order = options.order === 0 && count !== undefined && !endsEarly ? 1 : options.order
  return { ...options, center, shape, order, count: count ?? Infinity }
}
