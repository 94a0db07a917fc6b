/**
 * Stores plain rows as MessagePack, with the records of msgpackr, in which rows of the same shape
 * share their field names. msgpackr changes some values in silence, so it only gets those that a
 * strict check has passed (docs/adr/0060-rows.md).
 */
import { Packr } from "msgpackr/pack"
import { types } from "node:util"
import { VALUE_LIMIT_BYTES } from "../../contract/Command.js"

export const FORMAT = "rows"

/** A larger value stays with devalue, where it may fit because short texts are not repeated. */
const LIMIT_BYTES = VALUE_LIMIT_BYTES / 2

/** For so few objects, reading the definitions of records takes longer than it saves. */
const FEW_OBJECTS = 4

/** Also ends the check of a cycle. */
const DEPTH_LIMIT = 32

/**
 * A shorter text is not worth the search for its repetitions. devalue needs more bytes for a field
 * than for an item of an array, because it repeats the field's name.
 */
const SHORT_BYTES = { field: 32, item: 8 }

/** So much may be repeated in any value, and at most so much in a large one. */
const REPEATED = { leastBytes: 1_024, mostBytes: VALUE_LIMIT_BYTES / 8 }

/** msgpackr renames the first of these fields, and looks at the others. */
const RESERVED = new Set(["__proto__", "constructor", "hasOwnProperty", "toJSON"])

/** The size of a part that msgpackr would not bring back as it is. Any sum with it is the same. */
const UNFIT = NaN

/** msgpackr drops U+FEFF at the beginning of a long text. */
const isPlainText = (text: string): boolean => text.isWellFormed() && !text.startsWith("\ufeff")

/** A unit of UTF-16 takes one to three bytes in UTF-8. */
const isLonger = (text: string, bytes: number): boolean =>
  text.length > bytes || (3 * text.length > bytes && Buffer.byteLength(text) > bytes)

/** Checks the parts of one value, each of them once, and estimates their sizes in bytes. */
class Survey {
  /** The size of the parts that devalue would store only once. */
  repeatedBytes = 0
  objects = 0
  readonly #sizes = new Map<unknown, number>()
  readonly #isListed: (value: object) => boolean

  constructor(isListed: (value: object) => boolean) {
    this.#isListed = isListed
  }

  sizeOf(value: unknown, depth: number, shortBytes = SHORT_BYTES.field): number {
    switch (typeof value) {
      case "string":
        if (isLonger(value, shortBytes)) return this.#once(value, depth)
        return isPlainText(value) ? 1 + value.length : UNFIT
      case "number":
        return Object.is(value, -0) ? UNFIT : 4
      case "bigint":
        return BigInt.asIntN(64, value) === value ? 9 : UNFIT
      case "object":
        return value === null ? 1 : this.#once(value, depth)
      case "boolean":
      case "undefined":
        return 1
      default:
        return UNFIT
    }
  }

  #once(value: object | string, depth: number): number {
    const known = this.#sizes.get(value)
    if (known !== undefined) {
      this.repeatedBytes += known
      return known
    }
    const size = typeof value !== "string"
      ? this.#sizeOfObject(value, depth + 1)
      : isPlainText(value)
      ? Buffer.byteLength(value)
      : UNFIT
    this.#sizes.set(value, size)
    return size
  }

  #sizeOfObject(value: object, depth: number): number {
    if (depth > DEPTH_LIMIT || types.isProxy(value) || this.#isListed(value)) return UNFIT
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype === Array.prototype) return this.#sizeOfItems(value as Array<unknown>, depth)
    let left = Reflect.ownKeys(value).length
    if (prototype === Date.prototype) return left > 0 || Number.isNaN(Number(value)) ? UNFIT : 8
    if (prototype !== Object.prototype) return UNFIT
    this.objects++
    let size = 1
    for (const name in value) {
      if (RESERVED.has(name) || !isPlainText(name)) return UNFIT
      size += this.sizeOf(value[name as never], depth)
      if (Number.isNaN(size)) return UNFIT
      left--
    }
    return left === 0 ? size : UNFIT
  }

  /** An array may have holes, and further properties. */
  #sizeOfItems(items: ReadonlyArray<unknown>, depth: number): number {
    let size = Object.values(items).length === items.length ? 1 : UNFIT
    for (let at = 0; at < items.length && !Number.isNaN(size); at++) {
      size += at in items ? this.sizeOf(items[at], depth, SHORT_BYTES.item) : UNFIT
    }
    return size
  }
}

const records = new Packr({ useRecords: true, mapsAsObjects: true })
const maps = new Packr({ useRecords: false, variableMapSize: true })

/**
 * Undefined unless msgpackr returns the value as it was, and repeats little that devalue would
 * store once. `isListed` recognizes the instances of the application's `types`.
 */
export const encode = (
  value: object,
  isListed: (value: object) => boolean
): Uint8Array | undefined => {
  const survey = new Survey(isListed)
  const distinctBytes = survey.sizeOf(value, 0) - survey.repeatedBytes
  const mayRepeatBytes = Math.min(REPEATED.leastBytes + distinctBytes, REPEATED.mostBytes)
  if (Number.isNaN(distinctBytes) || survey.repeatedBytes > mayRepeatBytes) return undefined
  const packed = (survey.objects > FEW_OBJECTS ? records : maps).pack(value)
  // A copy, because a packer reuses its buffer.
  return packed.length <= LIMIT_BYTES ? new Uint8Array(packed) : undefined
}

export const decode = (payload: Uint8Array): unknown => records.unpack(payload)
