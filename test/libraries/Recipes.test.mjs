/**
 * The manual's recipes for Node.js, Python, Go and Java, with writers, subscribers and workers.
 * Each run fails unless all of them work again, and a fault lasts until they do.
 */
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { isPermitted } from "../chaos/Unshare.mjs"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"
import * as Languages from "./recipes/Languages.mjs"
import { LIMIT_MILLIS, run } from "./recipes/Run.mjs"

const assertNone = (clients, isWrong) => assert.deepStrictEqual(clients.filter(isWrong), [])

const hasLostOrRepeated = ({ lost, repeated }) => lost + repeated > 0

const ALL = { hasAllLanguages: true }

const canRun = isPermitted() || process.env.CI

describe.runIf(canRun)("clients with the manual's recipes", { timeout: LIMIT_MILLIS }, () => {
  let programs
  beforeAll(
    async () => void (programs = await Languages.build(temporaryFolder())),
    LIMIT_MILLIS
  )
  afterAll(cleanUp)

  /** The default election timeout is too short for a machine that other tests keep busy. */
  const through = (fault, options) =>
    run({ fault, programs, flags: ["--election-timeout", "1s"], ...options })

  it.each([
    ["kill", { ...ALL, password: "tea-for-2" }],
    ["power loss", ALL],
    ["freeze", {}]
  ])("lose no write in a %s of the leader", async (fault, options) => {
    assertNone(await through(fault, options), ({ lost }) => lost > 0)
  })

  it("repeat no write in a rolling restart, and keep no timer of a closed connection", async () => {
    const clients = await through("rolling restart", ALL)
    assertNone(clients, hasLostOrRepeated)
    assertNone(clients, ({ errors }) => /Socket timeout/.test(errors))
  })

  it("repeat no write in transfers of the leadership", async () => {
    assertNone(await through("transfers", { ...ALL, pauseMillis: 50 }), hasLostOrRepeated)
  })

  it.each([["partition", ALL], ["follower partition", {}], ["hung disk under load", ALL]])(
    "leave their node in a %s, and repeat no write",
    async (fault, options) => {
      assertNone(await through(fault, options), hasLostOrRepeated)
    }
  )

  it("go on at a node whose disk hangs, and repeat no write", async () => {
    assertNone(await through("hung disk", ALL), hasLostOrRepeated)
  })

  it.each([5_000, 8_000, 11_000])(
    "repeat no write if a partition heals after %i ms",
    async (millis) => {
      assertNone(await through("healed partition", { millis }), hasLostOrRepeated)
    }
  )

  it("see no error while subscribers and workers are idle, or replies take 4 s", async () => {
    const clients = await through("slow replies", {
      millis: 4_000,
      flags: ["--election-timeout", "6s"]
    })
    assertNone(clients, hasLostOrRepeated)
    assertNone(clients, ({ errors }) => errors.length > 0)
  })

  it("get CLUSTERDOWN in Sentinel mode if a majority refuses connections", async () => {
    const clients = await through("killed majority")
    assertNone(clients, hasLostOrRepeated)
    assertNone(clients, ({ refusal }) => refusal && !/CLUSTERDOWN/i.test(refusal))
  })

  it("bound their wait in Sentinel mode if a majority is silent", async () => {
    const clients = await through("silent majority", { isBounded: true })
    assertNone(clients, hasLostOrRepeated)
    assertNone(
      clients,
      ({ refusal }) => refusal && !/Command timed out|No master found/.test(refusal)
    )
  })
})
