/** Copies a value that cannot be stored, so that one caller's changes do not reach another. */
import { types } from "node:util"
import { typeOf } from "../../requests/CallOptions.ts"
import { isOpaque, isSubclass } from "./Flaws.ts"
import * as Views from "./Views.ts"

/**
 * A value of the same class without the objects in it. Undefined for other classes and for
 * subclasses, whose private fields cannot be copied. A class may be of another realm, as in Jest.
 */
const blankOf = (value: object): object | undefined => {
  if (isOpaque(value)) return undefined
  if (ArrayBuffer.isView(value)) {
    return isSubclass(value, typeOf(value)) ? undefined : Views.copyOf(value)
  }
  if (types.isDate(value)) return isSubclass(value, "Date") ? undefined : new Date(value)
  if (types.isMap(value)) return isSubclass(value, "Map") ? undefined : new Map()
  if (types.isSet(value)) return isSubclass(value, "Set") ? undefined : new Set()
  const prototype: object | null = Object.getPrototypeOf(value)
  if (Array.isArray(value)) return Array.isArray(prototype) ? [] : undefined
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null
  return isPlain ? Object.create(prototype) : undefined
}

/**
 * Copies the plain objects, arrays, dates, maps, sets and views in a value. Other instances are
 * shared with the original.
 */
export const of = (value: unknown): unknown => {
  try {
    return deepCopyOf(value)
  } catch {
    // A field that throws must fail only a caller that reads it.
    return value
  }
}

const deepCopyOf = (value: unknown): unknown => {
  const copies = new Map<object, object>()
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return part
    const copy = copies.get(part) ?? blankOf(part)
    if (copy !== undefined) copies.set(part, copy)
    return copy ?? part
  }
  const result = copyOf(value)
  // The loop also visits what it adds, so no depth overflows the stack.
  for (const [original, copy] of copies) {
    if (ArrayBuffer.isView(copy)) continue
    if (types.isMap(copy)) {
      for (const [key, item] of original as typeof copy) copy.set(copyOf(key), copyOf(item))
    }
    if (types.isSet(copy)) { for (const item of original as typeof copy) copy.add(copyOf(item)) }
    for (const name of Reflect.ownKeys(original)) {
      const property = Object.getOwnPropertyDescriptor(original, name)
      if (property === undefined) continue
      // A proxy, such as a row of Prisma, may compute a field only when it is read.
      if ("value" in property) property.value = copyOf(Reflect.get(original, name))
      Object.defineProperty(copy, name, property)
    }
  }
  return result
}
