/** Finds what devalue would store without complaint, but not bring back as it was. */
import { inspect, types } from "node:util"
import * as Arguments from "../../requests/Arguments.ts"
import { typeOf } from "../../requests/CallOptions.ts"

export const ADVICE = "Load plain data, name its class in the option types, or use cached with " +
  "the option schema"

/** An `Option` and its kind have no class, but name themselves in their JSON. */
export const classOf = (value: unknown): string | undefined => {
  if (typeof value !== "object" || value === null) return undefined
  const name = value.constructor?.name
  if (name !== "Object") return name || undefined
  return "pipe" in value
    ? (value as { toJSON?: () => { _id?: string } }).toJSON?.()?._id
    : undefined
}

/** Names the most common cause: the result of postgres.js is a subclass of `Array`. */
const OF_ARRAYS = `For the result of a query, as of postgres.js, return [...rows]. ${ADVICE}`

/** Most parts are of these classes, and `typeOf` would take longer than to store them. */
const COMMON = new Map<unknown, string>([[Object, "Object"], [Array, "Array"], [Date, "Date"]])

/** Indexes come first among the keys. An array lists its values far quicker than those. */
const besideItems = (list: object): string | undefined => {
  if (Array.isArray(list) && Object.values(list).length === list.length) return undefined
  const last = Object.keys(list).at(-1)
  return last === undefined || /^\d+$/.test(last) ? undefined : last
}

const hiddenIn = (value: object): string | undefined => {
  const names = Object.getOwnPropertyNames(value)
  if (names.length === Object.keys(value).length) return undefined
  return names.find((name) => !Object.prototype.propertyIsEnumerable.call(value, name))
}

const lostProperty = (value: object, type: string): string | undefined => {
  if (type === "Object") return hiddenIn(value)
  // To list the keys of bytes would take far longer than to store them.
  return ArrayBuffer.isView(value) ? undefined : besideItems(value)
}

/** A class may be of another realm, as under Jest, or be the `Date` of fake timers. */
export const isSubclass = (value: object, type: string): boolean =>
  type !== "Object" && !Buffer.isBuffer(value) &&
  value.constructor !== Reflect.get(globalThis, type) &&
  value.constructor?.name !== type.split(".").at(-1)

/** Whether it may have fields that it does not list. The rows of Prisma list all of theirs. */
export const isOpaque = (value: object): boolean =>
  types.isProxy(value) && !(inspect.custom in value)

/** Looks at the value itself, and not at its parts. */
export const flawOf = (value: unknown): string | undefined => {
  if (typeof value !== "object" || value === null) return undefined
  if (isOpaque(value)) {
    return "the value contains a Proxy, which may have fields that it does not list. " +
      "Load plain data"
  }
  const common = COMMON.get(value.constructor)
  const type = common ?? typeOf(value)
  const advice = type === "Array" ? OF_ARRAYS : ADVICE
  if (common === undefined && isSubclass(value, type)) {
    const name = Arguments.show(value.constructor?.name)
    return `the value has an instance of ${name}, which would become a plain ${type}. ${advice}`
  }
  const name = lostProperty(value, type)
  return name &&
    `one ${type} in the value would lose its property ${Arguments.show(name)}. ${advice}`
}
