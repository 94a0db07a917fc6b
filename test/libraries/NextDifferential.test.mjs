/** The same steps on a site with Next.js's own cache and on one with ours (shop/). */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { rmSync } from "node:fs"
import { join } from "node:path"
import { nextCache } from "raftcache/next"
import { connect } from "raftcache/promise"
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { build, Instance, Source, until } from "./Site.mjs"

const FOLDER = join(import.meta.dirname, "shop")

const BUILD_MILLIS = 900_000

const FULL_BYTES = 4_000_000

/** Only the build renders these correctly. On a server they fail, are empty or are not found. */
const STATIC = ["/", "/about", "/feed/news"]
  .concat(["/post", "/note"].flatMap((route) => [`${route}/empty`, `${route}/missing`]))

/** What a `<Link>` sends. */
const PREFETCH = { rsc: "1", "next-router-prefetch": "1", "next-router-segment-prefetch": "/_tree" }

/**
 * `show` records what a visitor sees, and `await` visits until that is current. `edit`, `missing`,
 * `moved` and `found` make a new version. Then come the ways to revalidate.
 */
const APP = [
  "show edit show show show show",
  "show edit action show show show",
  "show edit tag show show show",
  "show edit path show show show",
  "show edit max prefetch show await show",
  "show edit fail max show show heal await",
  "show edit fail tag show heal show",
  "short: show edit await edit await show"
]
const ROUTED = [
  "show missing tag show found tag show",
  "show moved path show found path show",
  "missing: show found show tag show show"
]
const PAGES = [
  "show edit show show show show",
  "show edit again show show show",
  "show missing again show found again show",
  "show moved again show show show",
  "missing: show found again show show show",
  "show edit again fail show show show",
  "short: show edit await edit await show",
  "short: show edit await fail show show show",
  "missing short: show found await show show show"
]

const STORIES = [
  ["/item/", "item-built", [...APP, ...ROUTED]],
  ["/item/", "item-new", [...APP, ...ROUTED]],
  ["/alias/", "rewritten", APP.filter((story) => !story.includes("path"))],
  ["/data/load/", "data", APP],
  ["/old/", "old-built", PAGES],
  ["/old/", "old-new", PAGES]
].flatMap(([route, name, stories]) =>
  stories.map((story, at) => {
    const id = `${name}-${at}${story.includes("short:") ? "-short" : ""}`
    const path = route + id + (name === "data" ? "/a" : "")
    return { id, path, name: `${name} ${story}`, steps: story.split(": ").at(-1).split(" ") }
  })
)

let cluster, node, cache

const startSource = async () => {
  const source = await Source.start()
  for (const { id, name, path } of STORIES) {
    const isMissing = /missing.*:/.test(name)
    Object.assign(source.row(id), { path }, isMissing && { says: "missing", 404: 1 })
  }
  return source
}

const envOf = (PREFIX) => ({ FOLDER, PREFIX, CACHE_AT: `127.0.0.1:${node.redisPort}` })

const stepsOf = (site, row, { all, shown }) => {
  const visit = async () => {
    const { status, version } = await site.ask(row.path, { redirect: "manual" })
    // A row knows in which version it was missing, or had moved.
    const seen = row[status] ?? (version || "fails")
    if (seen !== "fails") all.push(seen)
    return seen
  }
  const prefetch = () => site.ask(row.path, { headers: PREFETCH })
  const edit = (says, status) => () => {
    Object.assign(row, { says, version: row.version + 1 }, status && { [status]: row.version + 1 })
  }
  const revalidate = (how) => [how, () => site.change({ ...row }, how)]
  return {
    show: async () => shown.push({ seen: await visit(), mayFail: row.fails === true }),
    await: () => until(async () => await prefetch().then(visit) === row.version, () => row.path),
    prefetch,
    edit: edit(),
    found: edit(),
    missing: edit("missing", 404),
    moved: edit("moved", 307),
    fail: () => row.fails = true,
    heal: () => row.fails = false,
    again: () => site.ask(`/api/again?path=${row.path}`),
    ...Object.fromEntries(["action", "tag", "path", "max"].map(revalidate))
  }
}

/** Runs all stories step by step. Returns the versions that each has seen. */
const run = async (BUILD, prefix, disturb = () => {}) => {
  const source = await startSource()
  const site = await Instance.start(BUILD, source, envOf(prefix))
  const records = STORIES.map(({ name }) => ({ name, all: [], shown: [] }))
  try {
    for (let step = 0; STORIES.some(({ steps }) => step < steps.length); step++) {
      await disturb(step, prefix)
      const take = ({ id, steps }, at) =>
        stepsOf(site, source.row(id), records[at])[steps[step]]?.()
      await Promise.all(STORIES.map(take))
    }
  } finally {
    await site.stop()
  }
  return records
}

const configure = (bytes) =>
  node.ask((client) => client.send("CONFIG", "SET", "maxmemory", `${bytes}`))

