/**
 * The values of Lua 5.1. `undefined` is nil. A string has one character for each byte
 * (base/bytes/Latin1.ts). Tables, functions, coroutines and userdata are objects, which are
 * compared by identity.
 */

export type Value = undefined | boolean | number | string | Reference

export abstract class Reference {
  abstract get type(): "table" | "function" | "thread" | "userdata"
}

/** A function of a script (Frame.ts) or of a library (Native.ts). */
export abstract class LuaFunction extends Reference {
  get type(): "function" {
    return "function"
  }
}

/** A value that has nothing but its identity, such as `cjson.null`. */
export class Userdata extends Reference {
  get type(): "userdata" {
    return "userdata"
  }
}

export type TypeName = "nil" | "boolean" | "number" | "string" | Reference["type"]

export const typeOf = (value: Value): TypeName => {
  if (value === undefined) return "nil"
  return typeof value === "object" ? value.type : typeof value as TypeName
}

export const isTruthy = (value: Value): boolean => value !== undefined && value !== false
