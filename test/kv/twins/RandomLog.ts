/**
 * Makes a log from a seed, with local events between its entries. Each log has few keys and only
 * some of the commands, so that rare sequences of commands become frequent.
 */
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { STEP_BYTES } from "../../../src/base/Steps.ts"
import type { Key } from "../../../src/contract/Key.ts"
import type { LeaseCommand } from "../../../src/contract/LeaseCommand.ts"
import { claimOf, nameOf } from "../../../src/contract/LeaseNames.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import * as MemoryPolicy from "../../../src/kv/store/MemoryPolicy.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import type { Forms, Request } from "./Requests.ts"
import * as Requests from "./Requests.ts"

/** `Nested` is a script in a transaction. `Undone` is a long script that is stopped. */
export interface Calls {
  readonly _tag: "Calls" | "Transaction" | "Script" | "Nested" | "Undone"
  readonly database: number
  readonly requests: ReadonlyArray<Request>
}

export interface Read {
  readonly _tag: "Read"
  readonly database: number
  readonly request: Request
  /** The time of the node that serves the read. */
  readonly millis: number
}

export type Event =
  | Calls
  | Read
  /** `Backlog` advances the clock and removes nothing, as if other keys used up all removals. */
  | { readonly _tag: "Time" | "Backlog"; readonly millis: number }
  | { readonly _tag: "Level"; readonly level: number }
  /** Sets the memory limit to a share of the used memory. 0 means no limit. */
  | { readonly _tag: "Evict"; readonly share: number; readonly policy: MemoryPolicy.Policy }
  | { readonly _tag: "Lease"; readonly command: LeaseCommand }
  /** The holder of the newest lease writes the key. */
  | { readonly _tag: "Fill" | "Guarded"; readonly key: Key; readonly value: string }
  | { readonly _tag: "Freeze"; readonly database: number }
  | { readonly _tag: "Restore" | "EndReads" | "EndLeases" }

export interface Log {
  readonly layout: Layout.Layout
  readonly level: number
  readonly events: ReadonlyArray<Event>
}

const DRAWS = 150

/** The thresholds of production, with fewer tables and smaller pages, which are faster to create. */
const STANDARD: Layout.Layout = { ...Layout.standard, tables: 16, pageBytes: 65_536 }

/**
 * Values have one of these lengths, give or take a byte
 * (docs/contributing/how-it-is-tested.md#twins).
 */
const LENGTHS = [1, 2, 2, 16, 44, 64, 255, 1_024, 4_096, 8_192]

/** As many keys as one advance of the clock removes in production. */
const REMOVALS = 1_000

class Generator {
  readonly layout: Layout.Layout
  level: number
  millis = 1_000
  readonly #below: PseudoRandom.Draw
  readonly #highestLevel: number
  readonly #types: ReadonlyArray<Forms>
  readonly #anyType: Forms
  readonly #keys: number
  /** The number of different fields or members. */
  readonly #items: number
  /** The length around which strings are edited. */
  readonly #longBytes: number
  #leases = 0

  constructor(seed: number, highestLevel: number) {
    this.#below = PseudoRandom.from(PseudoRandom.mix(seed))
    this.#highestLevel = highestLevel
    this.level = this.#oneIn(3) ? 1 + this.#below(highestLevel) : highestLevel
    this.layout = this.#oneIn(3) ? Layout.small : STANDARD
    this.#keys = 1 + this.#below(3)
    // Below this level, a snapshot is known to change the order of a large hash that has shrunk.
    this.#items = this.#pick([6, 40, 200, this.level < Levels.LASTING_ORDER ? 400 : 900])
    const { packedBytes } = this.layout
    this.#longBytes = this.#pick([packedBytes, packedBytes, STEP_BYTES, 3 * STEP_BYTES])
    const tenths = this.#pick([3, 6, 9])
    const isUsed = (_: string, at: number) => at === 0 || this.#below(10) < tenths
    const some = ({ reads, writes }: Forms) => ({
      reads: reads.filter(isUsed),
      writes: writes.filter(isUsed)
    })
    const types = this.level < Levels.DATA_TYPES ? Requests.FIRST_TYPES : Requests.TYPES
    const second = this.#oneIn(4) ? [this.#pick(types)] : []
    this.#types = [types[seed % types.length]!, ...second].map(some)
    this.#anyType = some(Requests.ANY_TYPE)
  }

