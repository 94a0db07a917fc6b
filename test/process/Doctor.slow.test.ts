/** `raftcache doctor` against real clusters. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"
import * as TlsCluster from "./TlsCluster.ts"

afterEach(cleanUp)

/** In memory if possible, because a disk that is almost full is a problem for the command. */
const roomy = () => [temporaryFolder(existsSync("/dev/shm") ? "/dev/shm" : undefined)]

const doctor = async (port: number, flags: ReadonlyArray<string> = [], environment = {}) => {
  const program = new Program(["doctor", "--at", `127.0.0.1:${port}`, ...flags], { environment })
  const { code } = await program.ended
  return { code, text: program.standardOutput, first: program.standardOutput.split("\n")[0]! }
}

/** Repeats the command until its first line matches, because nodes take time to notice a change. */
const says = ({ redisPort }: Node, pattern: RegExp) => {
  let text = ""
  return eventually(async () => {
    const outcome = await doctor(redisPort)
    text = outcome.text
    return pattern.test(outcome.first) ? outcome : undefined
  }, () => [text])
}

describe("raftcache doctor", () => {
  it("says that all is well, then which node is down, then why there is no leader", async () => {
    const cluster = await Cluster.start({ parents: roomy() })
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
    const well = await says(
      n1,
      /^all is well: n\d is the leader, and 3 of 3 members were examined$/
    )
    assert.strictEqual(well.code, 0)
    assert.match(well.text, new RegExp(`^ +n3 +127.0.0.1:${n3.redisPort} +(leader|follower)$`, "m"))

    await n3.end("SIGKILL")
    assert.strictEqual((await says(n1, /^n[12] is the leader, but n3 is down: no answer/)).code, 1)

    await n2.end("SIGKILL")
    const lost = await says(
      n1,
      /^no leader: n2 and n3 cannot be reached, and an election needs 2 of 3/
    )
    assert.strictEqual(lost.code, 1)
    const json = await doctor(n1.redisPort, ["--json"])
    const { findings, members, ...rest } = JSON.parse(json.text)
    assert.deepStrictEqual(rest, { healthy: false, summary: lost.first, leader_id: "" })
    assert.deepInclude(findings[0], { check: "leader", severity: "problem" })
    assert.deepStrictEqual(members[2], {
      id: "n3",
      address: `127.0.0.1:${n3.redisPort}`,
      state: "down"
    })
    assert.strictEqual(json.code, 1)
  })

  it("waits until the cluster is healthy, and prints only the last result", async () => {
    const cluster = await Cluster.make({ parents: roomy() })
    const [n1, n2] = cluster.nodes as [Node, Node]
    const [unused] = await freePorts(1)
    const addresses = cluster.nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`)
    const dead = `127.0.0.1:${unused}`
    const at = [dead, ...addresses].join()
    const waiting = new Program(["doctor", "--at", at, "--wait", "10m", "--json"])
    await Promise.all([n1.start(), n2.start()])
    const late = await doctor(n1.redisPort, ["--wait", "1s"])
    assert.match(late.first, /n3 cannot be reached. A new cluster needs all its members/)
    assert.deepStrictEqual([late.code, waiting.hasEnded], [1, false])

    await cluster.complete()
    assert.strictEqual((await waiting.ended).code, 0)
    assert.isTrue(JSON.parse(waiting.standardOutput).healthy)
    const warnings = waiting.output.replace(waiting.standardOutput, "").split("\n").slice(0, -1)
      .map((line) => /message="(.*)"/.exec(line)![1]!)
    const skipped = (address: string, why: string) =>
      `--at: ${address} cannot serve the command: ${why}`
    const ofClosedPort = (address: string) => {
      const why = `no answer from ${address} (connect ECONNREFUSED ${address}). ` +
        "Check that a node serves Redis clients there"
      return [skipped(address, why), `--at: the cluster of ${address} is unknown: ${why}`]
    }
    // The last examination may have begun before a node listened, or before it had a leader.
    const early = addresses.flatMap((address) => [
      ...ofClosedPort(address),
      skipped(address, "no answer to PING within 3 s"),
      skipped(address, "no answer to a read within 3 s")
    ])
    // Each examination warns of the dead address, so an earlier one would repeat these warnings.
    assert.sameMembers(warnings.filter((each) => !early.includes(each)), ofClosedPort(dead))
  })

  it("does not wait for a password that is wrong, or for a time without a unit", async () => {
    const environment = { RAFTCACHE_REQUIREPASS: PASSWORD }
    const [node] = (await Cluster.make({ size: 1, program: { environment } })).nodes
    await node!.start()
    const refused = await doctor(node!.redisPort, ["--wait", "1h"], { RAFTCACHE_PASSWORD: "old" })
    assert.match(refused.first, /^cannot examine the cluster: .*--password-file/)
    for (const time of ["30", "1.5", "-1s"]) {
      assert.strictEqual((await doctor(node!.redisPort, [`--wait=${time}`])).code, 2, time)
    }
  })

  it("does not call the last node with the data down", async () => {
    const cluster = await Cluster.start()
    const [n1, n2, survivor] = cluster.nodes as [Node, Node, Node]
    // The survivor must have met both folders.
    for (const { id } of [n1, n2]) {
      await eventually(async () =>
        readFileSync(join(survivor.folder, "peers"), "utf8").includes(`"id":"${id}"`) || undefined
      )
    }
    await cluster.stop("SIGKILL")
    for (const { folder } of [n1, n2]) rmSync(folder, { recursive: true })
    await Promise.all(cluster.nodes.map((node) => node.start()))
    const at = cluster.nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`).join()
    const program = new Program(["doctor", "--at", at])
    assert.strictEqual((await program.ended).code, 1)
    assert.match(
      program.standardOutput,
      /^no leader: n1 and n2 have empty data folders, and only n3/
    )
    assert.notMatch(program.standardOutput, /\bdown\b/)
  })

  it("reports each setting that would change with the leader", async () => {
    const cluster = await Cluster.make({ parents: roomy() })
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
    const settings = {
      SYNC: "everysec",
      MAX_MEMORY: "10mb",
      MAX_MEMORY_POLICY: "allkeys-lru",
      SCRIPT_TIME_LIMIT: "5s",
      COMPARE_REPLICAS: "no"
    }
    const variables = Object.entries(settings).map(([name, value]) => [`RAFTCACHE_${name}`, value])
    await n1.start({ environment: { RAFTCACHE_SYNC: "always" } })
    await Promise.all([n2.start(), n3.start({ environment: Object.fromEntries(variables) })])
    await eventually(() =>
      n3.ask((client) => client.send("CONFIG", "SET", "maxmemory-samples", "9"))
    )
    await says(n1, /is the leader, but --sync differs: n1 has always, .* n3 has everysec/)
    assert.deepStrictEqual(
      (await doctor(n1.redisPort)).text.match(/\S+(?= differs.*same value)/g),
      [
        "--sync",
        "--max-memory",
        "--max-memory-policy",
        "maxmemory-samples",
        "--script-time-limit",
        "--compare-replicas"
      ]
    )
  })

  it("reports addresses in --at that belong to different clusters", async () => {
    const [one, other] = [await Cluster.start({ parents: roomy() }), await Cluster.start()]
    await says(one.nodes[0]!, /^all is well/)
    const [unused] = await freePorts(1)
    const checksAt = async (...nodes: ReadonlyArray<Node>) => {
      const ports = [unused, ...nodes.map(({ redisPort }) => redisPort)]
      const program = new Program([
        "doctor",
        "--json",
        "--at",
        ports.map((port) => `127.0.0.1:${port}`).join()
      ])
      await program.said(new RegExp(`the cluster of 127.0.0.1:${unused} is unknown`))
      return [(await program.ended).code, JSON.parse(program.standardOutput).summary]
    }
    assert.match((await checksAt(...one.nodes)).join(), /^0,all is well/)
    assert.match((await checksAt(...one.nodes, other.nodes[0]!)).join(), /^1,.* different clusters/)
  })

  it("reports a full cache that refuses writes, but not one that evicts", async () => {
    const flags = [
      "--max-memory",
      "1mb",
      "--max-memory-policy",
      "volatile-lru",
      "--http",
      "127.0.0.1:0"
    ]
    const cluster = await Cluster.start({ flags, parents: roomy() })
    const [node] = cluster.others(await cluster.agreed())
    const client = await node.connect()
    const [, url] = await node.program.said(/HTTP at (http:[\d/.:]+)/)
    const fill = async (...ttl: Array<string>) => {
      for (let key = 0; key < 60; key++) {
        await client.send("SET", `${key}`, "x".repeat(50_000), ...ttl)
      }
      return (await fetch(url!)).text()
    }
    assert.notInclude(await fill("EX", "999"), "out of memory")
    await says(node, /^all is well/)
    assert.include(await fill(), "out of memory")
    assert.strictEqual((await says(node, /out of memory/)).code, 1)
    await node.program.said(/ERROR.*out of memory/)
    // Another policy would evict sessions.
    assert.notMatch(node.program.output, /ERROR.*out of memory.*policy/)
  })

  it("finds all well after a failover and a rolling restart, which log no error", async () => {
    const cluster = await Cluster.start({ parents: roomy() })
    const programs = cluster.nodes.map(({ program }) => program)
    for (const [step, node] of [await cluster.agreed(), ...cluster.nodes].entries()) {
      await node.end(step === 0 ? "SIGKILL" : "SIGTERM")
      await node.start()
      programs.push(node.program)
      await says(node, /^all is well/)
    }
    for (const { output } of programs) assert.notInclude(output, "ERROR")
  })

  it("does not wait for a paused node, but names it", async () => {
    const cluster = await Cluster.start({ parents: roomy() })
    const leader = await cluster.agreed()
    const [paused] = cluster.others(leader)
    paused.program.pause()
    const named = new RegExp(`is the leader, but ${paused.id} .*: no answer from .* within 3 s$`)
    assert.strictEqual((await says(leader, named)).code, 1)
    paused.program.resume()
  })

  it("needs only the permissions that the docs name", async () => {
    const docs = readFileSync(new URL("../../docs/permissions.md", import.meta.url), "utf8")
    const rules = /^\| `raftcache doctor` .*/m.exec(docs)![0].replaceAll("\\", "").match(
      /\+[\w|]+/g
    )!
    const users = join(temporaryFolder(), "users")
    writeFileSync(users, textOf({ doctor: rules.join(" ") }))
    const { nodes } = await Cluster.make({ size: 2, parents: roomy(), flags: ["--users", users] })
    await Promise.all(nodes.map((node) => node.start()))
    await Promise.all(nodes.map(({ program }) => program.said(/serves requests/)))
    const login = { RAFTCACHE_PASSWORD: PASSWORD }
    const { first } = await doctor(nodes[0]!.redisPort, ["--user", "doctor"], login)
    assert.match(first, /^all is well.* 2 of 2 members/)
  })

  it("examines every member over TLS", async () => {
    const { caFile, client, cluster } = await TlsCluster.start(2)
    const flags = ["--json", "--tls-ca", caFile, ...TlsCluster.flagsOf(client)]
    const { text } = await doctor(cluster.nodes[0]!.redisPort, flags)
    const states = JSON.parse(text).members.map(({ state }: { state: string }) => state)
    assert.sameMembers(states, ["leader", "follower"], text)
  })

  it("finds a node with another timeout", async () => {
    const cluster = await Cluster.make({ size: 2, parents: roomy() })
    const [n1, n2] = cluster.nodes as [Node, Node]
    await Promise.all([
      n1.start(),
      n2.start({ environment: { RAFTCACHE_ELECTION_TIMEOUT: "900" } })
    ])
    await says(n1, /but --election-timeout differs: n1 has \d+, n2 has 900\./)
  })

  it("says that the password is wrong or missing", async () => {
    const program = { environment: { RAFTCACHE_REQUIREPASS: "right" } }
    const node = (await Cluster.make({ size: 1, parents: roomy(), program })).nodes[0]!
    await node.start()
    await node.program.said(/serves requests/)
    const wrong = await doctor(node.redisPort, [], { RAFTCACHE_PASSWORD: "wrong" })
    assert.match(wrong.first, /^cannot examine the cluster: WRONGPASS .* --password-file/)
    const missing = await doctor(node.redisPort)
    assert.match(missing.first, /^cannot examine the cluster: NOAUTH .* --password-file/)
    const right = await doctor(node.redisPort, [], { RAFTCACHE_PASSWORD: "right" })
    assert.deepStrictEqual([wrong.code, missing.code, right.code], [1, 1, 0])
  })

  it("says that nothing listens, also as JSON", async () => {
    const [port] = await freePorts(1)
    const { code, text } = await doctor(port!, ["--json"])
    const { healthy, summary } = JSON.parse(text)
    assert.deepStrictEqual([code, healthy], [1, false])
    assert.include(summary, `cannot examine the cluster: no answer from 127.0.0.1:${port}`)
  })
})