/** Writes twice as much as fits, like the pages of other builds. */
const overfill = async () => {
  await configure(FULL_BYTES)
  await cache.set("session", "1", { ttl: "1h" })
  const load = () => "x".repeat(FULL_BYTES / 50)
  const fillers = cache.cached({ prefix: "filler:", ttl: "1h", load })
  for (let at = 0; at < 100; at++) await fillers.get(at)
  expect(await cache.keys.size("filler:")).toBeLessThan(100)
  expect(await cache.get("session")).toBe("1")
}

const limit = async (bytes) => {
  await configure(bytes)
  await until(() => cache.set("a", "1").then(() => bytes === 0, () => bytes > 0))
}

const DISTURBANCES = {
  "its values are evicted": async (_step, prefix) => {
    for (const kind of ["page:", "data:", "use:", "#"]) await cache.keys.deletePrefix(prefix + kind)
  },
  "all its keys are evicted": (step, prefix) => step > 0 && cache.keys.deletePrefix(prefix),
  "the cluster is full": (step) => limit(step >= 2 && step < 6 ? 1 : 0),
  "the cluster evicts": overfill,
  "the cluster is down": (step) =>
    step === 2 ? node.end("SIGKILL") : step === 4 && cluster.complete().then(() => cache.ready())
}

/** Each calls `visit` during the fault. */
const FAULTS = {
  "an outage": async (visit) => {
    await node.end("SIGKILL")
    await visit()
    await cluster.complete().then(() => cache.ready())
  },
  "refused writes": (visit) => limit(1).then(visit).then(() => limit(0)),
  "evictions": (visit) => overfill().then(visit).then(overfill)
}

const versionsOf = (site, paths) =>
  Promise.all(paths.map(async (path) => {
    const { status, version } = await site.ask(path)
    return `${path} ${status} ${version}`
  }))

beforeAll(async () => {
  cluster = await Cluster.start({ size: 1, flags: ["--script-time-limit", "300s"] })
  node = cluster.nodes[0]
  cache = await connect({ at: envOf().CACHE_AT, requestTimeout: "1m", log: () => {} })
})

beforeEach(() => cluster.complete().then(() => limit(0)))

afterAll(async () => {
  await cache.close()
  await cleanUp()
})

