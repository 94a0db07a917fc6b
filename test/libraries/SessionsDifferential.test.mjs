/** The same calls and flows on connect-redis and on `raftcache/session`, across a slow link. */
import fastifyCookie from "@fastify/cookie"
import fastifySession from "@fastify/session"
import flash from "connect-flash"
import { RedisStore } from "connect-redis"
import express from "express"
import expressSession from "express-session"
import Fastify from "fastify"
import { once } from "node:events"
import { Passport } from "passport"
import { Strategy } from "passport-local"
import { SessionStore } from "raftcache/session"
import { Server } from "socket.io"
import { io } from "socket.io-client"
import { expect, it } from "vitest"
import * as ReleasedProgram from "../process/ReleasedProgram.ts"
import { closing } from "./Failover.mjs"
import { sequence, sharedNode } from "./SlowLink.mjs"

const link = sharedNode()

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1)
const IDS = ["a", "ü:b"]
const SECRET = "a secret of at least 32 characters"
const COOKIES = [
  {},
  { expires: "2099-01-01" },
  { expires: "2099-02-02" },
  { expires: "2001-01-01" }
]

const STORES = [
  async (prefix, delay) =>
    new RedisStore({ client: await (await link(delay)).client(), prefix: `theirs:${prefix}:` }),
  async (prefix, delay) =>
    new SessionStore(await (await link(delay)).cache({ near: {} }), { prefix: `ours:${prefix}:` })
]

/** Saves no object that another write has outdated: there, the manual lists a difference. */
const run = async (seed, store) => {
  await store.set("kept", {})
  const loaded = new Map([["kept", await store.get("kept")]])
  const replacing = (id) => (loaded.delete(id), id)
  const edit = (pick, step) => {
    const [id, change] = [pick([...IDS, "kept", "kept"]), {
      [pick("xy")]: pick([undefined, 0, step])
    }]
    return store.set(id, Object.assign(loaded.get(id) ?? {}, change))
  }
  const sorted = (session) => session && Object.entries(session).sort()
  return sequence(seed, {
    get: (pick) => store.get(pick([...IDS, "kept", "kept"])).then(sorted),
    edit,
    set: (pick, step) => store.set(replacing(pick(IDS)), { cookie: pick(COOKIES), step }),
    touch: (pick) => store.touch(pick([...IDS, "kept"]), { cookie: pick(COOKIES.slice(0, -1)) }),
    destroy: (pick) => store.destroy(replacing(pick(IDS)))
  }, {
    load: async () => {
      for (const id of IDS) loaded.set(id, await store.get(id))
    },
    all: async () => (await store.all()).map((each) => JSON.stringify(sorted(each))).sort(),
    ids: async () => [await store.length(), ...(await store.ids()).sort()],
    clear: () => (loaded.clear(), store.clear())
  })
}

it.each(SEEDS)("seed %i has the same results", async (seed) => {
  const [theirs, ours] = await Promise.all(STORES.map(async (open) => run(seed, await open(seed))))
  expect(ours).toEqual(theirs)
})

const serve = async (store) => {
  const passport = new Passport()
    .use(new Strategy((name, word, done) => done(null, word === "right" && name, "wrong password")))
  passport.serializeUser((name, done) => done(null, name))
  passport.deserializeUser((name, done) => done(null, name))
  const sessions = expressSession({ store, secret: SECRET, resave: false, saveUninitialized: true })
  const redirects = { successRedirect: "/", failureRedirect: "/", failureFlash: true }
  const server = express()
    .use(sessions, flash(), passport.session())
    .get("/login", passport.authenticate("local", redirects))
    .get("/logout", (request, response) => request.logout(() => response.redirect("/")))
    .get("/leave", (request, response) => (request.session.destroy(), response.redirect("/")))
    .get("/end", (request, response) => request.session.destroy(() => response.redirect("/")))
    .get("/add", ({ session }, response) => {
      session.cart = (session.cart ?? 0) + 1
      response.redirect("/")
    })
    .get(
      "/",
      (request, response) =>
        response.send([request.user, request.session.cart, request.flash("error")].join())
    )
    .listen(0, "127.0.0.1")
  const sockets = closing(
    new Server(server),
    (each) => (server.closeAllConnections(), each.close())
  )
  sockets.engine.use(sessions)
  sockets.on(
    "connection",
    (socket) =>
      socket.on("add", (answer) =>
        socket.request.session.reload((error) => {
          if (error) return answer("ended")
          const { session } = socket.request
          session.cart++
          session.save(() => answer(session.cart))
        }))
  )
  await once(server, "listening")
  return `http://127.0.0.1:${server.address().port}`
}

