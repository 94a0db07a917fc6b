/**
 * The parts in which a value is read from RDB (ValueReader.ts). They are the same for all encodings
 * of a type. Bytes may be views of the input, so copy what you keep.
 */
import { STEP_BYTES } from "../../base/Steps.ts"
import { VALUE_LIMIT_BYTES } from "../../contract/Command.ts"
import type { Consumer, Pending, Progress } from "../types/stream/Group.ts"
import type { History } from "../types/stream/Stream.ts"
import type { Id } from "../types/stream/StreamId.ts"
import type { Input, Reading } from "./Input.ts"

export type Scored = readonly [member: Uint8Array, score: number]

export type Field = readonly [name: Uint8Array, value: Uint8Array, expiresAtMillis?: number]

/** `words` are the fields and their values in turn. */
export type Entry = readonly [id: Id, words: ReadonlyArray<Uint8Array>]

/** The items of each kind of batch. */
export interface Items {
  /** Of a list, from its head on. */
  readonly Elements: Uint8Array
  readonly Members: Uint8Array
  readonly Scores: Scored
  readonly Fields: Field
  /** In the order of their ids. */
  readonly Entries: Entry
  /** Of the last group. A stream need not have the entries any more. */
  readonly Pending: Pending
}

type Batch<Tag extends keyof Items> = Tag extends unknown
  ? { readonly _tag: Tag; readonly items: ReadonlyArray<Items[Tag]> }
  : never

/**
 * A stream has `Entries`, then its `History`, then each `Group`, followed by each of its consumers
 * with its `Pending`. Names of groups and consumers have one character for each byte.
 */
export type Part =
  | { readonly _tag: "String"; readonly value: Uint8Array }
  | Batch<keyof Items>
  /** In a file, both may contradict the entries. */
  | { readonly _tag: "History"; readonly history: History; readonly length: bigint }
  | { readonly _tag: "Group"; readonly name: string; readonly progress: Progress }
  | { readonly _tag: "Consumer"; readonly consumer: Consumer }
  /** The value is complete except for `what`, which raftcache has no place for. */
  | { readonly _tag: "Omitted"; readonly what: string }

/** A batch ends with the item that gives it this many items, or `STEP_BYTES` of words. */
export const BATCH_ITEMS = 256

/** Returns the length of a word. One that no command could write refuses the value. */
export const measure = (input: Input, { length }: Uint8Array): number => {
  if (length > VALUE_LIMIT_BYTES) input.refusal ??= `a string of ${length} bytes`
  return length
}

/** Gathers items into batches. */
export class Batches<Tag extends keyof Items> {
  readonly #input: Input
  readonly #tag: Tag
  #items: Array<Items[Tag]> = []
  #lengthBytes = 0

  constructor(input: Input, tag: Tag) {
    this.#input = input
    this.#tag = tag
  }

  /** Returns whether the batch is full, so that the caller must `flush`. */
  add(item: Items[Tag], lengthBytes: number): boolean {
    this.#input.spend(lengthBytes)
    this.#lengthBytes += lengthBytes
    return this.#items.push(item) >= BATCH_ITEMS || this.#lengthBytes >= STEP_BYTES
  }

  *flush(): Reading<void, Part> {
    const items = this.#items
    this.#items = []
    this.#lengthBytes = 0
    if (items.length > 0) yield { _tag: this.#tag, items } as Part
  }
}
