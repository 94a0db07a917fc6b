/** Tells what a request has changed in a session, and applies that to the one that is stored. */

/** A session as JSON has it. The unit of a change is a field, with all that it holds. */
export type Fields = Readonly<Record<string, unknown>>

interface Cookie {
  readonly expires?: string | null
  readonly originalMaxAge?: number | null
}

/** Stands for the lifetime of the cookie, beside the names of the fields. */
const LIFETIME = Symbol("lifetime")

export type Changed = ReadonlySet<string | typeof LIFETIME>

export const UNCHANGED: Changed = new Set()

export const cookieOf = ({ cookie }: Fields): Cookie => cookie as Cookie | undefined ?? {}

const own = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined

const lastAlike = (one: Fields, other: Fields): boolean =>
  cookieOf(one).originalMaxAge === cookieOf(other).originalMaxAge

/** A session as one object had it when it was loaded, or last saved. JSON leaves it out. */
export class Baseline {
  readonly id: string
  readonly #text: string
  /** What may not be stored yet. Undefined if the session itself may not be. */
  #changed: Changed | undefined

  constructor(id: string, text: string, changed: Changed | undefined) {
    this.id = id
    this.#text = text
    this.#changed = changed
  }

  get text(): string {
    return this.#text
  }

  /** Includes the changes of earlier saves that have failed, or are under way. */
  changesIn(saved: Fields): Changed | undefined {
    if (this.#changed === undefined) return undefined
    const [loaded, changed] = [JSON.parse(this.#text) as Fields, new Set(this.#changed)]
    for (const name of Object.keys({ ...loaded, ...saved })) {
      if (JSON.stringify(own(loaded, name)) !== JSON.stringify(own(saved, name))) changed.add(name)
    }
    return lastAlike(loaded, saved) ? changed : changed.add(LIFETIME)
  }

  confirm(): void {
    this.#changed = UNCHANGED
  }

  toJSON(): undefined {}
}

export const merge = (stored: Fields, changed: Changed, saved: Fields): Fields => {
  // Each request renews the cookie. That must not undo another request's change of its lifetime, as
  // by "remember me".
  const keepsCookie = !changed.has(LIFETIME) && !lastAlike(stored, saved)
  const merged = new Map(Object.entries(stored))
  for (const name of changed) {
    if (name !== LIFETIME && !(name === "cookie" && keepsCookie)) merged.set(name, own(saved, name))
  }
  return Object.fromEntries(merged)
}
