/**
 * The fields of a large Redis hash, ordered by the hash codes of their names
 * (values/HashOrderedMap.ts). Such a hash code is called a "place". Neighbouring fields are stored
 * together in a `FieldList`. The expiration times are also kept separately (FieldExpiries.ts), so
 * that expired fields are found and counted without visiting the other fields.
 */
import type { Page, Placed } from "../../values/HashOrderedMap.ts"
import { HashOrderedMap, placeOf } from "../../values/HashOrderedMap.ts"
import { FieldExpiries } from "./FieldExpiries.ts"
import { FieldList } from "./FieldList.ts"
import * as FieldValue from "./FieldValue.ts"
import { NEVER } from "./FieldValue.ts"

type Fields = HashOrderedMap<FieldValue.FieldValue, string, FieldList>

const makeList = (fields?: FieldList): FieldList => fields?.copy() ?? new FieldList()

export class FieldTable {
  readonly #fields: Fields
  readonly #expiries: FieldExpiries

  constructor(fields: Fields = new HashOrderedMap(makeList), expiries = new FieldExpiries()) {
    this.#fields = fields
    this.#expiries = expiries
  }

  get size(): number {
    return this.#fields.size
  }

  get ttlCount(): number {
    return this.#expiries.size
  }

  /** The earliest expiration time of a field; `NEVER` if none has a TTL. */
  get firstExpiryMillis(): number {
    return this.#expiries.firstMillis
  }

  has(name: string): boolean {
    return this.#fields.has(name)
  }

  get(name: string): FieldValue.FieldValue | undefined {
    return this.#fields.get(name)
  }

  /** The field's expiration time; `NEVER` if it has no TTL, or does not exist. */
  expiryOf(name: string): number {
    return this.#expiries.size === 0 ? NEVER : this.#fields.among(name).expiryOf(name)
  }

  /** Length of the field's name and value in bytes; 0 if the field does not exist. */
  lengthOf(name: string): number {
    return this.#fields.among(name).lengthOf(name)
  }

  set(name: string, value: FieldValue.FieldValue): void {
    this.#removeExpiry(name)
    this.#fields.set(name, value)
    const expiry = FieldValue.expiryOf(value)
    if (expiry !== NEVER) this.#expiries.add(expiry, placeOf(name))
  }

  delete(name: string): boolean {
    this.#removeExpiry(name)
    return this.#fields.delete(name)
  }

  /**
   * Returns a copy. This is fast even for many fields: both tables share each `FieldList` until one
   * table modifies that list.
   */
  copy(): FieldTable {
    return new FieldTable(this.#fields.copy(), this.#expiries.copy())
  }

  /**
   * Returns the first `limit` fields that expire by `millis`. The result may also contain other
   * fields that expire at the same time as the last of these.
   */
  expiredBy(millis: number, limit: number): ReadonlyArray<FieldValue.FieldExpiry> {
    const lists = new Set<FieldList>()
    let last = -Infinity
    let count = 0
    for (const [expiry, place] of this.#expiries) {
      if (expiry > millis || count++ === limit) break
      lists.add(this.#fields.amongPlace(place))
      last = expiry
    }
    return [...lists].flatMap((list) => [...list.expiredBy(last)])
  }

  countExpired(millis: number): number {
    return this.#expiries.countUpTo(millis)
  }

  /**
   * Returns a view without the fields that expire by `millis`. It is valid until the next write.
   */
  after(millis: number): FieldTable {
    const size = this.size - this.countExpired(millis)
    const left = this.#fields.selected(size, (list) => list.after(millis))
    return new FieldTable(left, this.#expiries)
  }

  /** Returns all current fields, in batches, ordered by the hash codes of their names. */
  inOrder(): Iterable<ReadonlyArray<Placed<string, FieldValue.FieldValue>>> {
    return this.#fields.copy().inOrder()
  }

  /**
   * Returns a function that finds a field by its index in the order of `inOrder`. Later writes do
   * not change what it finds.
   */
  indexed(): (index: number) => Placed<string, FieldValue.FieldValue> {
    return this.#fields.copy().indexed()
  }

  /**
   * Returns about `count` fields in the order of their names' hash codes, from the code `place` on.
   */
  scan(place: number, count: number): Page<string, FieldValue.FieldValue> {
    return this.#fields.scan(place, count)
  }

  #removeExpiry(name: string): void {
    const expiry = this.expiryOf(name)
    if (expiry !== NEVER) this.#expiries.remove(expiry, placeOf(name))
  }
}
