/** What `raftcache doctor` makes of the reports of the members. */
import { assert, describe, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import * as Diagnosis from "../../../src/cli/doctor/Diagnosis.ts"
import type { Member, Report } from "../../../src/cli/doctor/Examination.ts"
import * as MetricChecks from "../../../src/cli/doctor/MetricChecks.ts"

const silent = (id: string, failure?: string): Member => ({
  id,
  isVoter: true,
  address: failure === undefined ? undefined : `${id}:6379`,
  report: undefined,
  failure
})

/** By default, a sound member of a cluster that n1 leads. */
const member = (id: string, info: Report["info"] = {}, rest: Partial<Report> = {}): Member => ({
  ...silent(id),
  address: `${id}:6379`,
  report: {
    info: {
      state: id === "n1" ? "leader" : "follower",
      leader_id: "n1",
      current_term: "2",
      raftcache_version: "0.2.0",
      ...info
    },
    unconnected: [],
    clockOffset: { min: -5, max: 5 },
    readFailure: undefined,
    ...rest
  }
})

const leaderless = (id: string, unconnected: ReadonlyArray<string>, info = {}): Member =>
  member(id, { state: "precandidate", leader_id: "", ...info }, { unconnected })

const findingsOf = (...members: ReadonlyArray<Member>): ReadonlyArray<string> =>
  Diagnosis.of(members).findings.map(({ check, severity }) => `${severity} ${check}`)

describe("the reason for no leader", () => {
  it.each<[string, ReadonlyArray<Member>]>([
    ["n2 and n3 cannot be reached", [leaderless("n1", ["n2", "n3"]), silent("n2"), silent("n3")]],
    ["n2 cannot be reached, and an election needs 2 of 2", [
      leaderless("n1", ["n2"]),
      silent("n2"),
      { ...leaderless("n3", ["n2"]), isVoter: false }
    ]],
    ["n3 cannot be reached. A new cluster needs all its members", [
      leaderless("n1", ["n3"], { current_index: "0" }),
      leaderless("n2", ["n3"], { current_index: "0" }),
      silent("n3")
    ]],
    ["n1 and n2 have empty data folders, and only n3 may have the data", [
      leaderless("n1", ["n3"], { current_index: "0" }),
      leaderless("n2", ["n3"], { current_index: "0" }),
      leaderless("n3", ["n1", "n2"], { current_index: "9" })
    ]],
    ["n1 and n2 run, but none is connected to a quorum", [
      leaderless("n1", ["n2", "n3"]),
      leaderless("n2", ["n1", "n3"]),
      silent("n3")
    ]],
    ["n1 may have lost entries in a power cut, so an election needs all voters. Start n3", [
      leaderless("n1", ["n3"], { may_lack_entries: "1" }),
      leaderless("n2", ["n3"]),
      silent("n3")
    ]],
    ["an election needs n2, whose connections are open but silent", [
      leaderless("n1", ["n3"]),
      silent("n2", "no answer"),
      silent("n3")
    ]],
    ["no member has connected to n4", [{ ...leaderless("n4", []), isVoter: false }]],
    ["a quorum is connected", [leaderless("n1", []), leaderless("n2", [])]]
  ])("can be that %s", (reason, members) => {
    assert.include(Diagnosis.of(members).summary, `no leader: ${reason}`)
  })
})

describe("with a leader, the diagnosis", () => {
  it("finds nothing in a sound cluster", () => {
    assert.isEmpty(findingsOf(member("n1"), member("n2")))
  })

  it("names the leader of the highest term, and a node that is cut off from it", () => {
    const cut = member("n1", { current_term: "1" }, { unconnected: ["n2"] })
    const members = [cut, member("n2", { leader_id: "n2" })]
    assert.match(Diagnosis.of(members).summary, /^n2 is the leader, but n1 has no connection to n2/)
    assert.deepStrictEqual(findingsOf(...members), ["problem connection", "problem follows"])
  })

  it("does not call a member down that another one is connected to", () => {
    assert.deepStrictEqual(findingsOf(member("n1"), silent("n2", "refused")), ["problem clients"])
    assert.deepStrictEqual(findingsOf(member("n1"), silent("n2")), ["note unexamined"])
    assert.match(
      Diagnosis.of([member("n1"), silent("n2")]).summary,
      /^all is well.* 1 of 2 members/
    )
  })

  it("does not compare a setting that a member does not report", () => {
    assert.isEmpty(findingsOf(member("n1", { log_sync_as_leader: "always" }), member("n2")))
  })

  it("names a leader that has not raised the feature level, and what to do", () => {
    const { summary } = Diagnosis.of([member("n1"), member("n2", { awaits_feature_level: "1" })])
    assert.match(summary, /n2 serves no requests, because the leader n1 .* raftcache transfer n2$/)
  })

  it("finds clocks that differ, but does not take a slow answer for that", () => {
    const clock = (min: number, max: number) => member("n2", {}, { clockOffset: { min, max } })
    assert.isEmpty(findingsOf(member("n1"), clock(0, 2_900)))
    assert.include(
      Diagnosis.of([member("n1"), clock(-2_100, -2_005)]).summary,
      "n1 is at least 2.0 s ahead"
    )
  })

  it("warns against replacing a member that runs apart from the leader", () => {
    const members = [member("n1", {}, { unconnected: ["n2"] }), leaderless("n2", ["n1"])]
    assert.match(Diagnosis.of(members).summary, /but n2 runs .* only copy of the data/)
  })

  it("finds a node in --at that is no member, or that runs twice", () => {
    const own = { node_id: "n1", dbid: "c1", process_id: "7", tcp_port: "6379" }
    const summaryWith = (info: object) =>
      Diagnosis.of([member("n1", own)], undefined, [
        { at: { host: "alias", port: 1 }, clusterId: "c1", info: { ...own, ...info } }
      ]).summary
    assert.include(summaryWith({}), "all is well")
    assert.include(summaryWith({ node_id: "n3" }), "n3 runs at alias:1, but is not a member")
    assert.include(summaryWith({ process_id: "8" }), "n1 runs both at alias:1 and at n1:6379")
  })

  it("notes memory limits that differ more than those of equal machines", () => {
    const limits = (...all: Array<string>) =>
      findingsOf(...all.map((bytes, at) => member(`n${at + 1}`, { maxmemory_effective: bytes })))
    assert.isEmpty(limits("1000", "990"))
    assert.deepStrictEqual(limits("1000", "500"), ["note memory-limit"])
  })

  it("finds nodes whose patterns of evictable keys differ", () => {
    const members = [member("n1", { evictable: "page:*" }), member("n2", { evictable: "none" })]
    assert.include(Diagnosis.of(members).summary, "--evictable differs: n1 has page:*, n2 has none")
  })

  it.each([{ out_of_memory: "1" }, { used_memory: "95", maxmemory_effective: "100" }])(
    "names raftcache keys and --evictable if the cluster is full: %j",
    (info) => {
      const { summary } = Diagnosis.of([member("n1", { ...info, maxmemory_policy: "noeviction" })])
      assert.match(summary, /--evictable.*"raftcache keys"/)
    }
  )

  it("finds a failed read and another version", () => {
    const other = member("n2", { raftcache_version: "0.1.0" }, { readFailure: "TRYAGAIN" })
    assert.deepStrictEqual(findingsOf(member("n1"), other), ["problem reads", "problem version"])
  })

  it("finds a certificate that has less than 14 days left", () => {
    const endingIn = (days: number) =>
      member("n1", { tls_certificate_expiry: String(Date.now() / 1_000 + days * 86_400) })
    assert.deepStrictEqual(findingsOf(endingIn(13)), ["problem certificate"])
    assert.isEmpty(findingsOf(endingIn(15)))
  })

  const limited = { used_memory: "95", maxmemory_effective: "100", maxmemory_policy: "noeviction" }

  it.each<[string, Report["info"], Report["info"]]>([
    ["problem disk", { disk_free_bytes: "9", disk_size_bytes: "100" }, { disk_free_bytes: "10" }],
    ["problem disk", { disk_free_inodes: "9", disk_inodes: "100" }, { disk_free_inodes: "10" }],
    ["problem disk", { disk_free_inodes: "0", disk_inodes: "40" }, { disk_inodes: "0" }],
    ["problem memory", limited, { maxmemory_effective: "0" }],
    ["problem memory", limited, { maxmemory_policy: "allkeys-lru" }],
    [
      "problem memory",
      { ...limited, used_memory_reloadable: "4" },
      { used_memory_reloadable: "6" }
    ],
    [
      "problem memory",
      { ...limited, maxmemory_policy: "volatile-lru", db0: "keys=9,expires=0" },
      { db3: "keys=9,expires=9" }
    ],
    ["problem memory", { out_of_memory: "1" }, { out_of_memory: "0" }],
    ["problem max-clients", { connected_clients: "9", maxclients: "9" }, { maxclients: "10" }],
    ["problem disk-stall", { disk_wait_seconds: "5" }, { disk_wait_seconds: "0.2" }],
    [
      "problem lag",
      { member_n2: "connected=1,behind=10001" },
      { member_n2: "connected=1,behind=9" }
    ],
    [
      "note elections",
      { leader_changes: "6", uptime_in_seconds: "60" },
      { uptime_in_seconds: "1800" }
    ],
    [
      "note slow-disk",
      { sync_percentiles_usec: "p50=1,p99=131072" },
      { sync_percentiles_usec: "p99=9,p99.9=131072" }
    ],
    [
      "note pauses",
      { event_loop_delay_percentiles_usec: "p99=131072" },
      { event_loop_delay_percentiles_usec: "p99=9" }
    ],
    ["problem overload", { overloaded: "1" }, { overloaded: "0" }],
    ["note refused-writes", { overload_refusals: "1" }, { overload_refusals: "0" }],
    ["note unknown-writes", { unknown_writes: "1" }, { unknown_writes: "0" }],
    ["note snapshots", { snapshots_failed: "1" }, { snapshots_failed: "0" }]
  ])("has the %s for %j, but not with %j", (finding, bad, mended) => {
    assert.deepStrictEqual(findingsOf(member("n1", bad)), [finding])
    assert.isEmpty(findingsOf(member("n1", { ...bad, ...mended })))
  })

  it("names a member that cannot catch up before its failed read, with both rates", () => {
    const leader = member("n1", { slow_member_n2: "taken=2460000,written=31000000" })
    assert.include(
      Diagnosis.of([leader, member("n2", {}, { readFailure: "it is behind" })]).summary,
      "n2 cannot catch up: it replicates only 2.5 MB/s, and clients write 31 MB/s"
    )
  })

  it("names the command that replaces a leader whose links are congested", () => {
    const { summary } = Diagnosis.of([member("n1", { heartbeat_delay_seconds: "1.24" })])
    assert.match(summary, /n1 are congested: .* 1\.2 s .* raftcache transfer ID/)
    assert.isEmpty(findingsOf(member("n1", { heartbeat_delay_seconds: "0" })))
  })

  it("names a stalled disk before its consequences", () => {
    const stall = { disk_wait_seconds: "9" }
    assert.match(Diagnosis.of([leaderless("n1", [], stall)]).summary, /^no leader: the disk of n1/)
    const follower = member("n2", stall, { readFailure: "it is behind" })
    assert.match(Diagnosis.of([member("n1"), follower]).summary, /but the disk of n2 is stalled/)
  })

  it("notes a reset of the log's time once, even if only a follower remembers it", () => {
    const [forgetful, older] = [member("n1", { log_time_reset_seconds: "0" }), member("n2")]
    const { findings } = Diagnosis.of([
      forgetful,
      older,
      member("n3", { log_time_reset_seconds: "86399.5" })
    ])
    assert.deepStrictEqual(findings.map(({ severity }) => severity), ["note"])
    assert.match(findings[0]!.message, /set back by 86400 s .* Delete such keys/)
    assert.isEmpty(findingsOf(forgetful, older))
  })

  it.each(["accept", "send"])("names a peer port at %s first, but as no problem", (mode) => {
    // A node of 0.12.0 does not report its mode.
    const members = [
      member("n1", { peer_protection: "require" }),
      member("n2", { peer_protection: mode }),
      member("n3")
    ]
    assert.match(
      Diagnosis.of(members).summary,
      /^n1 is the leader, but .* peer port of n2 can read/
    )
    assert.deepStrictEqual(findingsOf(...members), ["note cluster-tls"])
    assert.match(
      Diagnosis.of([...members, member("n4", { overloaded: "1" })]).summary,
      /overloaded/
    )
  })

  it("notes a peer port without a secret, unless it is on a loopback address", () => {
    const open = member("n1", { peer_protection: "none" })
    assert.deepStrictEqual(findingsOf(open), ["note cluster-secret"])
    assert.isEmpty(findingsOf(member("n1", { peer_protection: "loopback" })))
  })

  it("has the limits of the alert rules", () => {
    const rules = readFileSync(new URL("../../../deploy/alerts.yml", import.meta.url), "utf8")
    const { DISK_FREE_SHARE, ELECTIONS, LAG_ENTRIES, MEMORY_SHARE, SLOW_MILLIS } = MetricChecks
    assert.include(rules, `time() < ${MetricChecks.CERTIFICATE_DAYS} * 86400\n`)
    assert.include(rules, `lag_entries > ${LAG_ENTRIES} `)
    assert.include(rules, `disk_free_bytes < ${DISK_FREE_SHARE} *`)
    assert.include(rules, `disk_free_inodes < ${DISK_FREE_SHARE} *`)
    assert.include(rules, `used_bytes > ${MEMORY_SHARE} *`)
    assert.include(rules, `_seconds_bucket[5m])) > ${SLOW_MILLIS / 1_000}\n`)
    assert.include(rules, `changes_total[${ELECTIONS.seconds / 60}m])) > ${ELECTIONS.count}\n`)
  })
})
