/** Defines the tests that run Programs.ts with faults, and with planted bugs. */
import { build } from "esbuild"
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { Store } from "../../src/adapters/next/Store.ts"
import { SessionStore } from "../../src/adapters/session/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"
import * as Programs from "./Programs.ts"

const SOURCE = join(import.meta.dirname, "../../src/adapters")

const SEED_MILLIS = 30_000

/** The exports of `entry`, in whose `file` a text is replaced. */
const planted = async (entry: string, file: string, find: string, replace: string) => {
  const outfile = join(temporaryFolder(), "planted.cjs")
  const contents = readFileSync(join(SOURCE, file), "utf8")
  expect(contents).toContain(find)
  await build({
    entryPoints: [join(SOURCE, entry)],
    outfile,
    bundle: true,
    platform: "node",
    external: ["express-session"],
    plugins: [{
      name: "planted",
      setup: ({ onLoad }) =>
        onLoad(
          { filter: /\.ts$/ },
          ({ path }) =>
            path === join(SOURCE, file)
              ? { contents: contents.replace(find, replace), loader: "ts" }
              : undefined
        )
    }]
  })
  return createRequire(import.meta.url)(outfile)
}

/** Returns the sum of the program's results. */
const run = async (
  seeds: number,
  program: (cluster: Cluster) => Promise<number>
): Promise<number> => {
  let sum = 0
  await simulate({ seeds, faults: true }, async (cluster) => {
    const count = await program(cluster)
    sum += count
  })
  return sum
}

export const passSeeds = (seeds: number): void => {
  it(`the marks keep their promise in ${seeds} seeds with faults`, async () => {
    expect(await run(seeds, (cluster) => Programs.marks(Store, cluster))).toBeGreaterThan(seeds)
  }, seeds * SEED_MILLIS)

  it(`the session store keeps its promises in ${seeds} seeds with faults`, async () => {
    expect(await run(seeds, (cluster) => Programs.sessions(SessionStore, cluster))).toBeGreaterThan(
      seeds
    )
  }, seeds * SEED_MILLIS)

  it(`the store for Keyv keeps its order in ${seeds} seeds with faults`, async () => {
    expect(await run(seeds, (cluster) => Programs.keyv(KeyvStore, cluster))).toBeGreaterThan(seeds)
  }, seeds * SEED_MILLIS)
}

export const findPlantedBugs = (seeds: number): void => {
  afterAll(cleanUp)

  it.each([
    [
      "a value counts from its end",
      "next/Store.ts",
      "startTimes.of(beganMillis,",
      "startTimes.of(Infinity,"
    ],
    [
      "a shard that is made anew has no floor",
      "next/Marks.ts",
      "floor, text = clock, ''",
      "floor, text = 0, ''"
    ]
  ])("finds in the marks: %s", async (_, file, find, replace) => {
    const { Store: Made } = await planted("next/Store.ts", file, find, replace)
    await expect(run(seeds, (cluster) => Programs.marks(Made, cluster))).rejects.toThrow(
      /is outdated/
    )
  }, seeds * SEED_MILLIS)

  it.each([
    ["a session is saved whole", "index", "merge(stored, changed, saved)", "saved", /is lost/],
    [
      "a near cache delays a logout",
      "SessionQueue",
      `{ reads: "linearizable" }`,
      "{}",
      /is back|is lost/
    ],
    ["a save has no condition", "SessionQueue", `"IFEQ", value, `, "", /is back|is lost/]
  ])("finds in the session store: %s", async (_, file, find, replace, message) => {
    const { SessionStore: Made } = await planted(
      "session/index.ts",
      `session/${file}.ts`,
      find,
      replace
    )
    await expect(run(seeds, (cluster) => Programs.sessions(Made, cluster))).rejects.toThrow(message)
  }, seeds * SEED_MILLIS)

  it("finds in the store for Keyv: a write does not wait for reads", async () => {
    const { KeyvStore: Made } = await planted(
      "keyv/index.ts",
      "keyv/OrderedKeys.ts",
      "earlier.add(read)",
      "{}"
    )
    await expect(run(seeds, (cluster) => Programs.keyv(Made, cluster))).rejects.toThrow(/of order/)
  }, seeds * SEED_MILLIS)
}
