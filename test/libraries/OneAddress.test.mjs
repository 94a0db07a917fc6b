/**
 * deploy/haproxy.cfg, with clients of Node.js, Python, Go and Java that have only its URL. Each run
 * fails unless all of them work again, or if the proxy closes a connection to a node that runs.
 */
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { isPermitted } from "../chaos/Unshare.mjs"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"
import { SHIPPED } from "./recipes/Haproxy.mjs"
import * as Languages from "./recipes/Languages.mjs"
import { LIMIT_MILLIS, run } from "./recipes/Run.mjs"

const hasLost = ({ lost }) => lost > 0
const hasLostOrRepeated = ({ lost, repeated }) => lost + repeated > 0

const AT_FOLLOWER = { isAtFollower: true }

const hasHaproxy = spawnSync("haproxy", ["-v"]).status === 0
const canRun = process.env.CI || (hasHaproxy && isPermitted())

describe.runIf(canRun)("clients with only the URL of HAProxy", { timeout: LIMIT_MILLIS }, () => {
  let programs
  beforeAll(
    async () => void (programs = await Languages.build(temporaryFolder())),
    LIMIT_MILLIS
  )
  afterAll(cleanUp)

  /** The default election timeout is too short for a machine that other tests keep busy. */
  const through = (fault, options) =>
    run({
      fault,
      flags: ["--election-timeout", "1s"],
      hasAllLanguages: true,
      pauseMillis: 100,
      programs,
      proxy: SHIPPED,
      ...options
    })

  it.each([
    ["kill", { password: "tea-for-2" }],
    ["power loss", {}],
    ["power loss", AT_FOLLOWER],
    ["power loss after a reload", {}],
    ["partition", {}],
    ["hung disk under load", {}],
    ["isolation of all nodes", {}]
  ])("lose no write in a %s %j", async (fault, options) => {
    expect((await through(fault, options)).filter(hasLost)).toEqual([])
  })

  it("repeat no write in a rolling restart", async () => {
    expect((await through("rolling restart")).filter(hasLostOrRepeated)).toEqual([])
  })

  it.each([
    ["transfers", {}],
    ["election", AT_FOLLOWER],
    ["hung disk", {}],
    ["paused disk", { ...AT_FOLLOWER, millis: 8_000 }]
  ])("keep their connections, and repeat no write: %s", async (fault, options) => {
    const clients = await through(fault, options)
    expect(clients.filter(hasLostOrRepeated)).toEqual([])
    expect(clients.filter(({ errors }) => /closed|reset|EOF/i.test(errors))).toEqual([])
  })

  it("would lose their connections in a disk's pause if the proxy closed on /readyz", async () => {
    const proxy = join(temporaryFolder(), "haproxy.cfg")
    writeFileSync(proxy, readFileSync(SHIPPED, "utf8").replace("GET /livez", "GET /readyz"))
    const options = { ...AT_FOLLOWER, hasAllLanguages: false, millis: 8_000, proxy }
    await expect(through("paused disk", options)).rejects.toThrow("to a running node")
  })

  it("get a proxy that names a missing variable, and does not start", () => {
    const env = { PATH: process.env.PATH, N1: "127.0.0.1", N3: "127.0.0.3", BIND: "127.0.0.1:1" }
    expect(spawnSync("haproxy", ["-c", "-f", SHIPPED], { encoding: "utf8", env }))
      .toMatchObject({ status: 1, stderr: expect.stringContaining("Set the variables N1, N2") })
  })
})
