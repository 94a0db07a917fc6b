import { expect, it } from "vitest"
import { Chain } from "../../../src/base/Chain.ts"
import { Flights } from "../../../src/cache/cached/loader/Flights.ts"
import type { Seen } from "../../../src/cache/cached/loader/Lookups.ts"
import { Refreshes } from "../../../src/cache/cached/loader/Refreshes.ts"
import { Revalidations, WAITING_KEYS } from "../../../src/cache/cached/loader/Revalidations.ts"
import type { Key } from "../../../src/contract/Key.ts"

const KEY = "p:1" as Key

it("a caller that arrives after a lookup was sent does not get its result", () => {
  const due: Array<() => void> = []
  const lookups: Array<Seen> = []
  const served: Array<unknown> = []
  const turns = { later: (task: () => void) => due.push(task) }
  const flights = new Flights(
    {
      turns,
      closers: new Chain(),
      refreshes: new Refreshes(),
      unsent: {},
      writeRefusal: () => undefined,
      isClosed: () => false
    } as never,
    { failsIfUnavailable: true, unpack: (value: unknown) => value } as never,
    { find: (...given: Array<never>) => lookups.push(given[3]!) } as never
  )
  for (const name of ["early", "late"]) {
    const caller = {
      call: { enter: (work: () => unknown) => work() },
      arrival: ++flights.arrivals,
      dependents: new Set(),
      waiters: new Set(),
      hasFallback: () => false,
      served: ({ copy }: { copy: () => unknown }) => served.push([name, copy()])
    }
    flights.join(caller as never, KEY, 1, undefined)
  }
  for (const value of ["old", "new"]) {
    lookups.shift()?.(KEY, { _tag: "Hit", envelope: value as never, isFresh: true, revision: 1 })
    while (due.length > 0) due.shift()!()
  }
  expect(served).toEqual([["early", "old"], ["late", "new"]])
})

it("of more stale keys than can wait, each gets its turn", () => {
  const revalidations = new Revalidations({ loadsMany: false })
  const revisions = Array.from({ length: 3 * WAITING_KEYS }, () => 0)
  for (let visit = 1; visit <= 6; visit++) {
    for (const [id, revision] of revisions.entries()) {
      revalidations.defer({ caller: {} as never, key: `${id}` as Key, id, revision })
    }
    const admitted = [...revalidations.admitted()]
    expect(admitted.length).toBeLessThan(WAITING_KEYS)
    for (const { id } of admitted) revisions[id as number] = visit
  }
  expect(revisions.indexOf(0)).toBe(-1)
})