  next(): Event | Array<Event> {
    const database = this.level >= Levels.DATABASES && this.#oneIn(6) ? 1 : 0
    const calls = (...requests: Array<Request>): Event => ({ _tag: "Calls", database, requests })
    const write = () => calls(this.#request("writes"))
    const read = (): Event => {
      const millis = this.millis + this.#pick([0, 9])
      return { _tag: "Read", database, request: this.#request("reads"), millis }
    }
    const expire = () => calls(this.#expand("pexpire KEY 2"))
    const weighted: Array<[number, () => Event | Array<Event>]> = [
      [25, write],
      [28, () => this.#atomicCalls(database)],
      [10, read],
      [6, () => [write(), read(), write(), write()]],
      [4, () => [expire(), write(), this.#advance("Backlog", 2), write()]],
      [3, () => this.#advance("Time")],
      [4, () => this.#oneIn(50) ? this.#realBacklog(database) : this.#advance("Backlog")],
      [2, () => [this.#evict(this.#pick([0.5, 0.99, 1.1])), write(), write(), this.#evict(0)]],
      [5, () => this.#lease()],
      [1, () => calls(...Requests.STATEFUL_SCRIPTS)],
      [1, () => this.#raiseLevel()],
      [4, () => ({ _tag: "Restore" })],
      [2, () => ({ _tag: "Freeze", database })],
      [5, () => ({ _tag: "EndReads" })]
    ]
    let left = this.#below(weighted.reduce((sum, [weight]) => sum + weight, 0))
    return weighted.find(([weight]) => (left -= weight) < 0)![1]()
  }

  #atomicCalls(database: number): Event {
    const _tag = this.level < Levels.DATA_TYPES
      ? "Transaction"
      : this.#pick(["Script", "Script", "Script", "Undone", "Transaction", "Nested"] as const)
    const request = () => this.#request(this.#oneIn(3) ? "reads" : "writes")
    return { _tag, database, requests: Array.from({ length: 1 + this.#below(4) }, request) }
  }

  #advance(_tag: "Time" | "Backlog", millis = 1 + this.#below(12)): Event {
    return { _tag, millis: this.millis += millis }
  }

  #realBacklog(database: number): Array<Event> {
    const length = REMOVALS - 2 + this.#below(5)
    const requests = Array.from({ length }, (_, id) => ["set", `f${id}`, "1", "px", "1"])
    return [{ _tag: "Transaction", database, requests }, this.#advance("Time")]
  }

  #evict(share: number): Event {
    return { _tag: "Evict", share, policy: this.#pick(MemoryPolicy.policies) }
  }

  #raiseLevel(): Event {
    this.level = Math.min(this.#highestLevel, this.level + this.#below(3))
    return { _tag: "Level", level: this.level }
  }

  #lease(): Array<Event> {
    const [key, value] = this.#expand("KEY VALUE") as [Key, string]
    const [process, number] = [1 + this.#below(3), ++this.#leases]
    const name = this.#pick([claimOf, nameOf])(key)
    const mode = this.#pick(["Wait", "IfFree", "Beside"] as const)
    const terms = { node: "n1", ttlMillis: 100, permits: 1 + this.#below(2) }
    const numbers = [1 + this.#below(number), number]
    const lease = (command: LeaseCommand): Event => ({ _tag: "Lease", command })
    return [
      lease({ _tag: "TakeLease", process, number, name, mode, ...terms }),
      this.#pick<Event>([
        { _tag: "Fill", key, value },
        { _tag: "Guarded", key, value },
        { _tag: "EndLeases" },
        lease({ _tag: "RenewLeases", process, released: numbers }),
        lease({ _tag: "YieldClaims", process, numbers }),
        lease({ _tag: "EndClaims", prefix: key })
      ])
    ]
  }

  #request(kind: keyof Forms): Request {
    if (kind === "writes" && this.#oneIn(70)) return this.#expand(this.#pick(Requests.RARE_WRITES))
    const forms = this.#oneIn(4) ? this.#anyType : this.#pick(this.#types)
    return this.#expand(this.#pick(forms[kind]))
  }

  #expand(form: string, item?: number): Request {
    return form.match(/\[.*?\]|\S+/g)!.flatMap((word) => {
      if (word.startsWith("[")) return this.#repeat(word.slice(1, -1))
      if (word !== "FIELDS") return String(this.#words[word]?.(item) ?? word)
      const names = this.#repeat("NAME")
      return ["fields", String(names.length), ...names]
    })
  }

  #repeat(form: string): Request {
    const first = this.#below(this.#items)
    const length = 1 + this.#below(this.#pick([2, this.#items]))
    return Array.from({ length }, (_, at) => this.#expand(form, (first + at) % this.#items)).flat()
  }

  readonly #words: Record<string, (item?: number) => string | number> = {
    KEY: () => `k${this.#below(this.#keys)}`,
    NAME: (item = this.#below(this.#items)) => `m${item}`,
    N: () => this.#below(this.#items),
    INDEX: () => this.#below(2 * this.#items) - this.#items,
    CONSUMER: () => `c${this.#below(3)}`,
    DATABASE: () => this.#below(2),
    DEGREES: () => this.#below(1_000) / 1_000,
    TTL: () => 1 + this.#below(this.#pick([6, 20, 200])),
    ID: () => `${this.millis - this.#below(9)}-${this.#below(2)}`,
    OFFSET: () => this.#offset(),
    BIT: () => 8 * this.#offset() + this.#below(8),
    VALUE: () => {
      const length = this.#pick([...LENGTHS, this.#longBytes]) - 1 + this.#below(3)
      return String(this.#below(10)).repeat(length)
    }
  }

  #offset(): number {
    return this.#pick([0, this.#longBytes - 4, this.#longBytes + 50]) + this.#below(8)
  }

  #oneIn(count: number): boolean {
    return this.#below(count) === 0
  }

  #pick<A>(all: ReadonlyArray<A>): A {
    return all[this.#below(all.length)]!
  }
}

export const randomLog = (seed: number, highestLevel = NEWEST): Log => {
  const generator = new Generator(seed, highestLevel)
  const { layout, level, millis } = generator
  const events = Array.from({ length: DRAWS }, () => generator.next()).flat()
  return { layout, level, events: [{ _tag: "Time", millis }, ...events] }
}
