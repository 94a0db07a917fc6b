/** Loops of direct reads, which wait for nothing, in applications with embedded nodes. */
import { afterEach, assert, describe, it } from "vitest"
import { cleanUp } from "./Cluster.ts"
import type { Member } from "./Embedded.ts"
import { APIS, startEmbedded } from "./Embedded.ts"

const ELECTION_MILLIS = 1_000

/** Longer than the longest election timeout. */
const LOOP_MILLIS = 2.5 * ELECTION_MILLIS

const termOf = async (member: Member) => (await member.ask<{ term: number }>("status")).term

describe.each(APIS)("a loop of direct reads with %s", (api) => {
  afterEach(cleanUp)

  it("causes no election, and sees the write that it waits for", async () => {
    const { followers, leader } = await startEmbedded(api, { electionTimeout: ELECTION_MILLIS })
    const [reader, writer] = followers as [Member, Member]
    await leader.ask("fill", { operation: "set", prefix: "k" })
    const term = await termOf(leader)

    for (const reads of ["stale", "lease"]) {
      await leader.ask("measure", { operation: "get", prefix: "k", reads, millis: LOOP_MILLIS })
    }

    const loops = [[leader, "lease"], [reader, "stale"], [reader, "local"]] as const
    for (const [member, reads] of loops) {
      const key = `flag:${reads}`
      const polled = member.ask("poll", { key, reads })
      await member.program.said(new RegExp(`polls ${key}`))
      await writer.ask("each", { operation: "set", keys: [key] })
      await polled
    }

    assert.deepStrictEqual(await Promise.all([leader, ...followers].map(termOf)), [
      term,
      term,
      term
    ])
  }, 120_000)
})
