/**
 * Copies what passes between a replica and the application: the initial state, answers, and the
 * results of reads. Otherwise a `list.sort()` in the application would change one replica.
 *
 * Only the mutable containers of JavaScript are copied: arrays, plain objects, maps, sets, dates
 * and bytes, also within an `Option` or `Result`. Frozen objects and instances of other classes,
 * such as `HashMap`, count as immutable.
 */
import { Option, Result } from "effect"
import * as OlderEffect from "../api/OlderEffect.ts"

const tagOf = (value: object): string => Object.prototype.toString.call(value).slice(8, -1)

/** The number of prototypes: 1 for a plain object, 2 for a map, more for a subclass of it. */
const depthOf = (value: object): number => {
  const prototype: object | null = Object.getPrototypeOf(value)
  return prototype === null ? 0 : 1 + depthOf(prototype)
}

const isWrapper = (value: object): boolean =>
  Option.isOption(value) || Result.isResult(value) ||
  OlderEffect.hasType(value, "Option") || OlderEffect.hasType(value, "Either")

/** Returns a copy that still has the items of `original`; undefined if that is immutable. */
const shallow = (original: object): object | undefined => {
  if (Buffer.isBuffer(original)) return Buffer.from(original)
  if (tagOf(original) === "Uint8Array") return (original as Uint8Array).slice()
  if (Object.isFrozen(original)) return undefined
  if (Array.isArray(original)) return original.slice()
  if (isWrapper(original) && Object.keys(original).length > 0) {
    return Object.assign(Object.create(Object.getPrototypeOf(original)), original)
  }
  // Compare no prototypes: in a sandbox such as Jest's, each built-in class exists twice.
  const depth = depthOf(original)
  if (depth === 0) return Object.assign(Object.create(null), original)
  if (depth === 1) return { ...original }
  switch (depth === 2 && tagOf(original)) {
    case "Map":
      return new Map(original as Map<unknown, unknown>)
    case "Set":
      return new Set(original as Set<unknown>)
    case "Date":
      return new Date(original as Date)
    default:
      return undefined
  }
}

/** Replaces each item of a copy. The keys of maps and sets stay, because they are identities. */
const replaceItems = (copy: object, replace: (item: unknown) => unknown): void => {
  if (copy instanceof Map) { for (const [key, item] of copy) copy.set(key, replace(item)) }
  else if (Array.isArray(copy)) copy.forEach((item, at) => copy[at] = replace(item))
  else if (!ArrayBuffer.isView(copy)) {
    for (const [name, item] of Object.entries(copy)) Reflect.set(copy, name, replace(item))
  }
}

export const copy = <A>(value: A): A => {
  if (typeof value !== "object" || value === null) return value
  const copies = new Map<object, object>()
  const copyOf = (item: unknown): unknown => {
    if (typeof item !== "object" || item === null) return item
    const made = copies.get(item) ?? shallow(item)
    if (made !== undefined) copies.set(item, made)
    return made ?? item
  }
  const result = copyOf(value) as A
  // The loop also visits the copies that it adds, so no depth of nesting overflows the stack.
  for (const made of copies.values()) replaceItems(made, copyOf)
  return result
}
