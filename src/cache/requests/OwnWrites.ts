/**
 * Lets a program read its own writes, also those that it has not waited for: a read of keys is held
 * back until the earlier writes of those keys have their answers.
 */
import type { Access, Answer, Cancel, Failure } from "../../access/Access.ts"
import { Queue } from "../../base/Queue.ts"
import type { Command, Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import * as Signatures from "../../contract/Signatures.ts"
import { keyAt } from "../../contract/Words.ts"
import type { ReadMode } from "../../node/Node.ts"

const LATE: Failure = {
  _tag: "Refused",
  reason: "Behind",
  message: "the read timed out (requestTimeout) while it waited for this program's earlier " +
    "writes of its keys. Check that the cluster is up, or begin fewer writes at once"
}

/** Stands for all keys, which a write such as FLUSHALL changes. */
const ANY = Symbol("any key")

interface Awaited {
  /** The reads that go on when it has ended. */
  readers?: Array<() => void>
}

interface Write extends Awaited {
  readonly command: Uint8Array
  /** They are decoded only if a read comes while the write is under way. */
  keys?: ReadonlyArray<Key | typeof ANY>
  isAnswered: boolean
}

interface Deleting extends Awaited {
  readonly prefix: Key
  /** The keys of the reads that wait for this deletion. */
  readonly keys: Set<Key>
  readonly wake: () => void
}

export interface Deletion {
  /**
   * The keys that reads wait for. Call `done` when they are deleted, and before the next `take`.
   */
  readonly take: () => { readonly keys: ReadonlyArray<Key>; readonly done: () => void }
  readonly end: () => void
}

/** Recognizes the request of `setIfAbsent`. */
const isIfAbsent = (entry: Command, key: Key): boolean => {
  const [first] = entry._tag === "Transaction" ? entry.watched : []
  return first?.key === key && first.revision === 0
}

/** Whether a write only counts, or only adds a key or a TTL that is missing. */
const keepsCounter = (name: string, words: Words, entry: Command): boolean =>
  name === "set" && isIfAbsent(entry, keyAt(words, 1)) ||
  /^(incr|decr|setnx)/.test(name) ||
  /^(set|p?expire)$/.test(name) && words.some((_, at) => at > 2 && /^nx$/i.test(keyAt(words, at)))

/** A key that is being incremented. */
export interface Counter {
  /** Whether the program has since begun a write that may replace the counter. */
  readonly isOverwritten: () => boolean
  readonly end: () => void
}

export class OwnWrites {
  /** How many writes the cluster has applied and answered. */
  applied = 0
  readonly #counters = new Map<Key, { calls: number; overwrites: number }>()
  /** The number of writes to all keys, while there are counters. */
  #flushes = 0
  /** A write ends after those before it, so a read needs to know only the last one of each key. */
  readonly #writes = new Queue<Write>()
  readonly #undecoded = new Queue<Write>()
  readonly #last = new Map<Key | typeof ANY, Write>()
  readonly #deletions = new Set<Deleting>()
  readonly #afterTimeout: (work: () => void) => Cancel

  constructor(afterTimeout: (work: () => void) => Cancel) {
    this.#afterTimeout = afterTimeout
  }

  /** Makes the writes of `send` count. */
  through(send: Access["write"]): Access["write"] {
    return (command, answer, watched) => {
      const write: Write = { command, isAnswered: false }
      if (this.#counters.size > 0) this.#overwrite(command)
      this.#writes.add(write)
      this.#undecoded.add(write)
      const withdraw = send(command, (outcome) => {
        if (outcome._tag === "Done") this.applied++
        this.#answered(write)
        answer(outcome)
      }, watched)
      return withdraw && (() => {
        const refusal = withdraw()
        if (refusal !== undefined) this.#answered(write)
        return refusal
      })
    }
  }

  /** Holds back the reads of keys with this prefix, and calls `wake` for each of them. */
  deleting(prefix: Key, wake: () => void): Deletion {
    const deletion = { prefix, wake, keys: new Set<Key>(), readers: [] as Array<() => void> }
    const release = (count: number): void =>
      deletion.readers.splice(0, count).forEach((goOn) => goOn())
    this.#deletions.add(deletion)
    return {
      take: () => {
        const [keys, { length }] = [[...deletion.keys], deletion.readers]
        deletion.keys.clear()
        return { keys, done: () => release(length) }
      },
      end: () => {
        this.#deletions.delete(deletion)
        release(Infinity)
      }
    }
  }

  counting(key: Key): Counter {
    const counter = this.#counters.getOrInsert(key, { calls: 0, overwrites: 0 })
    const before = counter.overwrites + this.#flushes
    counter.calls++
    return {
      isOverwritten: () => counter.overwrites + this.#flushes > before,
      end: () => void (--counter.calls === 0 && this.#counters.delete(key))
    }
  }

  holdsBack(keys: ReadonlyArray<Key>, mode: ReadMode): boolean {
    return this.#before(keys, mode) !== undefined
  }

  /** Calls `send` after the earlier writes of the keys. One timeout bounds both waits. */
  read<A>(
    keys: ReadonlyArray<Key>,
    mode: ReadMode,
    send: (answer: Answer<A>) => Cancel | void,
    answer: Answer<A>
  ): Cancel | void {
    const earlier = this.#before(keys, mode)
    if (earlier === undefined) return send(answer)
    let left = earlier.size
    let isOver = false
    let cancelSent: Cancel | void
    const cancel = (): void => {
      isOver = true
      stopTimer()
      cancelSent?.()
    }
    const end: Answer<A> = (outcome) => {
      if (isOver) return
      cancel()
      answer(outcome)
    }
    const stopTimer = this.#afterTimeout(() => end(LATE))
    const goOn = (): void => {
      if (--left === 0 && !isOver) cancelSent = send(end)
    }
    for (const each of earlier) (each.readers ??= []).push(goOn)
    for (const deletion of this.#deletions) {
      if (!earlier.has(deletion)) continue
      for (const key of keys) if (key.startsWith(deletion.prefix)) deletion.keys.add(key)
      deletion.wake()
    }
    return cancel
  }

  /** Undefined if the read need not wait. */
  #before(keys: ReadonlyArray<Key>, mode: ReadMode): ReadonlySet<Awaited> | undefined {
    if (this.#writes.size + this.#deletions.size === 0 || mode === "stale") return undefined
    for (let write = this.#undecoded.take(); write; write = this.#undecoded.take()) {
      write.keys = Signatures.writtenKeys(write.command) ?? [ANY]
      for (const key of write.keys) this.#last.set(key, write)
    }
    let earlier: Set<Awaited> | undefined
    const add = (each: Awaited | undefined): void =>
      void (each && (earlier ??= new Set()).add(each))
    if (keys.length > 0) add(this.#last.get(ANY))
    for (const key of keys) add(this.#last.get(key))
    for (const deletion of this.#deletions) {
      if (keys.some((key) => key.startsWith(deletion.prefix))) add(deletion)
    }
    return earlier
  }

  #overwrite(command: Uint8Array): void {
    const keys = Signatures.writtenKeys(command, keepsCounter)
    if (keys === undefined) this.#flushes++
    for (const key of keys ?? []) {
      const counter = this.#counters.get(key)
      if (counter !== undefined) counter.overwrites++
    }
  }

  #answered(answered: Write): void {
    answered.isAnswered = true
    while (this.#writes.first?.isAnswered === true) {
      const write = this.#writes.take()!
      if (write.keys === undefined) this.#undecoded.take()
      for (const key of write.keys ?? []) if (this.#last.get(key) === write) this.#last.delete(key)
      for (const goOn of write.readers ?? []) goOn()
    }
  }
}
