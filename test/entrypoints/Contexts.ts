/**
 * Callers that each have an `AsyncLocalStorage` context of their own, as the requests of a web
 * server do.
 */
import { assert } from "@effect/vitest"
import { AsyncLocalStorage } from "node:async_hooks"

export const user = new AsyncLocalStorage<string>()

const USERS = ["ann", "bob", "cy", "dee", "eve"]

/**
 * Runs `request` for several users at once. It calls `here` with the name of a place. Each user
 * must reach all `places`, and always in their own context.
 */
export const check = async (
  places: ReadonlyArray<string>,
  request: (name: string, here: (place: string) => void) => Promise<unknown>
): Promise<void> => {
  const seen = new Set<string>()
  await Promise.all(
    USERS.map((name) =>
      user.run(
        name,
        () => request(name, (place) => seen.add(`${place}: ${name} is ${user.getStore()}`))
      )
    )
  )
  const right = USERS.flatMap((name) => places.map((place) => `${place}: ${name} is ${name}`))
  assert.sameMembers([...seen], right)
}
