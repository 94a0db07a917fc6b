/** `raftcache/session` under Express and under Fastify, with a near cache, on three nodes. */
import fastifyCookie from "@fastify/cookie"
import fastifySession from "@fastify/session"
import { RedisStore } from "connect-redis"
import express from "express"
import expressSession from "express-session"
import Fastify from "fastify"
import { once } from "node:events"
import { promisify } from "node:util"
import { connect } from "raftcache/promise"
import { SessionStore } from "raftcache/session"
import { createClient } from "redis"
import { describe, expect, it } from "vitest"
import { closing, sharedCluster, until } from "./Failover.mjs"

const start = sharedCluster()

const SECRET = "a secret of at least 32 characters"
const HOUR_MILLIS = 3_600_000

/** A request runs the function that the test has left for it, and answers with the fields. */
const actions = []

const handle = async (request) => {
  await actions[request.params.action]?.(request)
  const { __fastifySessionMetadata: _own, cookie: _cookie, ...fields } = request.session ?? {}
  return JSON.stringify(fields)
}

const frameworks = {
  Express: async (store) => {
    const options = { store, secret: SECRET, resave: false, saveUninitialized: false }
    const app = express()
      .use(expressSession({ ...options, cookie: { maxAge: HOUR_MILLIS } }))
      .get("/:action", (request, response) => handle(request).then((text) => response.send(text)))
    const server = closing(app.listen(0, "127.0.0.1"))
    await once(server, "listening")
    return `http://127.0.0.1:${server.address().port}`
  },
  Fastify: (store) => {
    const cookie = { secure: false, maxAge: HOUR_MILLIS }
    return closing(Fastify({ forceCloseConnections: true }))
      .register(fastifyCookie)
      .register(fastifySession, { store, secret: SECRET, saveUninitialized: false, cookie })
      .get("/:action", (request) => handle(request))
      .listen({ host: "127.0.0.1", port: 0 })
  }
}

const call = (method) => (request) => promisify((done) => request.session[method](done))()
const set = (fields) => (request) => void Object.assign(request.session, fields)

/** A browser, whose requests go to these servers in turn. */
const visitor = (urls) => {
  let [cookie, turn] = ["", 0]
  const ask = async (action) => {
    const url = `${urls[turn++ % urls.length]}/${actions.push(action) - 1}`
    const response = await fetch(url, { headers: { cookie } })
    cookie ||= response.headers.get("set-cookie")?.split(";")[0] ?? ""
    return JSON.parse(await response.text())
  }
  /** Begins a request, and returns when it has its session. The result lets it go on. */
  const begin = async (action) => {
    let goOn
    const asked = ask((request) =>
      new Promise((resolve) => goOn = resolve).then(() => action(request))
    )
    await until(() => goOn)
    return () => (goOn(), asked)
  }
  return { ask, begin }
}

const storeOn = ({ connection }, options) => {
  const at = connection.sentinels.map(({ host, port }) => `${host}:${port}`)
  const cache = connect({ at, near: { maxAge: "1m" }, requestTimeout: "1m", log: () => {} })
  closing(cache, async () => (await cache).close())
  return new SessionStore(cache, options)
}

describe.each(Object.entries(frameworks))("two servers of %s", (name, serve) => {
  const loggedIn = async () => {
    const cluster = await start()
    const browser = visitor(await Promise.all([1, 2].map(() => serve(storeOn(cluster)))))
    await browser.ask(set({ user: "ann", draft: 1 }))
    for (const _server of [1, 2]) expect(await browser.ask()).toEqual({ user: "ann", draft: 1 })
    return { ...browser, cluster }
  }

  it("keep the changes of concurrent requests to different fields, also if the leader dies", async () => {
    const { ask, begin, cluster } = await loggedIn()
    const requests = [
      await begin(set({ cart: ["tea"] })),
      await begin(set({ theme: "dark" })),
      await begin((request) => void delete request.session.draft)
    ]
    await cluster.kill()
    await Promise.all(requests.map((finish) => finish()))
    expect(await ask()).toEqual({ user: "ann", cart: ["tea"], theme: "dark" })
  })

  it.each(["destroy", "regenerate"])("do not bring a session back after %s", async (method) => {
    const { ask, begin } = await loggedIn()
    const late = [
      await begin(set({ seen: true })),
      await begin(() => {}),
      await begin(async (request) => {
        set({ saved: true })(request)
        await call("save")(request).catch(() => {})
      })
    ]
    await ask(call(method))
    expect([await ask(), await ask()]).toEqual([{}, {}])
    for (const finish of late) await finish()
    expect([await ask(), await ask()]).toEqual([{}, {}])
  })

  it("save twice in one request, and reload", async () => {
    const { ask } = await loggedIn()
    await ask(async (request) => {
      set({ draft: 2 })(request)
      await call("save")(request)
      await ask(set({ draft: 3, theme: "dark" }))
      set({ cart: 1 })(request)
      await call("save")(request)
      await call("reload")(request)
      set({ cart: request.session.draft })(request)
    })
    expect(await ask()).toEqual({ user: "ann", draft: 3, theme: "dark", cart: 3 })
  })

  it("keep a longer lifetime that a concurrent request has set", async () => {
    const { ask, begin } = await loggedIn()
    const finish = await begin(set({ theme: "dark" }))
    await ask((request) =>
      set({ remembered: request.session.cookie.maxAge = 9 * HOUR_MILLIS })(request)
    )
    await finish()
    await ask(({ session }) =>
      set({ lasts: session.cookie.originalMaxAge > HOUR_MILLIS })({ session })
    )
    expect(await ask()).toMatchObject({ theme: "dark", lasts: true })
  })

  it("take over a session of connect-redis", async () => {
    const cluster = await start()
    const client = closing(createClient({ socket: cluster.follower }), (each) => each.destroy())
    const before = new RedisStore({ client: await client.connect() })
    // connect-redis lacks this, which @fastify/session demands since 11.2.
    if (name === "Fastify") {
      before.compareAndSet = (id, _generation, ...rest) => before.set(id, ...rest)
    }
    const { ask } = visitor([await serve(before), await serve(storeOn(cluster))])
    await ask(set({ user: "ann" }))
    await ask(set({ theme: "dark" }))
    expect([await ask(), await ask()]).toEqual([1, 2].map(() => ({ user: "ann", theme: "dark" })))
  })
})
