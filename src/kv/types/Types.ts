/**
 * The types of values that a key may hold. Each has a folder here: its value, its `ValueType` and
 * its parts of a snapshot, which the store uses, and `commands/`, which use the store.
 */
import type { Value, ValueType } from "../values/Value.ts"
import { hashes } from "./hash/Hashes.ts"
import { lists } from "./list/Lists.ts"
import { sets } from "./set/Sets.ts"
import { streams } from "./stream/Stream.ts"
import { strings } from "./string/Strings.ts"
import { sortedSets } from "./zset/SortedSet.ts"

const all = [strings, hashes, sortedSets, lists, sets, streams] as const

export type TypeName = typeof all[number]["name"]

/** The type of some key's value. */
export type Type = ValueType<Value, TypeName>

/** All types. Each one is at the index that is its `code`. */
export const types: ReadonlyArray<Type> = all

export const isString = (value: Value): value is Uint8Array => strings.holds(value)

export const typeOf = (value: Value): Type =>
  isString(value) ? strings : types.find((type) => type.holds(value))!
