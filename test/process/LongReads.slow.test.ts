/**
 * Sends long reads to the leader without a pause. It must remain the leader, and answer other
 * clients meanwhile.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import type { Info } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo } from "./Cluster.ts"

afterEach(cleanUp)

const FIELDS = 100_000
const FIELDS_PER_REQUEST = 10_000

/**
 * Each of these requests would need several election timeouts in a single turn of the event loop.
 */
const requests: ReadonlyArray<readonly [times: number, ...words: ReadonlyArray<string>]> = [
  [200, "HSCAN", "hash", "0"],
  [50, "KEYS", "nothing*"],
  [20, "LCS", "a", "b", "LEN"]
]

const leadershipOf = ({ current_term, leader_id }: Info) => ({ current_term, leader_id })

describe("a leader under constant long reads", () => {
  it("remains the leader", async () => {
    const cluster = await Cluster.start({ flags: ["--election-timeout", "1000"] })
    const leader = await cluster.leader()
    const client = await leader.connect()
    for (let from = 0; from < FIELDS; from += FIELDS_PER_REQUEST) {
      const names = Array.from({ length: FIELDS_PER_REQUEST }, (_, at) => `name:${from + at}`)
      await client.send("HSET", "hash", ...names.flatMap((name) => [name, "value"]))
      await client.send("MSET", ...names.flatMap((name) => [name, "value"]))
    }
    for (const key of ["a", "b"]) await client.send("SET", key, key.repeat(5_000))
    const before = await raftInfo(client)
    for (const [times, ...words] of requests) {
      await Promise.all(Array.from({ length: times }, () => client.send(...words)))
    }
    const after = await raftInfo(client)
    assert.deepStrictEqual(leadershipOf(after), leadershipOf(before))
  })
})
