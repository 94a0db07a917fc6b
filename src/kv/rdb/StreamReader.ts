/**
 * Reads a stream from RDB: its entries, which are in listpacks, and its consumer groups. It checks
 * the order of the ids, and that each pending entry has one consumer.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as Command from "../../contract/Command.ts"
import type { Pending } from "../types/stream/Group.ts"
import { UNKNOWN } from "../types/stream/Group.ts"
import type { Id } from "../types/stream/StreamId.ts"
import * as StreamId from "../types/stream/StreamId.ts"
import { NAME_LIMIT_BYTES } from "../types/stream/Tuples.ts"
import { Elements } from "./Elements.ts"
import { EntryFlag, Type } from "./Format.ts"
import type { Input, Reading } from "./Input.ts"
import { viewOf } from "./Input.ts"
import type { Part } from "./Parts.ts"
import { Batches, measure } from "./Parts.ts"

const ID_BYTES = 16

/** Maximum number of fields of one entry, whose words are all in memory at once. */
export const FIELDS_LIMIT = 2 ** 17

const idIn = (bytes: Uint8Array): Id => {
  const view = viewOf(bytes)
  return StreamId.make(view.getBigUint64(0), view.getBigUint64(8))
}

function* readId(input: Input): Reading<Id> {
  return StreamId.make(yield* input.unsigned(), yield* input.unsigned())
}

function* readName(input: Input): Reading<string> {
  const name = yield* input.string()
  if (name.length <= NAME_LIMIT_BYTES) return Latin1.decode(name, 0, name.length)
  input.refusal ??= `a group or a consumer with a name of ${name.length} bytes`
  return ""
}

class EntriesReader {
  size = 0n
  lastId = StreamId.MIN
  readonly #input: Input
  readonly #batches: Batches<"Entries">

  constructor(input: Input) {
    this.#input = input
    this.#batches = new Batches(input, "Entries")
  }

  *read(): Reading<void, Part> {
    yield* this.#input.repeat(() => this.#node())
    yield* this.#batches.flush()
  }

  *#node(): Reading<void, Part> {
    const input = this.#input
    yield* input.unpack(this.#entries(yield* input.string(), yield* input.string()))
  }

  /**
   * A node is an id and a listpack. The listpack begins with the numbers of live and of deleted
   * entries, and with fields that its entries may share. Their ids are relative to the node's.
   */
  *#entries(key: Uint8Array, listpack: Uint8Array): Reading<void, Part> {
    const input: Input = this.#input
    const elements = new Elements(input, "listpack", listpack)
    if (input.refusal !== undefined) return
    if (key.length !== ID_BYTES) input.fail(`an id of a stream has ${key.length} bytes`)
    const base = idIn(key)
    let left = elements.count() + elements.count()
    const shared = yield* this.#words(elements, elements.count(), 1)
    if (input.refusal === undefined) elements.integer()
    for (; input.refusal === undefined && elements.hasNext; left--) {
      const flags = elements.count()
      const millis = StreamId.millisOf(base) + BigInt(elements.integer())
      const sequence = base + BigInt(elements.integer())
      const id = StreamId.make(millis & StreamId.PART_MAX, sequence & StreamId.PART_MAX)
      const words = (flags & EntryFlag.SAME_FIELDS) === 0
        ? yield* this.#words(elements, elements.count(), 2)
        : yield* this.#words(elements, shared.length, 1, shared)
      if (input.refusal !== undefined) return
      // The number of elements in the entry.
      elements.integer()
      if ((flags & EntryFlag.DELETED) === 0 && this.#add(id, words)) yield* this.#batches.flush()
    }
    if (left !== 0 && input.refusal === undefined && !input.isFile) input.fail(WRONG_SIZE)
  }

  /** Reads `each` elements for each field. With `shared`, a name is put before each element. */
  *#words(
    elements: Elements,
    fields: number,
    each: number,
    shared?: ReadonlyArray<Uint8Array>
  ): Reading<ReadonlyArray<Uint8Array>> {
    const words: Array<Uint8Array> = []
    if (fields === 0) this.#input.fail("an entry of a stream has no fields")
    if (fields > FIELDS_LIMIT) this.#input.refusal ??= `an entry with ${fields} fields`
    for (let at = 0; at < each * fields && this.#input.refusal === undefined; at++) {
      if (shared !== undefined) words.push(shared[at]!)
      words.push(elements.word())
      if (this.#input.spend(0)) yield
    }
    return words
  }

  #add(id: Id, words: ReadonlyArray<Uint8Array>): boolean {
    const input = this.#input
    if (id <= this.lastId) input.fail(`the id ${StreamId.format(id)} of a stream is out of order`)
    this.lastId = id
    this.size++
    const lengthBytes = words.reduce((sum, word) => sum + measure(input, word), 0)
    if (lengthBytes > Command.LIMIT_BYTES) input.refusal ??= `an entry of ${lengthBytes} bytes`
    // Even an empty word takes memory.
    return this.#batches.add([id, words], lengthBytes + WORD_BYTES * words.length)
  }
}

const WORD_BYTES = 16

const WRONG_SIZE = "a stream does not have the number of entries that it claims"

/** A row of `Unowned` is the two halves of the id, the time, and the number of deliveries. */
const ROW_CELLS = 4

/** Replaces the time of an entry that a consumer has taken. No time is as late. */
const TAKEN = StreamId.PART_MAX

/**
 * The pending entries of one group. RDB lists them before it says whose they are, so they are the
 * only items that a reader must keep: in 32 bytes each.
 */
