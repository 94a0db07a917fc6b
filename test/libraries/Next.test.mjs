/** Two instances of Next.js on three nodes, from the packed package (site/). */
import express from "express"
import session from "express-session"
import { once } from "node:events"
import { cpSync, readdirSync, utimesSync } from "node:fs"
import { join } from "node:path"
import { nextCache } from "raftcache/next"
import { connect } from "raftcache/promise"
import { SessionStore } from "raftcache/session"
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest"
import * as Chromium from "../Chromium.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "../process/Cluster.ts"
import { closing } from "./Failover.mjs"
import { build, FOLDER, Instance, KINDS, Source, until } from "./Site.mjs"

const BUILD_MILLIS = 900_000

/** A slow machine is not a defect. A test that waits for this long fails. */
const MAX_WAIT = "600000"

let cluster, source, cache, env

const start = async (BUILD, more, how) => {
  const instance = await Instance.start(BUILD, source, { ...env, ...more }, how)
  onTestFinished(() => instance.stop(how === "dev" ? "SIGTERM" : "SIGKILL"))
  return instance
}

/** A copy of the standalone build, far from all other packages. */
const standalone = () => {
  const folder = temporaryFolder()
  cpSync(join(FOLDER, ".next-1/standalone"), folder, { recursive: true, verbatimSymlinks: true })
  return folder
}

const stats = async (name) => {
  const client = await (await cluster.agreed()).connect()
  return Number(new RegExp(`${name}:(\\d+)`).exec(await client.send("INFO", "everything"))[1])
}

/** Loads the row until all of the instances serve it from the cache. */
const warm = (row, instances) =>
  until(async () => {
    const { loads } = row
    for (const each of instances) await each.ask(row.path)
    return row.loads === loads
  })

const forEachKind = (test, kinds = KINDS) =>
  Promise.all(kinds.map((kind) => test(source.fresh(kind))))

const expectCurrent = async (row, instances) => {
  const found = await Promise.all(instances.map((each) => each.ask(row.path)))
  expect(found.map(({ version }) => `${row.kind} ${version}`))
    .toEqual(instances.map(() => `${row.kind} ${row.version}`))
}

