import fastifySession from "@fastify/session"
import session from "express-session"
import Fastify from "fastify"
import { Keyv } from "keyv"
import { Keyv as Keyv5 } from "keyv-5"
import { KeyvStore } from "raftcache/keyv"
import { nextCache } from "raftcache/next"
import { connect, open, openMemory } from "raftcache/promise"
import { SessionStore } from "raftcache/session"

const store = new SessionStore(connect({ at: "127.0.0.1:6379" }))
session({ store, secret: "" })
Fastify().register(fastifySession, { store, secret: "" })

await new Keyv({ store: new KeyvStore(await openMemory()) }).set("a", 1)
await new Keyv5({ store: new KeyvStore(openMemory()) }).set("a", 1)

await nextCache(() => open({ id: "n1", peers: "n1=127.0.0.1:7101", data: "." })).invalidate(["a"])