class Unowned {
  left = 0
  readonly #input: Input
  #cells = new BigUint64Array(ROW_CELLS)
  #rows = 0

  constructor(input: Input) {
    this.#input = input
  }

  *read(): Reading<void> {
    const input = this.#input
    const id = idIn(yield* input.bytes(ID_BYTES))
    if (this.#rows > 0 && id <= this.#idAt(this.#rows - 1)) this.#reject(id, "is out of order")
    const millis = BigInt(Math.max(0, yield* input.millis()))
    const deliveries = yield* input.unsigned()
    if (this.#cells.length === ROW_CELLS * this.#rows) {
      const cells = new BigUint64Array(2 * this.#cells.length)
      cells.set(this.#cells)
      this.#cells = cells
    }
    this.#cells.set([StreamId.millisOf(id), id, millis, deliveries], ROW_CELLS * this.#rows++)
    this.left++
  }

  take(id: Id, consumer: string): Pending | undefined {
    let row = 0
    for (let end = this.#rows; row < end;) {
      const middle = row + end >>> 1
      if (this.#idAt(middle) < id) row = middle + 1
      else end = middle
    }
    if (row === this.#rows || this.#idAt(row) !== id) return this.#reject(id, "is not in its group")
    const at = ROW_CELLS * row
    const millis = this.#cells[at + 2]!
    if (millis === TAKEN) return this.#reject(id, "has two consumers")
    this.#cells[at + 2] = TAKEN
    this.left--
    const deliveries = BigInt.asIntN(64, this.#cells[at + 3]!)
    return { id, consumer, deliveredMillis: Number(millis), deliveries }
  }

  #idAt(row: number): Id {
    return StreamId.make(this.#cells[ROW_CELLS * row]!, this.#cells[ROW_CELLS * row + 1]!)
  }

  #reject(id: Id, problem: string): undefined {
    this.#input.reject(`the pending entry ${StreamId.format(id)} ${problem}`)
  }
}

/** Gets the entries that XNACK has released, which have no consumer in Redis. */
const RELEASED = ""

function* readGroup(input: Input, type: number): Reading<void, Part> {
  const group = yield* readName(input)
  const lastId = yield* readId(input)
  const hasCounter = type >= Type.STREAM_LISTPACKS_2
  const entriesRead = hasCounter ? BigInt.asIntN(64, yield* input.unsigned()) : UNKNOWN
  input.spend(group.length)
  yield { _tag: "Group", name: group, progress: { lastId, entriesRead } }
  const unowned = new Unowned(input)
  yield* input.repeat(() => unowned.read())

  const batches = new Batches(input, "Pending")
  function* readOwned(consumer: string): Reading<void, Part> {
    yield* input.repeat(function*() {
      const pending = unowned.take(idIn(yield* input.bytes(ID_BYTES)), consumer)
      if (pending === undefined) return
      // The store repeats both names twice for each entry.
      if (batches.add(pending, 2 * (group.length + consumer.length))) yield* batches.flush()
    })
    yield* batches.flush()
  }

  let isReleasedKnown = false
  yield* input.repeat(function*(): Reading<void, Part> {
    const name = yield* readName(input)
    const seenMillis = Math.max(0, yield* input.millis())
    // The time at which the consumer was last active.
    if (type >= Type.STREAM_LISTPACKS_3) yield* input.millis()
    isReleasedKnown ||= name === RELEASED
    input.spend(group.length + name.length)
    yield { _tag: "Consumer", consumer: { name, seenMillis } }
    yield* readOwned(name)
  })
  if (type >= Type.STREAM_LISTPACKS_5) {
    if (unowned.left > 0 && !isReleasedKnown) {
      yield { _tag: "Consumer", consumer: { name: RELEASED, seenMillis: 0 } }
    }
    yield* readOwned(RELEASED)
  }
  if (unowned.left === 0) return
  if (!input.isFile) input.fail("a pending entry has no consumer")
  yield { _tag: "Omitted", what: `${unowned.left} unowned pending entries` }
}

export const PRODUCERS = "the state of idempotent producers"

/** Skips what XADD IDMP remembers: two settings, the messages of each producer, two counters. */
function* skipProducers(input: Input): Reading<void, Part> {
  let hasProducers = false
  yield* readId(input)
  yield* input.repeat(function*() {
    hasProducers = true
    yield* input.string()
    yield* input.repeat(function*() {
      yield* input.string()
      yield* readId(input)
    })
  })
  yield* readId(input)
  if (hasProducers) yield { _tag: "Omitted", what: PRODUCERS }
}

export function* readStream(input: Input, type: number): Reading<void, Part> {
  const entries = new EntriesReader(input)
  yield* entries.read()
  const size = yield* input.unsigned()
  const lastId = yield* readId(input)
  let history = { lastId, deletedId: StreamId.MIN, added: size }
  if (type >= Type.STREAM_LISTPACKS_2) {
    // The first id.
    yield* readId(input)
    history = { lastId, deletedId: yield* readId(input), added: yield* input.unsigned() }
  }
  if (!input.isFile) {
    if (input.refusal === undefined && (size !== entries.size || history.added < size)) {
      input.fail(WRONG_SIZE)
    }
    if (lastId < entries.lastId) input.fail("a stream has an entry after its last id")
  }
  yield {
    _tag: "History",
    history: { ...history, added: BigInt.asIntN(64, history.added) },
    length: size
  }
  yield* input.repeat(() => readGroup(input, type))
  if (type >= Type.STREAM_LISTPACKS_4) yield* skipProducers(input)
}
