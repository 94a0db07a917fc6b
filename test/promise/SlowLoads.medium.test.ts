import { expect, it } from "vitest"
import { OVERDUE_LOADS } from "../../src/cache/cached/loader/Loads.ts"
import { connect } from "../../src/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

const afterHung = (hung: number) =>
  simulate({ seeds: 1, nodes: 1 }, async ({ url }) => {
    let loads = 0
    const load = () => new Promise((done) => ++loads > hung && setTimeout(done, 700, "tea"))
    const { get } = (await connect(url)).cached({ prefix: "p:", ttl: "1h", maxWait: 200, load })
    let value: unknown
    while (value === undefined && loads < hung + OVERDUE_LOADS) {
      value = await get(1, { signal: AbortSignal.timeout(100) }).catch(() => {})
    }
    expect(value).toBe("tea")
  })

it("a slow load whose callers have gone is stored after others that hang", async () => {
  for (const hung of [1, 2 * OVERDUE_LOADS]) await afterHung(hung)
})
