// The example of docs/frameworks.md, with its addresses from the environment.
import express from "express"
import session from "express-session"
import { connect } from "raftcache/promise"
import { SessionStore } from "raftcache/session"
const store = new SessionStore(connect({ at: process.env.REDIS_URL, wait: false }))
express()
  .use(session({ store, secret: "s", resave: false, saveUninitialized: false }))
  .get(
    "/",
    (request, response) =>
      response.send(`visit ${request.session.visits = (request.session.visits ?? 0) + 1}`)
  )
  .listen(process.env.PORT, process.env.HOST)