beforeAll(async () => {
  source = await Source.start()
  cluster = await Cluster.make({ flags: ["--script-time-limit", "300s"] })
  await cluster.complete()
  env = {
    MAX_WAIT,
    CACHE_AT: cluster.nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`).join()
  }
  cache = await connect({ at: env.CACHE_AT, requestTimeout: "1m", log: () => {} })
  // The marks are older than the builds, as in each deployment but the first.
  const pages = nextCache(cache)
  await until(() => pages.get("none", []).then(() => cache.get("next:clock")))
  for (const BUILD of ["1", "2"]) await build(BUILD, source)
}, BUILD_MILLIS)

beforeEach(() => cluster.complete())

afterAll(async () => {
  await cache.close()
  await cleanUp()
})

// The tests of prerendered pages come first, because the eviction of marks ends the pages of all
// builds.
it.each([
  ["standalone", "1", "isr"],
  ["next start", "2", "shell"]
])(
  "%s serves a prerendered page until it is invalidated, however new its file is",
  async (how, BUILD, kind) => {
    const folder = how === "standalone" ? join(standalone(), "site") : FOLDER
    const instance = await start(
      BUILD,
      {},
      how === "standalone" ? join(folder, "server.js") : "start"
    )
    const row = Object.assign(source.row(`built-${kind}`), {
      loads: 0,
      path: `/${kind}/built-${kind}`
    })
    // An instance that has not reached the cluster yet renders the page again.
    await warm(source.fresh("fetch"), [instance])
    expect([await instance.ask(row.path), row.loads]).toMatchObject([{ version: 1 }, 0])
    await instance.change(row, "awaited")
    const [pages, later] = [
      join(folder, `.next-${BUILD}/server/app`),
      new Date(Date.now() + 60_000)
    ]
    for (const file of readdirSync(pages, { recursive: true })) {
      utimesSync(
        join(pages, file),
        later,
        later
      )
    }
    await expectCurrent(row, [instance, await start(BUILD)])
  }
)

describe.each([["classic", "1"], ["with cacheComponents", "2"]])("a site, %s", (_, BUILD) => {
  let one, other, both

  beforeAll(async () => {
    both = [one, other] = await Promise.all([1, 2].map(() => Instance.start(BUILD, source, env)))
    return () => Promise.all(both.map((each) => each.stop()))
  })

  /** The row is invalidated at one instance while the other loads it. */
  const raced = async (row, meanwhile = () => {}, path = row.path, how = "awaited") => {
    const release = source.hold(row)
    const earlier = other.ask(path)
    await until(() => row.loads > 0)
    await one.change(row, how)
    await meanwhile()
    release()
    await earlier
  }

  it.each(["action", "awaited"])(
    "shows nothing outdated after an invalidation by %s",
    (how) =>
      forEachKind(async (row) => {
        await warm(row, both)
        expect(await one.change(row, how)).toMatchObject({ status: 200 })
        await expectCurrent(row, both)
      })
  )

  it.each(["tag", "path"])(
    "nor, at the same instance, after one by %s in a route handler",
    (how) =>
      forEachKind(async (row) => {
        await warm(row, both)
        await one.change(row, how)
        await expectCurrent(row, [one])
      })
  )

  it("keeps nothing that was invalidated during its render", () =>
    forEachKind(async (row) => {
      await raced(row)
      await expectCurrent(row, both)
    }))

  it("nor if its marks are evicted meanwhile", async () => {
    for (const prefix of ["next:marks:", "next:clock"]) {
      await forEachKind(async (row) => {
        await raced(row, () => cache.keys.deletePrefix(prefix))
        await until(() => other.isCurrent(row))
        await expectCurrent(row, both)
      })
    }
    // A shard that is still lacking would cost a later test a load. A lookup now makes them all.
    await cache.delete("next:clock")
    await warm(source.fresh("fetch"), both)
  })

  it.each([["row", "awaited"], ["untagged", "path"]])(
    "nor a page that has joined an earlier computation of a %s value",
    async (name, how) => {
      // A response can precede its fill. A claim that ended later would hide that of the page.
      await until(async () => await stats("keys_being_computed") === 0)
      const row = source.fresh("shell", name)
      let joined
      const join = async () => {
        if (how === "path") await warm(source.fresh("fetch"), [one])
        const claims = await stats("keys_being_computed")
        joined = other.ask(row.path)
        await until(async () => await stats("keys_being_computed") > claims)
      }
      await raced(row, join, `${row.path}_twin`, how)
      await joined
      await expectCurrent(row, both)
    }
  )

  it("forgets data of one path when another path that reads it is invalidated", () =>
    forEachKind(async (row) => {
      const path = row.path.replace(/a$/, "b")
      await warm(row, both)
      await other.change(row, "path", path)
      expect(await other.isCurrent(row, path)).toBe(true)
    }, KINDS.slice(2)))

  it("loads once for 40 requests, and serves a stale value while one of them replaces it", async () => {
    for (const kind of KINDS) {
      const row = source.fresh(kind)
      const burst = async () => {
        const all = await Promise.all(
          Array.from({ length: 40 }, (_each, at) => both[at % 2].ask(row.path))
        )
        return [kind, ...new Set(all.map(({ version }) => version))]
      }
      await warm(source.fresh(kind), both)
      expect([await burst(), row.loads]).toEqual([[kind, 1], 1])
      await warm(row, both)
      const [{ loads, version }, release] = [row, source.hold(row, false)]
      await one.change(row, "max")
      await until(async () => (await one.ask(row.path), row.loads > loads))
      expect(await burst()).toEqual([kind, version])
      release()
      await until(() => other.isCurrent(row))
      expect([kind, row.loads - loads]).toEqual([kind, 1])
    }
  })

  it("does not make other requests wait for a render that has failed", () =>
    forEachKind(async (row) => {
      row.fails = true
      for (const each of [one, other, one]) expect((await each.ask(row.path)).version).toBeNaN()
    }))

  it("has res.revalidate and the time of the Pages Router", async () => {
    const [row, short] = [source.fresh("old"), source.fresh("old", "short")]
    for (const each of [row, short]) await one.ask(each.path).then(() => each.version++)
    expect(await other.ask(row.path)).toMatchObject({ version: 1, cache: "HIT" })
    await one.ask(`/api/again?path=${row.path}`)
    await expectCurrent(row, both)
    await until(() => other.isCurrent(short))
  })

  it("keeps the pages of two builds apart, and each invalidates those of the other", async () => {
    const newer = await start(BUILD === "1" ? "2" : "1", { NEAR: "1" })
    await forEachKind(async (row) => {
      await warm(row, both)
      expect([undefined, newer.BUILD]).toContain((await newer.ask(row.path)).build)
      expect([undefined, BUILD]).toContain((await one.ask(row.path)).build)
      await newer.change(row, "awaited")
      await expectCurrent(row, both)
    })
  })

  it("keeps its promise when the leader is killed during a render", async () => {
    const leader = await cluster.agreed()
    let killed
    await forEachKind(async (row) => {
      await raced(row, () => killed ??= leader.end("SIGKILL"))
      await expectCurrent(row, both)
      await one.change(row, "action")
      await expectCurrent(row, both)
    })
  })

  it("serves pages and invalidates while the cluster is full", async () => {
    const rows = await forEachKind((row) => warm(row, both).then(() => row))
    const limit = (bytes) =>
      Promise.all(
        cluster.nodes.map(async (node) =>
          (await node.connect()).send("CONFIG", "SET", "maxmemory", bytes)
        )
      )
    onTestFinished(() => limit("0"))
    await limit("1")
    await until(() => cache.set("a", "1").then(() => false, () => true))
    for (const row of rows) {
      expect(await one.change(row, "action")).toMatchObject({ status: 200 })
      await expectCurrent(row, both)
    }
    await limit("0")
    await until(() => cache.set("a", "1").catch(() => false))
    for (const row of rows) await expectCurrent(row, both)
  })

  it("serves pages while the cluster is down, and repeats the invalidations of that time", async () => {
    const rows = await forEachKind((row) => warm(row, both).then(() => row))
    await Promise.all(cluster.nodes.map((node) => node.end("SIGKILL")))
    await Promise.all(rows.map((row) => one.change(row, "awaited")))
    for (const row of rows) await expectCurrent(row, both)
    expect(await other.ask("/fixed/a")).toMatchObject({ status: 200 })
    await cluster.complete()
    for (const row of rows) await expectCurrent(row, [one])
    const isCached = async (row) => {
      const { loads } = row
      return await other.isCurrent(row) && row.loads === loads
    }
    for (const row of rows) await until(() => isCached(row))
  })
})

it("a standalone server shares its cache with others, and so do images", async () => {
  const both = [await start("1", {}, join(standalone(), "site/server.js")), await start("1")]
  await forEachKind(async (row) => {
    await warm(row, both)
    await both[0].change(row, "awaited")
    await expectCurrent(row, both)
  })
  const image = "/_next/image?url=%2Fdot.gif&w=64&q=75"
  expect(await both[1].ask(image)).toMatchObject({ status: 200, cache: "MISS" })
  await until(async () => (await both[1].ask(image)).cache === "HIT")
  expect(await cache.keys.size("next:image:")).toBe(1)
})

it("with open, the instances are the cluster, and the first serves pages before there is one", async () => {
  const ports = await freePorts(2)
  const PEERS = ports.map((port, at) => `i${at}=127.0.0.1:${port}`).join()
  const member = (at) => start("2", { PEERS, ID: `i${at}`, DATA: temporaryFolder(), CACHE_AT: "" })
  const both = [await member(0)]
  await forEachKind((row) => expectCurrent(row, both))
  both.push(await member(1))
  await forEachKind(async (row) => {
    await warm(row, both)
    await both[1].change(row, "action")
    await expectCurrent(row, both)
  })
})

it.skipIf(!Chromium.isInstalled)(
  "a browser logs in, submits a server action at one instance, and sees the new page at the other",
  async () => {
    const [one, other] = await Promise.all([start("2"), start("2")])
    const row = source.fresh("shell")
    await warm(row, [one, other])
    const login = closing(
      express()
        .use(
          session({
            store: new SessionStore(cache),
            secret: "test",
            resave: false,
            saveUninitialized: false
          })
        )
        .get("/", (request, response) => {
          request.session.user = "ann"
          request.session.save(() => response.redirect(`${one.url}/act`))
        })
        .listen(0, "127.0.0.1")
    )
    await once(login, "listening")
    await Chromium.withPage(`http://127.0.0.1:${login.address().port}`, async (page) => {
      const { version } = row
      const submit = `(document.forms[0].id.value = "${row.id}", document.forms[0].requestSubmit())`
      await until(() =>
        page.evaluate("Object.keys(document.forms[0]).some((key) => key.startsWith('__react'))")
      )
      await page.evaluate(submit)
      // React empties the form when the action has returned.
      await until(() => page.evaluate(`document.forms[0].id.value === ""`))
      await page.go(other.url + row.path)
      expect(await page.evaluate("document.body.textContent")).toContain(`version=${version + 1};`)
    })
  }
)

it("next dev needs no cluster", async () => {
  const instance = await start("dev", { CACHE_AT: "" }, "dev")
  const row = source.fresh("use")
  await instance.ask(row.path)
  await instance.change(row, "awaited")
  await expectCurrent(row, [instance])
  expect(instance.child.output).not.toContain("raftcache")
})
