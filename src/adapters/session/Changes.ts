/** Applies what one request has changed in a session to the session as it is stored now. */

/** A session as JSON has it. */
export type Fields = Readonly<Record<string, unknown>>

interface Cookie {
  readonly expires?: string | null
  readonly originalMaxAge?: number | null
}

export const cookieOf = ({ cookie }: Fields): Cookie => cookie as Cookie | undefined ?? {}

const own = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined

/**
 * Each request renews the cookie. That must not undo another request's change of its lifetime, as
 * by "remember me".
 */
const keepsCookie = (stored: Fields, loaded: Fields, saved: Fields): boolean => {
  const [now, before, wanted] = [stored, loaded, saved].map((each) => cookieOf(each).originalMaxAge)
  return wanted === before && now !== before
}

/** The unit of a change is a field of the session, with all that it holds. */
export const merge = (stored: Fields, loaded: Fields, saved: Fields): Fields => {
  const merged = new Map(Object.entries(stored))
  for (const name of Object.keys({ ...loaded, ...saved })) {
    if (name === "cookie" && keepsCookie(stored, loaded, saved)) continue
    const value = own(saved, name)
    if (JSON.stringify(own(loaded, name)) !== JSON.stringify(value)) merged.set(name, value)
  }
  return Object.fromEntries(merged)
}
