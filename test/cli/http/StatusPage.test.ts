/** The HTML of the status page. test/process/Monitoring.slow.test.ts opens it in a browser. */
import { assert, describe, it } from "@effect/vitest"
import type { Sample } from "../../../src/cli/http/History.ts"
import * as StatusPage from "../../../src/cli/http/StatusPage.ts"
import type { Status } from "../../../src/node/Node.ts"
import { QUIET } from "../../node/Fakes.ts"

const statusOf = (id: string, other: string, leader: string | undefined): Status => ({
  ...QUIET,
  id,
  clusterId: "c",
  role: leader === id ? "Leader" : "Follower",
  term: 2,
  leader,
  lastIndex: 9,
  commitIndex: 9,
  appliedIndex: 8,
  snapshotIndex: 0,
  snapshotAtMillis: undefined,
  members: [id, other],
  connected: [id],
  membership: {
    index: 0,
    isJoint: false,
    members: [id, other].map((each, at) => ({
      id: each,
      address: `${each}:7101`,
      role: "Voter",
      behind: leader === id ? 1_200 * at : undefined
    }))
  }
})

const sample: Sample = {
  atMillis: 0,
  commandsPerSecond: 12_345,
  errorsPerSecond: 0,
  medianMicros: undefined,
  p99Micros: 2_048,
  hitPercent: 97.5,
  keys: 2_000,
  evictionsPerSecond: 3,
  usedBytes: 3 * 2 ** 20,
  residentBytes: 2 ** 30,
  newLeader: undefined
}

const render = (status: Status, samples: Array<Sample>, more = {}) =>
  StatusPage.render(
    status,
    { leader_id: status.leader ?? "", used_memory: "1000", ...more },
    samples
  )

const textOf = (page: string): string =>
  page.slice(page.indexOf("<main>")).replace(/(<[^>]*>|\s)+/g, " ")

describe("the status page", () => {
  it("of a leader shows the lag of each member, and a dead one as dead", () => {
    assert.include(
      textOf(render(statusOf("n1", "n2", "n1"), [])),
      "n1 this node leader ● up none n1:7101 n2 voter ✕ dead or cut off 1,200 entries n2:7101"
    )
  })

  it("of a new leader does not take the whole log for the lag of a dead member", () => {
    const status = { ...statusOf("n1", "n2", "n1"), lastIndex: 1_200 }
    assert.include(textOf(render(status, [])), "dead or cut off unknown n2:7101")
  })

  it("of another node shows only its own lag", () => {
    const text = textOf(render(statusOf("n1", "n2", undefined), []))
    assert.match(text, /^ No leader .* up 1 entry n1:7101 n2 .* known to the leader n2:7101/)
  })

  it("shows the latest values with their units, and axes that end at round values", () => {
    const text = textOf(render(statusOf("n1", "n2", "n1"), [sample]))
    assert.include(text, "commands/s 12.3 k errors/s 0 0 10 k 20 k")
    assert.include(text, "median – 99th percentile 2.05 ms 0 µs 2 ms 4 ms")
    assert.include(text, "keys 3 MiB process 1 GiB 0 B 512 MiB 1 GiB")
    assert.match(text, /hits 97.5 % 0 % 50 % 100 % .* keys 2 k .* keys\/s 3 /)
  })

  it("labels only the last of close elections", () => {
    const samples = [0, 60, 62].map((second) => ({
      ...sample,
      atMillis: 1_000 * second,
      newLeader: `at${second}`
    }))
    assert.include(
      textOf(render(statusOf("n1", "n2", "n1"), samples)),
      "k at0 at62 3 min"
    )
  })

  it.each(["leader", "follower"])("of a %s shows that the store is full", (state) => {
    const pageWith = (maxmemory_policy: string) =>
      textOf(
        render(statusOf("n1", "n2", "n1"), [], {
          state,
          maxmemory_effective: "1024",
          maxmemory_policy
        })
      )
    assert.match(pageWith("noeviction"), /Problem: the keys take 98% .* of a limit of 1 KiB/)
    assert.notInclude(pageWith("allkeys-lru"), "the keys take")
  })

  it("says why there is no leader", () => {
    assert.include(
      textOf(render(statusOf("n1", "n2", undefined), [])),
      "Problem: no leader: n2 cannot be reached"
    )
  })

  it("shows names as text", () => {
    const name = `"'><b-old>&`
    const page = render(statusOf(name, name, name), [{ ...sample, newLeader: name }])
    assert.notInclude(page, "<b-old")
    assert.include(page, "<title>&#34;&#39;&#62;&#60;b-old&#62;&#38;: ")
  })
})
