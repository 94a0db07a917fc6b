/**
 * A log entry that crashed every node of version fcb4abf, and again at each restart: a transaction
 * of 520 GETs of 8 MiB. Version fcb4abf wrote the folder. Its log is compressed, because 8 MiB of
 * it are zeros.
 */
import { afterEach, assert, it } from "@effect/vitest"
import { copyFileSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { gunzipSync } from "node:zlib"
import { cleanUp, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { Refusal } from "./RespClient.ts"

afterEach(cleanUp)

const LOG = "000000000001.log"

const unpacked = (): string => {
  const from = join(import.meta.dirname, "../folders/fcb4abf-large-answer")
  const to = temporaryFolder()
  for (const file of ["identity", "peers"]) copyFileSync(`${from}/${file}`, `${to}/${file}`)
  writeFileSync(`${to}/${LOG}`, gunzipSync(readFileSync(`${from}/${LOG}.gz`)))
  return to
}

it("a node whose log has a transaction with a reply of 4 GiB starts with all keys", async () => {
  const [port, redisPort] = await freePorts(2)
  const node = new Node("n1", redisPort!, unpacked(), ["--peers", `n1=127.0.0.1:${port}`])
  await node.start()
  const client = await node.connect()
  // Wait until it is the leader.
  while (await client.send("GET", "before") instanceof Refusal) continue
  const requests = ["GET before", "GET within", "GET after", "STRLEN big", "HGETALL h", "DBSIZE"]
  assert.deepStrictEqual(
    await client.sendAll(requests.map((request) => request.split(" "))),
    ["1", "2", "3", 8 * 1024 * 1024, ["f1", "v1", "f2", "v2"], 5]
  )
  client.close()
})
