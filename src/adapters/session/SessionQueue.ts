/**
 * The calls of one store for one session, in their order (docs/adr/0048-stores.md). Those that wait
 * for a write are carried out together, on the text that is probably stored. One request stores the
 * result if that was so.
 */
import type { RaftCache } from "../../promise/PromiseCache.ts"
import { isOutage } from "../Failures.ts"
import type { Contention } from "./Contention.ts"

/** A logout must count at once, also with a near cache. */
const CURRENT = { reads: "linearizable" } as const

/** Maximum bytes of the old and the new text together, so that both fit into one request. */
const COMPARED_BYTES = 8 * 1024 * 1024

/** A TTL of 0 ends the session. Without a TTL, the key keeps the one that it has. */
export interface Written {
  readonly text: string
  readonly ttl: number | undefined
}

/** A `Get` has the text as its result, and an `Update` what it has written, if anything. */
export type Call =
  | { readonly _tag: "Get" }
  | { readonly _tag: "Touch"; readonly ttl: number }
  | { readonly _tag: "Replace"; readonly by: Written }
  | {
    readonly _tag: "Update"
    readonly expected: string | undefined
    /** Is not called for a session that has ended. */
    readonly change: (stored: string) => Written | undefined
  }

type Result = string | undefined

interface Waiting {
  readonly call: Call
  readonly resolve: (result: Result) => void
  readonly reject: (error: unknown) => void
}

/** Without `revision`, it is a guess. */
interface Stored {
  readonly value: Uint8Array
  readonly revision?: number
}

interface Outcome {
  readonly results: ReadonlyArray<Result>
  readonly written: Written | undefined
}

const decoder = new TextDecoder()

const textOf = ({ text, ttl }: Written): Result => ttl === 0 ? undefined : text

const writes = ({ call }: Waiting): boolean => call._tag === "Update" || call._tag === "Replace"

const carryOut = (batch: ReadonlyArray<Waiting>, stored: Result): Outcome => {
  let written: Written | undefined
  const results = batch.map(({ call }) => {
    const text = written === undefined ? stored : textOf(written)
    if (call._tag === "Replace") return (written = call.by).text
    if (call._tag === "Get" || !text) return text || undefined
    const own = call._tag === "Touch" ? { text, ttl: call.ttl } : call.change(text)
    if (own !== undefined) written = { text: own.text, ttl: own.ttl ?? written?.ttl }
    return own?.text
  })
  return { results, written }
}

export class SessionQueue {
  /** The results of the calls that have not ended. The store adds and deletes them. */
  readonly underWay = new Set<Promise<Result>>()
  readonly #cache: RaftCache
  readonly #contention: Contention
  readonly #key: string
  readonly #waiting: Array<Waiting> = []
  /** The reads that were sent, which a later write could overtake. */
  readonly #reads = new Map<Waiting, Promise<unknown>>()
  #isWriting = false
  /** What the last write has left, as long as others follow it at once. */
  #latest: Result

  constructor(cache: RaftCache, contention: Contention, key: string) {
    this.#cache = cache
    this.#contention = contention
    this.#key = key
  }

  add(call: Call): Promise<Result> {
    return new Promise((resolve, reject) => {
      const waiting = { call, resolve, reject }
      if (!this.#isWriting && !writes(waiting)) return this.#send(waiting)
      this.#waiting.push(waiting)
      if (!this.#isWriting) void this.#drain()
    })
  }

  async #drain(): Promise<void> {
    this.#isWriting = true
    while (this.#waiting.length > 0) {
      // A logout must not lose a conflict, so a `Replace` joins no write that has a condition.
      const at = this.#waiting.findIndex(({ call }) => call._tag === "Replace")
      const batch = this.#waiting.splice(0, at > 0 ? at : Infinity)
      if (batch.some(writes)) await this.#write(batch)
      else for (const each of batch) this.#send(each)
    }
    this.#latest = undefined
    this.#isWriting = false
  }

  #send(waiting: Waiting): void {
    const { call, reject, resolve } = waiting
    if (call._tag === "Touch") {
      return void this.#cache.expire(this.#key, call.ttl).then(() => resolve(undefined), reject)
    }
    const read = this.#cache.get(this.#key, CURRENT).then(
      (text) => this.#reads.delete(waiting) && resolve(text),
      (error: unknown) => this.#reads.delete(waiting) && reject(error)
    )
    this.#reads.set(waiting, read)
  }

  /** Never rejects. */
  async #write(own: ReadonlyArray<Waiting>): Promise<void> {
    const isBlind = own[0]!.call._tag === "Replace"
    if (isBlind) await Promise.all(this.#reads.values())
    // A write with a condition need not wait for the reads: it learns what they would have found.
    const batch = [...this.#reads.keys(), ...own]
    this.#reads.clear()
    try {
      const { results, written } = await (isBlind ? this.#replace(batch) : this.#update(batch))
      this.#latest = written && textOf(written)
      for (const [at, { resolve }] of batch.entries()) resolve(results[at])
    } catch (error) {
      if (batch.length === 1 || isOutage(error)) return batch.forEach(({ reject }) => reject(error))
      // What a full cluster refuses, or one value that is too long, must not fail the other calls.
      for (const each of batch) {
        if (writes(each)) await Promise.all(this.#reads.values()).then(() => this.#write([each]))
        else this.#send(each)
      }
    }
  }

  async #replace(batch: ReadonlyArray<Waiting>): Promise<Outcome> {
    const outcome = carryOut(batch, undefined)
    await this.#cache.set(this.#key, outcome.written!.text, { ttl: outcome.written!.ttl })
    return outcome
  }

  #update(batch: ReadonlyArray<Waiting>): Promise<Outcome> {
    const [expected] = batch.flatMap(({ call }) => call._tag === "Update" ? [call.expected] : [])
    const guess = this.#latest ?? expected
    return this.#contention.win(this.#key, async (mayGuess) => {
      const isGuess = mayGuess && guess !== undefined
      const stored = isGuess
        ? { value: Buffer.from(guess) }
        : await this.#cache.getEntry(this.#key, CURRENT)
      const outcome = carryOut(batch, isGuess ? guess : decoder.decode(stored?.value))
      const isDone = outcome.written ? await this.#swap(stored!, outcome.written) : !isGuess
      return isDone ? outcome : undefined
    })
  }

  /** Compares the text if it can, because a `Touch` of another store raises the revision. */
  async #swap({ revision, value }: Stored, { text, ttl }: Written): Promise<boolean> {
    const keepTtl = ttl === undefined
    if (value.length + Buffer.byteLength(text) > COMPARED_BYTES) {
      return revision !== undefined &&
        (await this.#cache.compareAndSet(this.#key, revision, text, { keepTtl, ttl })).succeeded
    }
    const expiry = ttl === Infinity ? [] : ttl ? ["PX", Math.ceil(ttl)] : ["PXAT", 1]
    const words = ["IFEQ", value, ...keepTtl ? ["KEEPTTL"] : expiry]
    return await this.#cache.command(["SET", this.#key, text, ...words]) === "OK"
  }
}
