/** What the users of `raftcache/keyv` see while the cluster is down. */
import got from "got"
import { Keyv } from "keyv"
import { once } from "node:events"
import { createServer } from "node:http"
import { KeyvStore } from "raftcache/keyv"
import { connect } from "raftcache/promise"
import { expect, it } from "vitest"
import { freePorts } from "../process/Cluster.ts"
import { closing } from "./Failover.mjs"
// got recognises only the Keyv 5 of its own installation.
import { Keyv as Keyv5 } from "./node_modules/cacheable-request/node_modules/keyv/dist/index.js"

const unreachable = async () => {
  const at = `127.0.0.1:${await freePorts(1)}`
  const cache = await connect({ at, wait: false, requestTimeout: 200, log: () => {} })
  return new KeyvStore(closing(cache))
}

/** The distinct results of each of two rounds of concurrent requests. */
const fetchWith = async (cache, control) => {
  const server = createServer((_, response) =>
    response.setHeader("cache-control", control).end("tea")
  ).listen(0, "127.0.0.1")
  await once(closing(server, (each) => each.close().closeAllConnections()), "listening")
  const url = `http://127.0.0.1:${server.address().port}`
  const ask = (id) => got(`${url}/${id}`, { cache }).then(({ body }) => body, ({ name }) => name)
  const round = async () => [...new Set(await Promise.all([1, 2, 3, 4].map(ask)))]
  return [await round(), await round()]
}

it.each(["no-store", "max-age=60"])(
  "got fails no request for %s with Keyv 5 and emitErrors: false",
  async (control) => {
    const keyv = new Keyv5({ store: await unreachable(), emitErrors: false })
    expect(await fetchWith(keyv, control)).toEqual([["tea"], ["tea"]])
  }
)

it.each([
  ["the store", (store) => store],
  ["Keyv 5", (store) => new Keyv5({ store })],
  ["Keyv 6", (store) => new Keyv({ store })]
])("got with %s fails only requests in flight at the first miss", async (_, wrap) => {
  const [first, later] = await fetchWith(wrap(await unreachable()), "no-store")
  expect(first).toContain("CacheError")
  expect(later).toEqual(["tea"])
})

it.each([
  { version: 5, Made: Keyv5, emitErrors: true, counts: [1, 2] },
  { version: 5, Made: Keyv5, emitErrors: false, counts: [0, 0] },
  { version: 6, Made: Keyv, emitErrors: false, counts: [1, 2] }
])(
  "Keyv $version with emitErrors: $emitErrors has $counts errors after misses and after a write",
  async ({ counts, emitErrors, Made }) => {
    const [keyv, errors] = [new Made({ store: await unreachable(), emitErrors }), []]
    keyv.on("error", (error) => errors.push(error))
    for (const key of ["a", "b"]) expect(await keyv.get(key)).toBeUndefined()
    const afterMisses = errors.length
    expect(await keyv.set("a", 1)).toBe(false)
    expect([afterMisses, errors.length]).toEqual(counts)
  }
)

it("without a listener, Keyv 6 misses, and rejects a write", async () => {
  const keyv = new Keyv({ store: await unreachable() })
  expect(await keyv.get("a")).toBeUndefined()
  await expect(keyv.set("a", 1)).rejects.toMatchObject({ code: "Unavailable" })
})