/**
 * Follows each redirect to the last server. If there is only one, it does not wait for the body,
 * like a browser. But neither store waits for the write of another instance, so with several
 * servers it waits for the body, which ends after the write.
 */
const flow = async (urls) => {
  const waits = urls.length > 1
  let cookie = ""
  const go = async (path) => {
    const url = urls.at(path === "/" ? -1 : 0) + path
    const response = await fetch(url, { headers: { cookie }, redirect: "manual" })
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie
    const target = response.headers.get("location")
    const body = response.text()
    if (waits) await body
    return target === null ? body : (await Promise.all([go(target), body]))[0]
  }
  const seen = []
  const login = "/login?username=ann&password="
  for (const path of [`${login}no`, "/", `${login}right`, "/add", "/add"]) seen.push(await go(path))
  const socket = closing(io(urls[0], { transports: ["websocket"], extraHeaders: { cookie } }))
  for (const path of ["/add", "/logout", `${login}right`, waits ? "/end" : "/leave"]) {
    seen.push(await socket.emitWithAck("add"), await go(path))
  }
  return seen
}

it.each([[[10]], [[40, 10]]])(
  "passport, connect-flash and socket.io see the same, with instances at %j ms",
  async (delays) => {
    const seen = []
    for (const open of STORES) {
      const urls = await Promise.all(delays.map(async (delay) => serve(await open("flow", delay))))
      // A client that has just started is still being registered.
      await (await fetch(urls[0])).text()
      seen.push(await flow(urls))
    }
    expect(seen[1]).toEqual(seen[0])
    expect(seen[0].slice(0, 7))
      .toEqual([",,wrong password", ",,", "ann,,", "ann,1,", "ann,2,", 3, "ann,4,"])
  }
)

/** What a route does before its save, and who is logged in afterwards. */
const BEFORE_SAVE = [
  ["changes a field", "ann", ({ session }) => session.cart = 1],
  ["changes the cookie", "ann", ({ session }) => session.cookie.sameSite = "lax"],
  [
    "touches the store",
    "ann",
    ({ session, sessionStore }) => sessionStore.touch(session.id, session)
  ],
  ["copies it, as passport's keepSessionInfo does", "ann", async (request) => {
    const { session } = request
    await new Promise((resolve) => session.regenerate(resolve))
    Object.assign(request.session, session)
  }],
  ["sets maxAge to 0", "", ({ session }) => session.cookie.maxAge = 0],
  ["sets a past expires", "", ({ session }) => session.cookie.expires = new Date(0)],
  ["destroys it", "", ({ session, sessionStore }) => sessionStore.destroy(session.id)]
]

