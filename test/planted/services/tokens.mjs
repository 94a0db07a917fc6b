import { serve } from "@hono/node-server"
import { Hono } from "hono"
import { SignJWT } from "jose"
import { connect } from "raftcache/promise"
const cache = await connect({ at: process.env.REDIS_URL, wait: false })
const users = cache.cached({ prefix: "user:", ttl: "5s", load: async (id) => ({ id }) })
const key = new TextEncoder().encode("k".repeat(32))
const app = new Hono().get(
  "/",
  async (c) =>
    c.text(
      await new SignJWT(await users.get(1)).setProtectedHeader({ alg: "HS256" }).setIssuedAt().sign(
        key
      )
    )
)
serve({ fetch: app.fetch, port: Number(process.env.PORT), hostname: process.env.HOST })
