/**
 * Builds a value of the store from the parts that a reader yields (Parts.ts). It checks what a
 * reader cannot, because that keeps no items: that none is there twice.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Context } from "../commands/DataCommand.ts"
import { hashes } from "../types/hash/Hashes.ts"
import { lists } from "../types/list/Lists.ts"
import { sets } from "../types/set/Sets.ts"
import type { Group } from "../types/stream/Group.ts"
import { streams } from "../types/stream/Stream.ts"
import { sortedSets } from "../types/zset/SortedSet.ts"
import type { Collection, CollectionType, Value } from "../values/Value.ts"
import type { Input } from "./Input.ts"
import type { Field, Part } from "./Parts.ts"

/** The latest time at which HPEXPIREAT lets a field expire. Valkey allows later ones. */
const FIELD_MILLIS_LIMIT = 2 ** 46 - 1

export class ValueBuilder {
  /** Undefined before the first part. A hash is empty if all its fields have expired. */
  value: Value | undefined
  readonly #input: Input
  readonly #context: Context
  #group: Group | undefined

  constructor(input: Input, context: Context) {
    this.#input = input
    this.#context = context
  }

  add(part: Part): void {
    switch (part._tag) {
      case "String":
        return void (this.value = part.value)
      case "Elements":
        return this.#each(lists, part.items, ({ elements }, item) => elements.push(item))
      case "Members":
        return this.#each(sets, part.items, ({ members }, item) => {
          if (!members.set(item)) this.#failTwice("member")
        })
      case "Scores":
        return this.#each(sortedSets, part.items, (set, [member, score]) => {
          const isNew = set.update(member, (before) => before === undefined ? score : undefined)
          if (!isNew) this.#failTwice("member")
        })
      case "Fields":
        return this.#addFields(part.items)
      case "Entries":
        return this.#each(streams, part.items, (stream, [id, words]) => stream.add(id, words))
      case "History":
        return this.#change(streams, (stream) => void (stream.history = part.history))
      case "Group":
        return this.#change(streams, (stream) => {
          this.#group = stream.group(part.name)
          if (this.#group.exists) this.#failTwice("group")
          this.#group.progress = part.progress
        })
      case "Consumer": {
        const { name, seenMillis } = part.consumer
        const isNew = this.#group!.see(name, this.#past(seenMillis))
        return isNew ? undefined : this.#failTwice("consumer")
      }
      case "Pending":
        return part.items.forEach((pending) =>
          this.#group!.assign({ ...pending, deliveredMillis: this.#past(pending.deliveredMillis) })
        )
      case "Omitted":
        this.#input.refusal = part.what
    }
  }

  #addFields(fields: ReadonlyArray<Field>): void {
    const { timeMillis } = this.#context.store
    this.#each(hashes, fields, (hash, [bytes, value, millis]) => {
      const name = Latin1.decode(bytes, 0, bytes.length)
      if (hash.has(name)) this.#failTwice("field")
      if (millis === undefined) hash.set(name, value)
      else if (millis > FIELD_MILLIS_LIMIT) {
        this.#input.refusal = `a field that expires at ${millis}`
      } else if (millis > timeMillis) hash.set(name, value, millis)
    })
  }

  #each<A extends Collection, Item>(
    type: CollectionType<A>,
    items: ReadonlyArray<Item>,
    add: (value: A, item: Item) => void
  ): void {
    this.#change(type, (value) => items.forEach((item) => add(value, item)))
  }

  #change<A extends Collection>(type: CollectionType<A>, write: (value: A) => void): void {
    const { featureLevel, store } = this.#context
    type.change((this.value ??= type.create()) as A, write, featureLevel, store.layout.trees)
  }

  /** The clock of the source may be ahead, and an idle time must not be negative. */
  #past(millis: number): number {
    return Math.min(millis, this.#context.store.timeMillis)
  }

  #failTwice(item: string): never {
    return this.#input.fail(`a ${item} is there twice`)
  }
}
