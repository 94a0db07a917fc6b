/** The recipes of docs/recovery.md for wrong clocks, rotten files and defects. */
import { afterEach, describe, expect, it } from "@effect/vitest"
import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { cleanUp, Cluster, Node, raftInfo, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import * as Http from "./Http.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const DEFECTIVE = {
  environment: { NODE_OPTIONS: `--require "${join(import.meta.dirname, "Defects.cjs")}"` }
}

/** No election may change the roles that a test relies on. */
const flags = ["--election-timeout", "1500", ...Http.ANY_PORT]

const run = async (line: string, options = {}) => {
  const program = new Program(line.split(" "), options)
  return { ...await program.ended, text: program.output }
}

const at = ({ redisPort }: Node) => `--at 127.0.0.1:${redisPort}`

const send = async (node: Node, ...words: ReadonlyArray<string>) => {
  const client = await node.connect()
  return client.send(...words).finally(() => client.close())
}

const until = (holds: () => Promise<boolean>) => eventually(async () => await holds() || undefined)

const setClock = async (node: Node, isAhead: boolean) => {
  void node.program.signal("SIGUSR2")
  await until(async () => {
    const [seconds] = await send(node, "TIME") as Array<string>
    const info = String(await send(node, "INFO"))
    const ownSeconds = Number(seconds) + Number(/clock_error_seconds:(.*)/.exec(info)![1])
    return ownSeconds > Date.now() / 1_000 + 3_600 === isAhead
  })
}

const rot = ({ folder }: Node, suffix: string) => {
  const file = join(folder, readdirSync(folder).sort().findLast((name) => name.endsWith(suffix))!)
  const bytes = readFileSync(file)
  bytes[bytes.length >> 1]! ^= 1
  writeFileSync(file, bytes, { flag: "r+" })
}

/** A cluster whose n3 has the defects. */
const withOddNode = async (leaderId: string) => {
  const cluster = await Cluster.make({ flags })
  const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
  await Promise.all([n1.start(), n2.start(), n3.start(DEFECTIVE)])
  await cluster.compare()
  await until(async () => {
    await send(n1, "RAFT", "TRANSFER", leaderId)
    return (await cluster.agreed()).id === leaderId
  })
  return { cluster, n1, n3 }
}

