/** `Temporal.Now` under `simulate`, in a process of its own, with its own time zone and globals. */
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { expect, it } from "vitest"

const BUNDLE = join(import.meta.dirname, "../../../dist/bundle/promise-testing.cjs")

/** Returns the result of an asynchronous function with this body. */
const resultOf = (body: string): unknown => {
  const code = `const { simulate } = require(${JSON.stringify(BUNDLE)});
    (async () => { ${body} })().then((result) => console.log(JSON.stringify(result)))`
  const env = { TZ: "Asia/Kolkata" }
  return JSON.parse(String(execFileSync(process.execPath, ["-e", code], { env })))
}

it("each function of Temporal.Now agrees with the Date of its process, in each time zone", () => {
  const pairs = resultOf(`const { Now } = Temporal, pairs = []
    const look = () => {
      const at = Temporal.Instant.fromEpochMilliseconds(Date.now())
      pairs.push([Now.instant("ignored"), at])
      for (const zone of [undefined, "Pacific/Kiritimati", "-11:00"]) {
        const zoned = at.toZonedDateTimeISO(zone ?? process.env.TZ)
        const { plainDateISO, plainDateTimeISO, plainTimeISO, zonedDateTimeISO } = Now
        pairs.push(
          [zonedDateTimeISO(zone).toPlainDateTime(), zoned.toPlainDateTime()],
          [zonedDateTimeISO(zone).offset, zoned.offset],
          [plainDateTimeISO(zone), zoned.toPlainDateTime()],
          [plainDateISO(zone), zoned.toPlainDate()],
          [plainTimeISO(zone), zoned.toPlainTime()]
        )
      }
    }
    await simulate({ seeds: 1, faults: ["clock"] }, async ({ on, sleep }) => {
      look()
      await sleep(60_000)
      for (const name of ["n1", "n2", "web"]) await on(name, look)
    })
    return pairs.map((pair) => pair.map(String))`) as ReadonlyArray<[string, string]>
  expect(pairs.length).toBeGreaterThanOrEqual(64)
  expect(pairs.map(([found]) => found)).toEqual(pairs.map(([, wanted]) => wanted))
})

it("Temporal.Now refuses a wrong time zone in a run, and is real beside and after the run", () => {
  expect(resultOf(`const { instant } = Temporal.Now, began = Date.now(), seen = []
    const isReal = () => Temporal.Now.instant().epochMilliseconds >= began
    // This loop belongs to no simulated process. It looks once while the run lasts.
    const beside = () => seen.length === 2 ? seen.push(isReal()) : loop = setImmediate(beside)
    let loop = setImmediate(beside)
    await simulate({ seeds: 1, nodes: 1 }, async ({ sleep }) => {
      try { Temporal.Now.plainDateISO("Nowhere") } catch ({ name }) { seen.push(name) }
      seen.push(isReal())
      for (let turn = 0; turn < 10; turn++) await sleep(1)
      seen.push("ended")
    }).finally(() => clearImmediate(loop))
    return [...seen, isReal(), Temporal.Now.instant === instant]`))
    .toEqual(["RangeError", false, true, "ended", true, true])
})

it.each([
  ["is replaced", "", 0],
  ["is left alone if it is frozen", "Object.freeze(Temporal.Now)", 1]
])("the Now of a global polyfill %s", (_, freeze, nanos) => {
  // Like @js-temporal/polyfill, this one adds digits that do not come from the clock.
  expect(resultOf(`const { Instant } = Temporal, nanos = () => BigInt(Date.now()) * 1_000_000n
    globalThis.Temporal = { Instant, Now: { instant: () => new Instant(nanos() + 1n) } }
    ${freeze}
    let added
    await simulate({ seeds: 1, nodes: 1 }, () => {
      added = Temporal.Now.instant().epochNanoseconds - nanos()
    })
    return Number(added)`)).toBe(nanos)
})
