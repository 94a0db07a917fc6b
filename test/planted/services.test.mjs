/** The entry files of services/, unchanged, on two machines under faults, each seed twice. */
import assert from "node:assert/strict"
import { readdirSync } from "node:fs"
import { test } from "node:test"
import { connect } from "raftcache/promise"
import { entry, simulate } from "raftcache/promise/testing"
import { postgres } from "./Postgres.mjs"

const SEEDS = 4

const env = {
  NODE_ENV: "production",
  HOST: "localhost",
  PORT: "3000",
  REDIS_URL: "redis://127.0.0.1:6379",
  LINKS_URL: "http://127.0.0.1:3001",
  DATABASE_URL: "postgres://shop@127.0.0.1/shop"
}

/** Each returns a function that starts what the service needs beside the cluster. */
const NEEDS = {
  "gateway.cjs": async () => {
    const links = await entry("services/links.mjs", { env: { ...env, PORT: "3001" } })
    return (cluster) => cluster.launch("links", links)
  },
  "orders.mjs": async (context) => {
    const db = await (await import("@electric-sql/pglite")).PGlite.create()
    context.after(() => db.close())
    // gen_random_uuid() does not repeat in a database that outlives a run.
    await db.exec(`create table orders
      (id serial, token uuid default md5(random()::text)::uuid, at timestamp default now())`)
    return async (cluster) => {
      await cluster.real(() =>
        db.exec("rollback; truncate orders restart identity; select setseed(0)")
      )
      cluster.launch("db", postgres(db))
    }
  }
}

const ask = async () => {
  const response = await fetch("http://127.0.0.1:3000", { signal: AbortSignal.timeout(3_000) })
  assert.equal(response.status, 200, await response.text())
}

for (const file of readdirSync("services")) {
  const skip = file === "sqlite.mjs" && process.env.NATIVE === "no"
  test(`${file} runs, and each run repeats`, { skip }, async (context) => {
    const service = await entry(`services/${file}`, { env })
    const [startOthers, isWorker] = [await NEEDS[file]?.(context), /cron|mailer/.test(file)]
    await simulate({ seeds: SEEDS, faults: true, twice: true }, async (cluster) => {
      await startOthers?.(cluster)
      for (const name of ["web1", "web2"]) cluster.launch(name, service)
      for (let request = 0; request < 20; request++) {
        if (!isWorker) ask().catch(() => {})
        await cluster.sleep(400)
      }
      await cluster.heal()
      await cluster.sleep("6s")
      await cluster.restart("web1")
      await cluster.sleep("2s")
      if (isWorker) assert(await (await connect(cluster.url)).get("done") > 0)
      else await ask()
    })
  })
}
