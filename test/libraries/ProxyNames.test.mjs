/**
 * How deploy/haproxy.cfg finds nodes by name and notices clients that have gone, with mocks of the
 * name server and the nodes.
 */
import { execFileSync, spawnSync } from "node:child_process"
import { createSocket } from "node:dgram"
import { once } from "node:events"
import { readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { connect } from "node:net"
import { join } from "node:path"
import { afterEach, describe, expect, it, onTestFinished } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "../process/Cluster.ts"
import { eventually } from "../process/Eventually.ts"
import { Program } from "../process/Program.ts"
import { SHIPPED } from "./recipes/Haproxy.mjs"

/** Each of three nodes is asked for three routes. */
const CHECKS_PER_ROUND = 9

const IPV6_LOOPBACK = [...Array(15).fill(0), 1]

/**
 * The reply to a query of DNS: the address 127.0.0.HOST, or without a host, an unknown name. With
 * `hasIpv6`, the name also has the address ::1, where no node listens.
 */
const replyTo = (query, { hasIpv6, host }) => {
  const end = query.indexOf(0, 12) + 5
  const type = query.readUInt16BE(end - 4)
  const address = type === 1 ? [127, 0, 0, host] : IPV6_LOOPBACK
  const isAnswered = host !== undefined && (type === 1 || hasIpv6)
  const header = [0x81, host ? 0x80 : 0x83, 0, 1, 0, Number(isAnswered), 0, 0, 0, 0]
  const answer = isAnswered
    ? [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 1, 0, address.length, ...address]
    : []
  return Buffer.from([...query.subarray(0, 2), ...header, ...query.subarray(12, end), ...answer])
}

const start = async (name, variables, records = { host: undefined, hasIpv6: false }) => {
  const [httpPort, port] = await freePorts(2)
  const mocks = { ...records, port, queries: 0, checks: { 1: 0, 2: 0 } }
  for (const host of [1, 2]) {
    const server = createServer((_, response) => response.end(String(++mocks.checks[host])))
    await once(server.listen(httpPort, `127.0.0.${host}`), "listening")
    onTestFinished(() => void server.close())
  }
  const dns = createSocket("udp4", (query, from) => {
    mocks.queries += 1
    dns.send(replyTo(query, mocks), from.port, from.address)
  })
  await once(dns.bind(0, "127.0.0.1"), "listening")
  onTestFinished(() => void dns.close())
  const file = join(temporaryFolder(), "haproxy.cfg")
  const text = readFileSync(SHIPPED, "utf8").replaceAll(/7180|6379/g, httpPort)
    .replace("parse-resolv-conf", `nameserver mock 127.0.0.1:${dns.address().port}`)
  writeFileSync(file, text)
  const environment = { N1: name, N2: name, N3: name, BIND: `127.0.0.1:${port}`, ...variables }
  const proxy = new Program(["-f", file], { command: "haproxy", environment })
  mocks.until = (holds) => eventually(async () => holds() || undefined, () => [proxy.output])
  return mocks
}

const canRun = process.env.CI || spawnSync("haproxy", ["-v"]).status === 0

describe.runIf(canRun)("HAProxy with names for the nodes", { timeout: 60_000 }, () => {
  afterEach(cleanUp)

  it.each([{}, { FOLLOW_DNS: "" }, { FOLLOW_DNS: "0" }])(
    "does not let the name server overrule /etc/hosts, with the variables %j",
    async (variables) => {
      const mocks = await start("ipv4@localhost", variables)
      await mocks.until(() => mocks.checks[1] + mocks.queries > CHECKS_PER_ROUND)
      expect(mocks.queries).toBe(0)
    }
  )

  it("refuses a value of FOLLOW_DNS that it does not know", () => {
    const hosts = { N1: "127.0.0.1", N2: "127.0.0.1", N3: "127.0.0.1", BIND: "127.0.0.1:1" }
    const { status, stderr } = spawnSync("haproxy", ["-c", "-f", SHIPPED], {
      env: { ...process.env, ...hosts, FOLLOW_DNS: "true" },
      encoding: "utf8"
    })
    expect([status, stderr]).toEqual([1, expect.stringContaining("FOLLOW_DNS to 1 or 0")])
  })

  it("follows a name that appears late and then moves, with FOLLOW_DNS", async () => {
    const mocks = await start("node.test", { FOLLOW_DNS: "1" })
    await mocks.until(() => mocks.queries > 0)
    for (const host of [1, 2]) {
      expect(mocks.checks[host]).toBe(0)
      mocks.host = host
      await mocks.until(() => mocks.checks[host] > CHECKS_PER_ROUND)
    }
  })

  it("takes the IPv4 address of a name that also has an IPv6 address, with FOLLOW_DNS", async () => {
    const mocks = await start("node.test", { FOLLOW_DNS: "1" }, { host: 1, hasIpv6: true })
    await mocks.until(() => mocks.checks[1] > CHECKS_PER_ROUND)
  })

  it.runIf(process.platform === "linux")(
    "probes a silent client after 300 s, as a node does",
    async () => {
      const mocks = await start("ipv4@localhost")
      await mocks.until(() => mocks.checks[1] > 0)
      const client = connect(mocks.port, "127.0.0.1")
      onTestFinished(() => void client.destroy())
      client.on("error", () => {}).write("GET / HTTP/1.1\r\nHost: node\r\n\r\n")
      await once(client, "data")
      const filter = `sport = :${mocks.port} and dport = :${client.localPort}`
      const minutes = await eventually(async () =>
        /keepalive,(\d+)min/.exec(execFileSync("ss", ["-tno", filter], { encoding: "utf8" }))?.[1]
      )
      expect(Number(minutes)).toBeLessThanOrEqual(5)
    }
  )
})