describe.each(["classic", "components"])("a site with the model %s", (model) => {
  const [OWN, OURS] = [`own-${model}`, `ours-${model}`]
  const prefixOf = (name) => `${model} ${name}:`
  let own

  const start = async (prefix, source, isUp) => {
    const env = { ...envOf(prefix), MAX_WAIT: "600000" }
    const site = await Instance.start(OURS, source ?? await startSource(), env, "start", isUp)
    onTestFinished(() => site.stop())
    return site
  }

  beforeAll(async () => {
    await cluster.complete()
    // The marks are older than the build, as in each deployment but the first.
    for (
      const prefix of ["sound", "stale 0", "stale 1", ...Object.keys(DISTURBANCES)].map(prefixOf)
    ) {
      const pages = nextCache(cache, { prefix })
      await until(() => pages.get("none", []).then(() => cache.get(`${prefix}clock`)))
    }
    for (const BUILD of [OWN, OURS]) {
      rmSync(join(FOLDER, `.next-${BUILD}/cache/fetch-cache`), { recursive: true, force: true })
      await build(BUILD, await startSource(), { FOLDER, TOKEN: "x" })
    }
    own = await run(OWN)
  }, BUILD_MILLIS)

  it("shows what Next.js's own cache shows", async () => {
    const linesOf = (records) =>
      records.map(({ name, shown }) => `${name} -> ${shown.map(({ seen }) => seen)}`)
    expect(linesOf(await run(OURS, prefixOf("sound")))).toEqual(linesOf(own))
  })

  it.each(Object.keys(DISTURBANCES))(
    "shows nothing older, and never goes back, if %s",
    async (how) => {
      const records = await run(OURS, prefixOf(how), DISTURBANCES[how])
      const isWrong = ({ all, shown }, story) =>
        all.some((seen, at) => seen < all[at - 1]) ||
        shown.some(({ mayFail, seen }, at) =>
          seen === "fails" ? !mayFail : seen < own[story].shown[at].seen
        )
      expect(records.filter(isWrong)).toEqual([])
    }
  )

  const startOwn = async (source) => {
    const site = await Instance.start(OWN, source, envOf())
    onTestFinished(() => site.stop())
    return site
  }

  it.each([0, 1])("serves a stale build until a render succeeds, maxmemory %i", async (bytes) => {
    const [prefix, source] = [prefixOf(`stale ${bytes}`), await startSource()]
    const rows = ["item", "old"].map((router) => source.row(`${router}-built-11-short`))
    const paths = rows.map(({ id }) => `/${id.split("-")[0]}/${id}`)
    const all = (seen) => paths.map((path) => `${path} ${seen}`)
    for (const row of rows) Object.assign(row, { fails: true, version: 2 })
    const sites = await Promise.all([
      start(prefix, source),
      start(prefix, source),
      startOwn(source)
    ])
    await until(async () => {
      for (const site of sites) expect(await versionsOf(site, paths)).toEqual(all("200 1"))
      return rows.every(({ loads }) => loads > sites.length)
    })
    // Next.js's own cache would overwrite the files of its build.
    await sites.at(-1).stop()
    await limit(bytes)
    for (const row of rows) row.fails = false
    await until(async () => `${await versionsOf(sites[0], paths)}` === `${all("200 2")}`)
    await DISTURBANCES["its values are evicted"](0, prefix)
    const later = await start(prefix, source)
    expect(await versionsOf(later, paths)).toEqual(all("200 2"))
    expect(await cache.keys.size(`${prefix}marks:`)).toBe(1_024)
  })

  it.each(Object.keys(FAULTS))("has no trace of %s in its static pages", async (fault) => {
    const [prefix, source] = [prefixOf(fault), await startSource()]
    const [reference, ...sites] = await Promise.all([
      startOwn(source),
      start(prefix, source),
      start(prefix, source)
    ])
    const expected = await versionsOf(reference, STATIC)
    expect(expected).toEqual(STATIC.map((path) => `${path} 200 1`))
    const check = async () => {
      for (const site of sites) {
        // A hit shows that the instance reaches the cluster.
        await until(async () => (await site.ask("/item/probe")).cache === "HIT")
        expect(await versionsOf(site, STATIC)).toEqual(expected)
      }
    }
    await check()
    await FAULTS[fault](() => versionsOf(sites[0], [...STATIC, "/old/any", "/data/load/any/a"]))
    await check()
    // The first visits may have begun a render in the background.
    await check()
    for await (const key of cache.keys.withPrefix(prefix)) {
      if (/:(clock|marks:\d+)$/.test(key)) continue
      expect(await cache.command(["TTL", key])).not.toBe(-1)
    }
  })

  it("serves the pages that only its build can render, unless they were invalidated", async () => {
    const prefix = prefixOf("first")
    // An instance decides that at its start, without any request.
    const one = await start(prefix, undefined, () => cache.get(`${prefix}clock`))
    const other = await start(prefix)
    const statuses = (site) =>
      Promise.all(["/", "/about", "/feed/news"].map(async (path) => (await site.ask(path)).status))
    for (const site of [one, other]) expect(await statuses(site)).toEqual([200, 200, 200])

    await cache.keys.deletePrefix(prefix)
    expect([await statuses(one), await statuses(one)]).toEqual([[500, 500, 500], [200, 200, 200]])
    await until(() => one.child.output.match(/onError .* `next build` is served/g)?.length === 3)

    await other.change({}, "path", "/")
    await until(async () => (await one.ask("/")).status === 500)
    await node.end("SIGKILL")
    await statuses(other)
    for (const site of [one, other]) expect(await statuses(site)).toEqual([500, 200, 200])
  })

  it("keeps a junk address briefly, and fails an invalidation in the middleware", async () => {
    const [prefix, source] = [prefixOf("junk"), await startSource()]
    const site = await start(prefix, source)
    source.row("junk").says = "missing"
    await until(async () => {
      for (const path of ["/item/junk", "/old/junk"]) await site.ask(path)
      return await cache.keys.size(`${prefix}page:`) >= 2
    })
    for await (const key of cache.keys.withPrefix(`${prefix}page:`)) {
      expect(await cache.ttl(key)).toBeLessThanOrEqual(60_000)
    }
    expect(await site.ask("/from-edge")).toMatchObject({ status: 500 })
    await until(() => site.child.output.includes("from the edge runtime"))
  })

  it("loads side by side what a first load has not stored", async () => {
    const [prefix, source] = [prefixOf("unstored"), await startSource()]
    const both = [await start(prefix, source), await start(prefix, source)]
    const row = Object.assign(source.fresh("fetch"), { fails: true })
    const first = source.hold(row)
    const all = Array.from({ length: 10 }, (_, at) => both[at % 2].ask(row.path))
    await until(() => row.loads > 0 && Promise.all(both.map((site) => site.ask("/data/load/x/a"))))
    const others = source.hold(row, false)
    first()
    await until(() => row.loads === 10)
    others()
    expect(await Promise.all(all)).toMatchObject(all.map(() => ({ status: 500 })))
  })
})

it("a script that imports cache.mjs ends by itself, also without a cluster", async () => {
  const exitOf = async (lines) => {
    const words = ["--input-type=module", "-e", `import pages from "./cache.mjs"; ${lines}`]
    const env = { ...process.env, ...envOf("script:") }
    const child = spawn(process.execPath, words, { cwd: FOLDER, env })
    onTestFinished(() => void child.kill("SIGKILL"))
    return (await once(child, "exit"))[0]
  }
  const invalidate = `pages.invalidate(["a"]).catch(() => process.exitCode = 7)`
  expect([await exitOf(""), await exitOf(invalidate)]).toEqual([0, 0])
  expect(await cache.keys.size("script:marks:")).toBe(1)
  await node.end("SIGKILL")
  expect(await exitOf(invalidate)).toBe(7)
})
