/** Applies one log to replicas that differ only in their local state, and compares them. */
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { nameOf } from "../../../src/contract/LeaseNames.ts"
import * as TagKeys from "../../../src/contract/TagKeys.ts"
import * as Eviction from "../../../src/kv/store/Eviction.ts"
import type { Store } from "../../../src/kv/store/Store.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import type { Calls, Event, Log, Read } from "./RandomLog.ts"
import type { Request } from "./Requests.ts"
import { scriptOf } from "./Requests.ts"
import { Twin } from "./Twin.ts"

/** Number of entries between two comparisons of the data, because a digest visits all data. */
const ENTRIES_PER_DIGEST = 20

const SHOWN_CHARACTERS = 60

const assertSame = (what: string, actual: string | number, expected: string | number): void => {
  if (actual === expected) return
  const texts = [String(actual), String(expected)] as const
  let at = 0
  while (texts[0][at] === texts[1][at]) at++
  const [one, other] = texts.map((text) =>
    JSON.stringify(text.slice(Math.max(0, at - SHOWN_CHARACTERS), at + SHOWN_CHARACTERS))
  )
  throw new Error(`${what}: ${one} instead of ${other}`)
}

const commandsOf = ({ _tag, database, requests }: Calls): ReadonlyArray<Command.Command> => {
  const wordsOf = (request: Request) => Command.words(...request)
  const call = (request: Request) => ({ _tag: "Call", database, words: wordsOf(request) }) as const
  if (_tag === "Calls") return requests.map(call)
  if (_tag === "Script" || _tag === "Undone") return [call(scriptOf(requests, _tag === "Undone"))]
  const [first, ...others] = requests
  const calls = _tag === "Nested" ? [first!, scriptOf(others), first!] : requests
  return [{ _tag: "Transaction", database, watched: [], calls: calls.map(wordsOf) }]
}

/** Receives each reply, digest and count on which the twins must agree. */
type Observer = (value: string | number) => void

export class Twins {
  /** Only applies the log. */
  readonly #plain: Twin
  /** Serves reads, holds frozen views, and chooses the keys to evict. */
  readonly #reader: Twin
  /** Is often restored from a snapshot. */
  readonly #restored: Twin
  /** Is frozen before each entry, so it always copies. No client waits for its replies. */
  readonly #copier: Twin
  readonly #all: ReadonlyArray<Twin>
  /** Each function ends a read or a view, which must show the moment at which it began. */
  readonly #reads: Array<() => void> = []
  readonly #observe: Observer
  #level: number

  constructor({ layout, level }: Log, observe: Observer) {
    this.#observe = observe
    this.#level = level
    this.#plain = new Twin("plain", layout)
    this.#reader = new Twin("reader", layout)
    this.#restored = new Twin("restored", layout)
    this.#copier = new Twin("copier", layout)
    this.#copier.isAsked = false
    this.#all = [this.#plain, this.#reader, this.#restored, this.#copier]
  }

  /** The stores of the reader, which may do more of what is local, and of the plain twin. */
  get stores(): readonly [reader: Store, plain: Store] {
    return [this.#reader.store, this.#plain.store]
  }

  handle(event: Event): void {
    const { store } = this.#reader
    const token = store.leases.lastToken
    switch (event._tag) {
      case "Time":
        return this.#apply({ _tag: "Time", millis: event.millis })
      case "Backlog":
        for (const twin of this.#all) twin.store.timeMillis = event.millis
        return
      case "Level":
        this.#level = event.level
        return
      case "Evict": {
        const limitBytes = Math.ceil(event.share * store.usedBytes)
        store.memory = { ...store.memory, limitBytes, policy: event.policy }
        const proposed = Eviction.propose(store)
        return proposed && this.#apply(Command.decode(proposed)!)
      }
      case "Lease":
        return this.#apply(event.command)
      case "Fill": {
        const [value, tags] = [Latin1.encode(event.value), [`${TagKeys.PREFIX}a` as Key]]
        return this.#apply({ _tag: "Fill", key: event.key, token, ttlMillis: 20, tags, value })
      }
      case "Guarded": {
        const command = Command.encodeCall(Command.words("append", event.key, event.value))
        return this.#apply({ _tag: "Guarded", name: nameOf(event.key), token, command })
      }
      case "EndLeases": {
        const overdue = [...store.leases.processes].slice(0, 1)
          .map(({ id, renewal }) => ({ process: id, renewal, ttlMillis: 100 }))
        return this.#apply({ _tag: "EndLeases", overdue })
      }
      case "Read":
        return this.#beginRead(event)
      case "Freeze":
        return this.#freeze(event.database)
      case "EndReads":
        return this.endReads()
      case "Restore":
        return this.#restored.restore()
      default:
        for (const command of commandsOf(event)) {
          this.#apply(command, event._tag === "Undone" ? "Time" : undefined)
        }
    }
  }

  endReads(): void {
    for (const end of this.#reads.splice(0)) end()
  }

  compareData(): void {
    this.#compare("data", (twin) => twin.digest)
  }

  #apply(command: Command.Command, ruling?: Command.Ruling): void {
    const entry = Command.encode(command)
    this.#copier.freezeBriefly()
    for (const twin of this.#all) twin.apply(entry, this.#level, ruling)
    this.#compare("reply", ({ reply }) => reply, this.#all.filter(({ isAsked }) => isAsked))
    this.#compare("used memory", ({ store }) => store.usedBytes)
    this.#compare("counted work", ({ store }) => store.lastWorkBytes)
    this.#compare("trials", ({ trials }) => trials)
    if (this.#plain.store.index % ENTRIES_PER_DIGEST === 0) this.compareData()
  }

  #compare(what: string, of: (twin: Twin) => string | number, twins = this.#all): void {
    const expected = of(this.#plain)
    this.#observe(expected)
    for (const twin of twins.slice(1)) assertSame(`${what} of "${twin.name}"`, of(twin), expected)
  }

  #beginRead(read: Read): void {
    const expected = this.#copier.beginRead(read)()
    this.#observe(expected)
    const finish = this.#reader.beginRead(read)
    this.#reads.push(() => assertSame(`reply to the read ${read.request[0]}`, finish(), expected))
  }

  #freeze(database: number): void {
    const { store } = this.#reader
    const view = store.freezeDatabase(store.database(database))
    const expected = digest(view)
    this.#reads.push(() => {
      assertSame("data of a frozen view", digest(view), expected)
      view.end()
    })
  }
}

/** Returns the first difference between the twins, or what a twin has thrown. */
export const failureOf = (log: Log, observe: Observer = () => {}): Error | undefined => {
  const twins = new Twins(log, observe)
  try {
    for (const event of log.events) twins.handle(event)
    twins.endReads()
    twins.compareData()
    return undefined
  } catch (error) {
    return error as Error
  }
}
