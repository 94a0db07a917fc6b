/** A first start founds exactly one cluster, or says what is missing. */
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, describe, expect, it } from "vitest"
import { open } from "../../src/promise/index.ts"
import { cleanUp, Cluster, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const addresses = async (count: number) =>
  (await freePorts(count)).map((port) => `127.0.0.1:${port}`)

const nodeOf = async (id: string, flags: ReadonlyArray<string>, folder = temporaryFolder()) =>
  new Node(id, (await freePorts(1))[0]!, folder, flags)

const send = (node: Node, ...words: Array<string>) =>
  eventually(() => node.ask((client) => client.send(...words)))

const failureOf = async (program: Program) => {
  expect((await program.ended).code).toBe(1)
  return program.output
}

const secretFlags = (letter: string) => {
  const file = join(temporaryFolder(), "secret")
  writeFileSync(file, letter.repeat(32))
  return ["--cluster-secret-file", file]
}

/** A cluster that has begun with n1, and has grown by n2. Then n1 has lost its folder. */
const grown = async (flags: ReadonlyArray<string> = []) => {
  const cluster = await Cluster.start({ size: 1, flags })
  const [first, second] = [cluster.nodes[0]!, await cluster.joining("n2", cluster.nodes[0]!)]
  await second.start()
  await second.program.said(/serves requests/)
  await first.end("SIGKILL")
  rmSync(first.folder, { recursive: true })
  return { first, second }
}

describe("the first node of a cluster that has grown, without its folder", () => {
  it.each(["none", "accept", "require"])("creates nothing, with the secret: %s", async (mode) => {
    const { first } = await grown(
      mode === "none" ? [] : [...secretFlags("a"), "--cluster-tls", mode]
    )
    const output = await failureOf(first.launch())
    expect(output).toMatch(/has no data, but n2 dials n1 as a member of another cluster/)
    expect(output).not.toMatch(/for Redis clients/)
    expect(existsSync(first.folder)).toBe(false)
  })

  it("stops at a later call, and starts again only when an operator has decided", async () => {
    const { first, second } = await grown()
    await second.end("SIGKILL")
    await first.start()
    expect(await send(first, "SET", "order", "paid")).toBe("OK")
    await second.start()
    const advice = /n2 then dialled it as a member of another cluster.*delete the file "replaced"/
    expect(await failureOf(first.program)).toMatch(advice)
    await second.end("SIGKILL")
    expect(await failureOf(first.launch())).toMatch(advice)

    rmSync(join(first.folder, "replaced"))
    await Promise.all([first.start(), second.start()])
    await second.program.said(/n1 has a different data folder/)
    expect(await send(first, "GET", "order")).toBe("paid")
  })
})

describe("a node that founds a cluster alone", () => {
  it("fails in an application, too, if it is dialled", async () => {
    const [one, two] = await addresses(2)
    await (await nodeOf("n2", ["--peers", `n1=${one},n2=${two}`])).start()
    const data = temporaryFolder()
    await expect(open({ id: "n1", peers: `n1=${one}`, data, log: () => {} }))
      .rejects.toThrow("n2 dials n1")
    expect(readdirSync(data)).toEqual([])
  })

  it.each([
    ["under another id", "n3", [], /were set up for different clusters/],
    ["without its secret", "n1", ["--cluster-tls", "send"], /were set up for different clusters/]
  ])("ignores a call %s", async (_, wanted, mode, refusal) => {
    const [one, two] = await addresses(2)
    const caller = await nodeOf("n2", ["--peers", `${wanted}=${one},n2=${two}`])
    await caller.start()
    const secret = mode.length > 0 ? [...secretFlags("a"), ...mode] : []
    const node = await nodeOf("n1", ["--peers", `n1=${one}`, ...secret])
    await node.start()
    await eventually(async () => node.program.output.split(refusal).length > 2 || undefined)
    expect(await send(node, "SET", "key", "value")).toBe("OK")
  })

  it("ignores all calls once it has added a member", async () => {
    const [one, two, three] = await addresses(3)
    const node = await nodeOf("n1", ["--peers", `n1=${one}`])
    await node.start()
    await node.raised()
    await send(node, "RAFT", "ADD", `n3=${three}`)
    await send(node, "RAFT", "REMOVE", "n3")
    await (await nodeOf("n2", ["--peers", `n1=${one},n2=${two}`])).start()
    await node.program.said(/were set up for different clusters/)
    expect(await send(node, "SET", "key", "value")).toBe("OK")
  })
})

it("the command that recover prints serves beside a survivor, and founds nothing", async () => {
  const cluster = await Cluster.start()
  const [first, survivor] = cluster.nodes as [Node, Node]
  await send(first, "SET", "balance", "100")
  await cluster.stop()
  const data = join(temporaryFolder(), "new")
  const recover = new Program(["recover", "--data", first.folder, "--to", data, "--force"])
  await recover.ended
  const [, flags] = /Start it: raftcache --id n1 (.*) --data/.exec(recover.output)!
  const node = await nodeOf("n1", flags!.split(" "), data)
  await survivor.start()
  // The shell may still have the variable of the old cluster.
  await node.start({ environment: { RAFTCACHE_PEERS: "n1=127.0.0.1:1,n2=127.0.0.1:2" } })
  await node.program.said(/were set up for different clusters/)
  expect(await send(node, "GET", "balance")).toBe("100")

  await Promise.all([node.end("SIGKILL"), survivor.end("SIGKILL")])
  rmSync(data, { recursive: true })
  const empty = node.launch()
  expect((await empty.ended).code).toBe(2)
  expect(empty.output).toContain("starts only a node that has data")
})

describe("before the first election", () => {
  /** n1 and n2 have been started with the first of the two lists that `listsOf` makes. */
  const restarted = async (listsOf: (all: Array<string>) => [string, string], count: number) => {
    const [before, after] = listsOf(await addresses(4))
    const folders = [temporaryFolder(), temporaryFolder(), temporaryFolder()]
    const start = (peers: string, size: number) =>
      Promise.all(
        folders.slice(0, size).map(async (folder, at) => {
          const node = await nodeOf(`n${at + 1}`, ["--peers", peers], folder)
          await node.start()
          return node
        })
      )
    await Promise.all((await start(before, 2)).map((node) => node.end("SIGTERM")))
    return { before, nodes: await start(after, count) }
  }

  it("nodes take a corrected address", async () => {
    const { nodes } = await restarted(
      ([a, b, c, typo]) => [`n1=${a},n2=${b},n3=${typo}`, `n1=${a},n2=${b},n3=${c}`],
      3
    )
    for (const { program } of nodes) await program.said(/serves requests/)
    expect(await send(nodes[2]!, "SET", "key", "value")).toBe("OK")
  })

  it.each([1, 2])("%i nodes take no list of only themselves, and say so", async (count) => {
    const { before, nodes: [first] } = await restarted(([a, b, c]) => {
      const all = [`n1=${a}`, `n2=${b}`, `n3=${c}`]
      return [all.join(), all.slice(0, count).join()]
    }, count)
    expect(first!.program.output).toContain(`was created with other --peers, ${before}`)
    expect(first!.program.output).toContain("delete the data folder of each node")
    expect(String(await send(first!, "RAFT", "MEMBERS"))).toContain("n3")
  })

  it("an initial member that asks to join is told to use --peers, and another waits", async () => {
    const cluster = await Cluster.make()
    const [first, second, third] = cluster.nodes as [Node, Node, Node]
    await Promise.all([first.start(), second.start()])
    const [late, further] = [await cluster.joining("n3", first), await cluster.joining("n4", first)]
    expect(await failureOf(late.launch()))
      .toMatch(/has never had a leader.* Start n3 with --peers n1=\S+,n2=\S+,n3=\S+ /)
    await further.launch().said(/has never had a leader.*--peers/)
    expect(existsSync(further.folder)).toBe(false)
    await third.start()
    await further.program.said(/serves requests/)
  })
})

it("a node that replaces a lost one joins, although it asks that one first", async () => {
  const cluster = await Cluster.start()
  const [lost, second] = cluster.nodes as [Node, Node]
  await lost.end("SIGKILL")
  rmSync(lost.folder, { recursive: true })
  await lost.start()
  const at = [lost, second].map(({ redisPort }) => `127.0.0.1:${redisPort}`).join()
  const [listen] = await addresses(1)
  const node = await nodeOf("n4", ["--join", at, "--listen", listen!, "--replaces", "n1"])
  await node.launch().said(/serves requests/)
  expect(node.program.output).not.toContain("never had a leader")
})
