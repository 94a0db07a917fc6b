/**
 * Copies what passes between a replica and the application: the initial state, answers, and the
 * results of reads. Otherwise a `list.sort()` in the application would change one replica.
 *
 * Only the mutable containers of JavaScript are copied: arrays, plain objects, maps, sets, dates
 * and bytes, also within an `Option` or `Either`. Frozen objects and instances of other classes,
 * such as `HashMap`, count as immutable.
 */
import { Either, Option } from "effect"

/** Returns a copy that still has the items of `original`; undefined if that is immutable. */
const shallow = (original: object): object | undefined => {
  if (original instanceof Buffer) return Buffer.from(original)
  if (original instanceof Uint8Array) return original.slice()
  if (Object.isFrozen(original)) return undefined
  if (Array.isArray(original)) return original.slice()
  if (Option.isOption(original)) {
    return Option.isSome(original) ? Option.some(original.value) : undefined
  }
  if (Either.isEither(original)) {
    return Either.isRight(original) ? Either.right(original.right) : Either.left(original.left)
  }
  switch (Object.getPrototypeOf(original)) {
    case Object.prototype:
      return { ...original }
    case null:
      return Object.assign(Object.create(null), original)
    case Map.prototype:
      return new Map(original as Map<unknown, unknown>)
    case Set.prototype:
      return new Set(original as Set<unknown>)
    case Date.prototype:
      return new Date(original as Date)
    default:
      return undefined
  }
}

/** Replaces each item of a copy. The keys of maps and sets stay, because they are identities. */
const replaceItems = (copy: object, replace: (item: unknown) => unknown): void => {
  if (copy instanceof Map) { for (const [key, item] of copy) copy.set(key, replace(item)) }
  else if (Array.isArray(copy)) copy.forEach((item, at) => copy[at] = replace(item))
  else if (!(copy instanceof Uint8Array)) {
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
