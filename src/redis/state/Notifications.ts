/**
 * Keyspace notifications: publishes events on keys to this node's subscribers. As in Redis, the
 * setting `notify-keyspace-events` selects the events and the channels (keyspace, keyevent or
 * both). The setting is per node, because each node notifies its own subscribers.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Key } from "../../contract/Key.ts"
import type { Class } from "../../kv/store/Events.ts"
import type { Setting } from "./Settings.ts"
import type { Subscriptions } from "./Subscriptions.ts"

/** Redis's letters for classes of events. "d", for its modules, is accepted but selects nothing. */
const LETTERS = {
  generic: "g",
  string: "$",
  list: "l",
  set: "s",
  hash: "h",
  zset: "z",
  stream: "t",
  expired: "x",
  evicted: "e",
  new: "n",
  missed: "m"
} as const

/** The classes that "A" selects. */
const ALL = "g$lshzxetd"
const KEYSPACE = "K"
const KEYEVENT = "E"
/** All valid letters, in Redis's order. */
export const KNOWN = "Ag$lshzxeKEtmdn"

const INVALID = `Invalid event class character. Use '${KNOWN}'.`

export const isValid = (letters: string): boolean =>
  [...letters].every((letter) => KNOWN.includes(letter))

export class Notifications {
  readonly setting: Setting = {
    name: "notify-keyspace-events",
    get: () => this.letters,
    prepare: (word) => {
      const letters = Latin1.decode(word, 0, word.length)
      return isValid(letters) ? () => this.choose(letters) : INVALID
    }
  }
  readonly #subscriptions: Subscriptions
  #chosen: ReadonlySet<string> = new Set()

  constructor(subscriptions: Subscriptions, letters = "") {
    this.#subscriptions = subscriptions
    this.choose(letters)
  }

  /** Selects classes of events. The caller has validated the letters. */
  choose(letters: string): void {
    this.#chosen = new Set(letters.replace("A", ALL))
  }

  /** The selected classes in Redis's format, which omits "n" if "A" is selected. */
  get letters(): string {
    const chosenOf = (letters: string) => [...letters].filter((each) => this.#chosen.has(each))
    const isAll = chosenOf(ALL).length === ALL.length
    return [...isAll ? "A" : chosenOf(`${ALL}n`), ...chosenOf(`${KEYSPACE}${KEYEVENT}m`)].join("")
  }

  readonly notified = (kind: Class, event: string, key: Key, database: number): void => {
    if (!this.#chosen.has(LETTERS[kind])) return
    const publish = (channel: string, payload: string) =>
      this.#subscriptions.publish("channel", channel, Latin1.encode(payload), key)
    if (this.#chosen.has(KEYSPACE)) publish(`__keyspace@${database}__:${key}`, event)
    if (this.#chosen.has(KEYEVENT)) publish(`__keyevent@${database}__:${event}`, key)
  }
}