it.each(BEFORE_SAVE)("a route saves an old rolling session, and %s", async (_, user, work) => {
  const cache = await (await link()).cache()
  const options = { secret: SECRET, resave: false, saveUninitialized: false, rolling: true }
  const store = new SessionStore(cache)
  const server = express()
    .use(expressSession({ ...options, store, cookie: { maxAge: 600_000 } }))
    .get("/login", ({ session }, response) => (session.user = "ann", response.send(session.id)))
    .get("/save", (request, response) => {
      const save = () => request.session.save(() => response.send(request.session.id))
      void Promise.resolve(work(request)).then(save)
    })
    .listen(0, "127.0.0.1")
  await once(closing(server, (each) => each.close().closeAllConnections()), "listening")
  const url = `http://127.0.0.1:${server.address().port}`
  const login = await fetch(`${url}/login`)
  const [key, [cookie]] = [`sess:${await login.text()}`, login.headers.get("set-cookie").split(";")]
  // The state after the user has only read pages for longer than `maxAge`.
  const old = (await cache.get(key)).replace(/"expires":"\d+/, `"expires":"2000`)
  await cache.set(key, old, { keepTtl: true })
  const id = await (await fetch(`${url}/save`, { headers: { cookie } })).text()
  expect((await store.get(id))?.user ?? "").toBe(user)
})

/** What a route does that must not keep an idle user logged in. */
const POLLS = [
  ["only reads", () => {}],
  ["changes a field", (session) => session.seen = true],
  ["saves", (session) => new Promise((resolve) => session.save(resolve))]
]

it.each(POLLS)("a route that disables touch and %s keeps the lifetime", async (_, work) => {
  const cache = await (await link()).cache()
  const options = { secret: SECRET, resave: false, saveUninitialized: false }
  const server = express()
    .use(expressSession({ ...options, store: new SessionStore(cache), cookie: { maxAge: 9e6 } }))
    .get("/login", ({ session }, response) => (session.user = "ann", response.send(session.id)))
    .get("/news", ({ session }, response) => {
      session.touch = () => session
      void Promise.resolve(work(session)).then(() => response.send(session.user))
    })
    .listen(0, "127.0.0.1")
  await once(closing(server, (each) => each.close().closeAllConnections()), "listening")
  const url = `http://127.0.0.1:${server.address().port}`
  const login = await fetch(`${url}/login`)
  const [key, [cookie]] = [`sess:${await login.text()}`, login.headers.get("set-cookie").split(";")]
  const endAfter = async (path) => {
    await (await fetch(url + path, { headers: { cookie } })).text()
    return cache.command(["PEXPIRETIME", key])
  }
  // The user has read pages for longer than `maxAge`, and has then been idle for a while.
  const old = (await cache.get(key)).replace(/"expires":"\d+/, `"expires":"2000`)
  await cache.set(key, old, { ttl: 600_000 })
  const end = await cache.command(["PEXPIRETIME", key])
  expect(await endAfter("/news")).toBe(end)
  expect(await endAfter("/login")).toBeGreaterThan(end)
})

const fastifyOn = (store) =>
  closing(Fastify())
    .register(fastifyCookie)
    .register(fastifySession, { store, secret: SECRET, cookie: { secure: false, maxAge: 600_000 } })
    .get("/:field", async ({ params, session }) => {
      session[params.field] = true
      return Object.keys(session).filter((name) => /^\d/.test(name)).length
    })

/** Each request sets a field of its own. Returns the statuses, and how many fields are there. */
const burst = async (stores, count) => {
  const apps = stores.map(fastifyOn)
  const [cookie] = (await apps[0].inject("/user")).headers["set-cookie"].split(";")
  const ask = (at, field) =>
    apps[at % apps.length].inject({ url: `/${field}`, headers: { cookie } })
  const all = await Promise.all(Array.from({ length: count }, (_, at) => ask(at, at)))
  return [...new Set(all.map(({ statusCode }) => statusCode)), (await ask(1, "user")).json()]
}

it.each([1, 6])(
  "300 requests of one session at once all succeed, in %i instances",
  async (length) => {
    const stores = await Promise.all(Array.from({ length }, (_, at) => STORES[1]("burst", 10 - at)))
    expect(await burst(stores, 300)).toEqual([200, 300])
  }
)

/** The first test that needs the release installs its packages, and builds it. */
const BUILD_MILLIS = 600_000

it("an instance of the last release shares a session with one of this version", async (context) => {
  const { load } = await ReleasedProgram.build(context)
  const released = { ...load("raftcache/promise"), ...load("raftcache/session") }
  const { cache, url } = await link()
  // An adapter accepts only a cache of its own version.
  const old = closing(await released.connect({ at: url, requestTimeout: "1m", log: () => {} }))
  const stores = [new released.SessionStore(old), new SessionStore(await cache())]
  for (const each of [stores, stores.toReversed()]) expect(await burst(each, 20)).toEqual([200, 20])
}, BUILD_MILLIS)