describe("a clock that is a day ahead", () => {
  it("expires nothing at a leader whose peers agree", async () => {
    const { n1, n3 } = await withOddNode("n3")
    await send(n3, "SET", "session", "ann", "EX", "3600")
    await setClock(n3, true)
    await n3.program.said(/clock of this machine is 8640. s ahead of the clocks of a majority/)
    const [seconds] = await send(n3, "TIME") as Array<string>
    expect(Math.abs(Number(seconds) - Date.now() / 1_000)).toBeLessThan(3_600)
    expect((await run(`doctor ${at(n1)}`)).text).toMatch(
      /clock of n3 is at least 86\d+\.\d s ahead/
    )
    await send(n3, "SET", "lock", "mine", "PX", "50")
    expect(await send(n3, "RAFT", "READ", "STALE", "GET", "session")).toBe("ann")
    await until(async () => await send(n1, "GET", "lock") === null)
  })

  it("stops expiry on a single node, which reset-time repairs at once", async () => {
    const [node] = (await Cluster.start({ size: 1, program: DEFECTIVE })).nodes as [Node]
    await setClock(node, true)
    await send(node, "SET", "any", "1")
    await setClock(node, false)
    await node.program.said(/log's time is 86\d+ s ahead.*raftcache reset-time/)
    expect((await run(`doctor ${at(node)}`)).text).toMatch("run: raftcache reset-time")
    expect((await run(`reset-time ${at(node)}`)).text).toMatch(/back by 86\d+ s\n.*expire too late/)
    await send(node, "SET", "lock", "mine", "PX", "50")
    await until(async () => await send(node, "GET", "lock") === null)
    expect((await run(`reset-time ${at(node)}`)).text).toMatch("nothing was changed")
  })

  it("lets keys expire again without an operator, after it is corrected", async () => {
    const [node] = (await Cluster.start({ size: 1, program: DEFECTIVE })).nodes as [Node]
    await setClock(node, true)
    await send(node, "SET", "any", "1")
    await setClock(node, false)
    await node.program.said(/log's time is no longer ahead/)
    await send(node, "SET", "code", "123456", "PX", "50")
    await until(async () => await send(node, "GET", "code") === null)

    const noted = { code: 0, text: expect.stringMatching(/note: .* set back by 86\d{3} s.*Delete/) }
    expect(await run(`doctor --wait 30s ${at(node)}`)).toMatchObject(noted)
    await node.end("SIGTERM")
    await node.start()
    expect(await run(`doctor --wait 30s ${at(node)}`)).toMatchObject(noted)
  })
})

describe("a replica that differs", () => {
  it("is outvoted, and its key is found and deleted", async () => {
    const { cluster, n1, n3 } = await withOddNode("n3")
    await send(n1, "EVAL", "redis.call('mset', 'odd', math.sqrt(1764), 'even', 1)", "0")
    expect(await run(`doctor --compare ${at(n1)}`))
      .toMatchObject({ code: 1, text: expect.stringMatching("the data of n3 differ") })
    for (const { program } of cluster.nodes) await program.said(/the data of n3 differ/)
    await n3.program.said(/transferred leadership/)
    expect(await Http.get(n3, "/readyz")).toEqual([503, expect.stringMatching("n3 differ")])

    await send(n1, "RAFT", "SNAPSHOT")
    await send(n3, "SET", "later", "1")
    const index = await send(n3, "RAFT", "SNAPSHOT")
    const [ours, theirs] = await Promise.all(
      [n1, n3].map(async ({ folder }) =>
        (await run(`wal keys --data ${folder} --to ${index}`)).text.split("\n")
      )
    )
    expect(theirs!.filter((line) => !ours!.includes(line))).toEqual([
      expect.stringMatching(/^db0 "odd"/)
    ])
    await send(n1, "DEL", "odd")
    expect((await run(`doctor --compare ${at(n1)}`)).text).toMatch(/n1, n2, n3 .* the data agree/)
    await Http.answers(n3, "/readyz", "ok\n")
  })

  it("waits for no verdict that the leader did not need, honours no kill, and is replaced", async () => {
    const { cluster, n1, n3 } = await withOddNode("n1")
    await send(n1, "EVAL", "string.rep('x', math.sqrt(1764)) redis.call('set', 'k', 'v')", "0")
    await n1.program.said(/the data of n3 differ/)
    await send(n1, "SCRIPT", "KILL")
    const { commit_index: kill } = await eventually(() => n1.ask(raftInfo))
    await until(async () => Number((await n3.ask(raftInfo))?.["commit_index"]) >= Number(kill))
    expect(await send(n3, "GET", "k")).toMatchObject({
      message: expect.stringMatching(/^TRYAGAIN.*counted a script/)
    })
    expect((await run(`doctor ${at(n1)}`)).text).not.toMatch("SCRIPT KILL")
    await (await cluster.joining("n4", n1, "--replaces n3")).start()
    await n1.program.said(/the replicas agree again/)
  })
})

describe("a rotten file", () => {
  it("is replaced when a follower needs it, which is not blamed", async () => {
    const cluster = await Cluster.start({ flags })
    const leader = await cluster.leader()
    const [behind] = cluster.others(leader)
    await behind.end("SIGTERM")
    for (let count = 0; count < 7; count++) await send(leader, "SET", "k", "x".repeat(7 << 20))
    await send(leader, "RAFT", "SNAPSHOT")
    rot(leader, ".snapshot")
    await behind.start()
    await until(async () => await send(behind, "STRLEN", "k") === 7 << 20)
    expect(leader.program.output).toMatch(/snapshot in the data folder .* is damaged/)
    expect(behind.program.output).not.toMatch("damaged")
  })

  it("of an idle node is mended by a backup, so that the node starts again", async () => {
    const cluster = await Cluster.start({ size: 1 })
    const [node] = cluster.nodes as [Node]
    await node.raised()
    await send(node, "SET", "k", "v".repeat(10_000))
    await send(node, "RAFT", "SNAPSHOT")
    for (const suffix of [".log", ".snapshot"]) rot(node, suffix)
    expect((await run(`wal verify --data ${node.folder}`)).text).toMatch("Do not stop it")
    expect((await run(`backup ${temporaryFolder()}/backup ${at(node)}`)).code).toBe(0)
    expect((await run(`wal verify --data ${node.folder}`)).code).toBe(0)
    await node.end("SIGKILL")
    await cluster.complete()
    expect(await send(node, "STRLEN", "k")).toBe(10_000)
  })
})

describe("an entry that stops every node", () => {
  const LONG = "for _ = 1, 2e7 do end"

  it.each([["throws", 4242], ["kills", 4343]])("is found and left out if it %s", async (how, x) => {
    const [node] = (await Cluster.start({ size: 1, program: DEFECTIVE })).nodes as [Node]
    await node.raised()
    const covered = await send(node, "RAFT", "SNAPSHOT")
    // The verdict of the first script follows the second one, which gets none.
    const scripts = [`${LONG} redis.call('set', 'kept', 1)`, `${LONG} math.sqrt(${x})`]
    const requests = [...scripts.map((each) => ["EVAL", each, "0"]), ["SET", "lost", "1"]]
    await (await node.connect()).sendAll(requests).catch(() => {})
    await node.program.ended

    const { text: replayed } = await run(`wal replay --data ${node.folder}`, DEFECTIVE)
    const [, index] = [...replayed.matchAll(/^entry (\d+) +EVAL/gm)][1]!
    expect(replayed).not.toMatch("lost")
    const named = /entry (\d+) of the log \(EVAL\) .*\nRangeError: a defect\n +at Math.sqrt/
    expect(named.exec(node.program.output)?.[1]).toBe(how === "throws" ? index : undefined)
    expect((await run(`wal inspect --data ${node.folder}`)).text).toMatch(`bytes  SET "lost"\n`)
    const recover = `recover --data ${node.folder} --to ${node.folder}-new --force --before`
    expect((await run(`${recover} ${covered}`)).text).toMatch("the snapshot of this node covers")
    const { text } = await run(`${recover} ${index}`)
    expect(text).toMatch(new RegExp(`leaves out the entries from ${index} on, \\d in all`))
    const listen = /--listen \S+/.exec(text)![0].split(" ")
    const recovered = new Node("n1", node.redisPort, `${node.folder}-new`, listen, DEFECTIVE)
    await recovered.start()
    expect(await send(recovered, "MGET", "kept", "lost")).toEqual(["1", null])
  })
})

it("a long script leaves a node ready, but not one that starts meanwhile", async () => {
  const cluster = await Cluster.start({ flags })
  const leader = await cluster.leader()
  for (const { program } of cluster.nodes) await program.said(/this node serves requests/)
  void send(leader, "EVAL", "while true do end", "0").catch(() => {})
  await leader.program.said(/a script is running/)
  await Promise.all(cluster.nodes.map((node) => Http.answers(node, "/readyz", "ok\n")))
  const [late] = cluster.others(leader)
  await late.end("SIGKILL")
  await late.start()
  await late.program.said(/a script is running/)
  expect((await Http.get(late, "/readyz"))[0]).toBe(503)
})

describe("a mistaken FLUSHALL", () => {
  const VALUE = "x".repeat(100_000)

  it.each([10, 800])("of %i keys is taken back, although the cache is refilled", async (keys) => {
    const [node] = (await Cluster.start({ size: 1 })).nodes as [Node]
    const client = await node.connect()
    const fill = async (prefix: string, count: number) => {
      for (let at = 0; at < count; at++) await client.send("SET", `${prefix}${at % keys}`, VALUE)
    }
    await fill("old", keys)
    await client.send("FLUSHALL")
    await fill("new", 1_000)
    await node.end("SIGTERM")
    const { text } = await run(`wal inspect --data ${node.folder} --lines 5000000`)
    const [entry] = /\d+(?=.*FLUSHALL)/.exec(
      text.split("\n").find((line) => /FLUSHALL/.test(line))!
    )!
    const to = join(temporaryFolder(), "new")
    const recover = `recover --data ${node.folder} --to ${to} --before ${entry} --force`
    expect((await run(recover)).code).toBe(0)
    expect((await run(`wal keys --data ${to}`)).text.match(/old\d+|new\d+/g)?.toSorted())
      .toEqual(Array.from({ length: keys }, (_, at) => `old${at}`).toSorted())
  })
})
