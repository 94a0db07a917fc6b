/** Copies a value that cannot be stored, so that one caller's changes do not reach another. */

/** A plain object may be of another realm, as under Jest. */
const isPlain = (value: unknown): value is object => {
  if (typeof value !== "object" || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  if (Array.isArray(value)) return Array.isArray(prototype)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}

/** Its plain objects and arrays are new. Instances stay as they are, with their contents. */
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
    if (!isPlain(part)) return part
    if (!copies.has(part)) {
      copies.set(part, Array.isArray(part) ? [] : Object.create(Object.getPrototypeOf(part)))
    }
    return copies.get(part)
  }
  const result = copyOf(value)
  // The loop also visits what it adds, so no depth overflows the stack.
  for (const [original, copy] of copies) {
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
