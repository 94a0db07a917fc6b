/**
 * An application for Rollup, which uses each entry point that is CommonJS. Its arguments are a
 * folder and two free ports.
 */
import assert from "node:assert/strict"
import { KeyvStore } from "raftcache/keyv"
import { nextCache } from "raftcache/next"
import { connect, open } from "raftcache/promise"
import { simulate } from "raftcache/promise/testing"
import { SessionStore } from "raftcache/session"

const main = async (data, peerPort, port) => {
  const node = await open({ id: "n1", peers: `n1=127.0.0.1:${peerPort}`, data, redis: { port } })
  const client = await connect(`127.0.0.1:${port}`)
  assert.equal(await client.command(["EVAL", "return cjson.encode({ 1 })", 0]), "[1]")

  const keyv = new KeyvStore(client)
  await keyv.set("7", "tea")
  assert.equal(await keyv.get("7"), "tea")

  const sessions = new SessionStore(client)
  await sessions.set("a", { cookie: {}, user: "ann" })
  assert.equal(sessions.createSession({}, await sessions.get("a")).user, "ann")

  await nextCache(() => client).invalidate(["products"])
  await client.close()
  await node.close()

  assert.equal(await simulate({}, async ({ url }) => (await connect(url)).increment("visits")), 1)
  console.log("hello")
}

void main(...process.argv.slice(2))
