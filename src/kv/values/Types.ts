/** The types of values that a key may hold: strings and hashes. */
import { Hash } from "./Hash.js"
import { hashes } from "./Hashes.js"
import { strings } from "./Strings.js"
import type { Value, ValueType } from "./Value.js"

/** All types. Each one is at the index that is its `code`. */
export const types: ReadonlyArray<ValueType> = [strings, hashes]

export const isString = (value: Value): value is Uint8Array => typeOf(value) === strings

export const typeOf = (value: Value): ValueType => value instanceof Hash ? hashes : strings
