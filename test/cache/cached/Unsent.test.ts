import { Cause, Effect } from "effect"
import { expect, it, vi } from "vitest"
import type { Invalidation } from "../../../src/cache/cached/loader/Unsent.ts"
import { Unsent, UNSENT_BYTES } from "../../../src/cache/cached/loader/Unsent.ts"
import type { Key } from "../../../src/contract/Key.ts"

const PREFIX = "p:" as Key

/** Makes an `Unsent` whose sends end when the test says so. */
const make = () => {
  const sends: Array<{ invalidation: Invalidation; end: (tag?: string) => void }> = []
  const reports: Array<string> = []
  const unsent = new Unsent({
    fork: Effect.runFork,
    send: (invalidation) =>
      Effect.callback<void, { _tag: string }>((resume) =>
        void sends.push({
          invalidation,
          end: (_tag) => resume(_tag === undefined ? Effect.void : Effect.fail({ _tag }))
        })
      )
  })
  return {
    unsent,
    reports,
    add: (...keys: ReadonlyArray<string>) =>
      unsent.add(
        { _tag: "Keys", keys: keys as ReadonlyArray<Key> },
        (_, key, cause) => reports.push(`${key.slice(0, 9)} ${Cause.pretty(cause)}`)
      ),
    concerns: (key: string) => unsent.concerns(PREFIX, key as Key),
    next: () => vi.waitUntil(() => sends.shift(), { interval: 1, timeout: 30_000 })
  }
}

it("keeps a key that has failed again while its repetition was under way", async () => {
  const { add, concerns, next } = make()
  add("a", "b")
  const first = await next()
  add("a")
  first.end()
  const second = await next()
  expect([second.invalidation, concerns("a"), concerns("b")])
    .toEqual([{ _tag: "Keys", keys: ["a"] }, true, false])
})

it("gives up only the key that the cluster rejects", async () => {
  const { add, concerns, next, reports } = make()
  add("a", "denied", "b")
  const sent: Array<string> = []
  while (!sent.includes("b")) {
    const { end, invalidation } = await next()
    const keys: ReadonlyArray<string> = invalidation._tag === "Keys" ? invalidation.keys : []
    if (!keys.includes("denied")) sent.push(...keys)
    end(keys.includes("denied") ? "Invalid" : undefined)
  }
  expect([sent, reports, concerns("denied")])
    .toEqual([["a", "b"], [expect.stringMatching(/^denied/)], false])
})

it("reports what it has no room for, and what is unsent at its close or after it", () => {
  const { add, reports, unsent } = make()
  const long = "x".repeat(UNSENT_BYTES / 2)
  add(`first${long}`, `first${long}`, `second${long}`)
  unsent.close()
  add("late")
  expect(reports).toEqual([/^second.*too many/, /^first.*was closed/, /^late.*was closed/]
    .map((text) => expect.stringMatching(text)))
})
