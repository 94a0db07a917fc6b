/** The recipe of docs/frameworks.md for Better Auth, in two instances of an application. */
import { betterAuth } from "better-auth"
import { memoryAdapter } from "better-auth/adapters/memory"
import { readFileSync } from "node:fs"
import { connect } from "raftcache/promise"
import { expect, it } from "vitest"
import { closing, sharedCluster } from "./Failover.mjs"

const start = sharedCluster()

const MANUAL = readFileSync(new URL("../../docs/frameworks.md", import.meta.url), "utf8")
const [, RECIPE] = /(\/\/ storage\.mjs[^]*?)```/.exec(MANUAL)
const { storageOf } = await import(`data:text/javascript,${encodeURIComponent(RECIPE)}`)

const ORIGIN = "http://127.0.0.1:3000"
const ANN = { name: "Ann", email: "ann@example.com", password: "tea for two, please" }
const HOUR_SECONDS = 3_600

const open = async (namespace, options) => {
  const { follower, kill } = await start()
  const database = memoryAdapter({ user: [], account: [] })
  const instance = async () => {
    const cache = closing(await connect({ at: `127.0.0.1:${follower.port}`, namespace }))
    const auth = betterAuth({
      baseURL: ORIGIN,
      secret: "a secret of at least 32 characters",
      database,
      emailAndPassword: { enabled: true },
      secondaryStorage: storageOf(cache),
      session: { expiresIn: HOUR_SECONDS },
      telemetry: { enabled: false },
      ...options
    })
    return { auth, cache }
  }
  return { one: await instance(), other: await instance(), kill }
}

it("keeps a session through a failover, and ends it everywhere at its logout", async () => {
  const { kill, one, other } = await open("sessions:")
  const signedUp = await one.auth.api.signUpEmail({ body: ANN, returnHeaders: true })
  const headers = { cookie: signedUp.headers.getSetCookie()[0].split(";")[0] }
  const ttlSeconds = await one.cache.ttl(signedUp.response.token) / 1_000
  expect(ttlSeconds).toBeGreaterThan(HOUR_SECONDS / 2)
  expect(ttlSeconds).toBeLessThanOrEqual(HOUR_SECONDS)
  await kill()
  expect(await other.auth.api.getSession({ headers })).toMatchObject({ user: { name: "Ann" } })
  await other.auth.api.signOut({ headers })
  expect(await one.auth.api.getSession({ headers })).toBeNull()
})

it("lets only one of two instances use the token that resets a password", async () => {
  const sent = Promise.withResolvers()
  const { one, other } = await open("tokens:", {
    emailAndPassword: { enabled: true, sendResetPassword: async ({ token }) => sent.resolve(token) }
  })
  await one.auth.api.signUpEmail({ body: ANN })
  await one.auth.api.requestPasswordReset({ body: { email: ANN.email } })
  const body = { token: await sent.promise, newPassword: "coffee for one" }
  const ends = await Promise.allSettled(
    [one, other].map(({ auth }) => auth.api.resetPassword({ body }))
  )
  expect(ends.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"])
})

it("shares a rate limit between the instances", async () => {
  const rateLimit = { enabled: true, storage: "secondary-storage", window: HOUR_SECONDS, max: 5 }
  const { one, other } = await open("limits:", { rateLimit })
  const headers = { "x-forwarded-for": "192.0.2.1" }
  const responses = await Promise.all(
    Array.from(
      { length: 20 },
      (_, at) =>
        (at % 2 === 0 ? one : other).auth.handler(new Request(`${ORIGIN}/api/auth/ok`, { headers }))
    )
  )
  const counts = Object.groupBy(responses, ({ status }) => status)
  expect([counts[200].length, counts[429].length]).toEqual([5, 15])
})

it("keeps a value without a TTL, and none whose TTL has already run out", async () => {
  const storage = storageOf((await open("ttls:")).one.cache)
  await storage.set("lasting", "value")
  await storage.set("over", "value", 0)
  expect([await storage.get("lasting"), await storage.get("over")]).toEqual(["value", null])
})
