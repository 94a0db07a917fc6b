/**
 * `raftcache recover` on the folders of real nodes. It works only after the loss of a majority, and
 * creates a new cluster from the data of a surviving node.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { cleanUp, Cluster, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const recover = async (from: Node, to: string, ...flags: ReadonlyArray<string>) => {
  const program = new Program(["recover", "--data", from.folder, "--to", to, ...flags])
  const { code } = await program.ended
  return { code, text: program.output }
}

/** A cluster with data that all nodes have. */
const filled = async (...flags: ReadonlyArray<string>): Promise<Cluster> => {
  const cluster = await Cluster.start({ flags })
  for (const node of cluster.nodes) {
    const client = await node.connect()
    assert.strictEqual(await client.send("SET", `key-${node.id}`, "v"), "OK")
    assert.strictEqual(await client.send("GET", "key-n1"), "v")
    client.close()
  }
  return cluster
}

describe("raftcache recover", () => {
  it("creates a new cluster from one survivor, separate from the old one", async () => {
    const cluster = await filled()
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
    const to = `${temporaryFolder()}/new`
    await n3.end("SIGTERM")
    await n2.end("SIGTERM")
    await n1.end("SIGTERM")

    const told = await recover(n1, to)
    assert.strictEqual(told.code, 1)
    assert.match(told.text, /node n1 of n1 n2 n3, entries up to \d+ \(term \d+\)\n/)
    assert.match(told.text, /n2 at 127\.0\.0\.1:\d+ does not answer: .*ECONNREFUSED/)
    assert.match(told.text, /raftcache: nothing was changed, .* with --force/)

    const [port, redisPort] = await freePorts(2)
    const address = `127.0.0.1:${port}`
    const done = await recover(n1, to, "--force", "--listen", address)
    assert.strictEqual(done.code, 0, done.text)
    assert.include(done.text, `raftcache --id n1 --listen ${address} --data ${to}`)
    const again = new Node("n1", redisPort!, to, ["--listen", address])
    await again.start()
    const client = await again.connect()
    for (const { id } of cluster.nodes) {
      assert.strictEqual(await client.send("GET", `key-${id}`), "v")
    }

    const n4 = await cluster.joining("n4", again)
    await n4.start()
    const joined = await n4.connect()
    assert.strictEqual(await joined.send("GET", "key-n3"), "v")
    assert.strictEqual(await joined.send("SET", "later", "v"), "OK")

    // The other nodes return, and form a cluster of their own.
    await Promise.all([n2.start(), n3.start()])
    await cluster.leader(n2)
    const old = await n2.connect()
    assert.strictEqual(await old.send("GET", "later"), null)
    for (const each of [client, joined, old]) each.close()
  })

  it("prints one line of JSON with --json", async () => {
    const { nodes } = await filled()
    await Promise.all(nodes.map((node) => node.end("SIGKILL")))
    const words = ["recover", "--data", nodes[0]!.folder, "--to", `${temporaryFolder()}/new`]
    const outputOf = async (code: number, ...flags: ReadonlyArray<string>) => {
      const program = new Program([...words, ...flags])
      assert.strictEqual((await program.ended).code, code)
      return program.standardOutput
    }
    const [, index, term] = /^.* up to (\d+) \(term (\d+)\)\n/.exec(await outputOf(1))!.map(Number)
    const report = JSON.parse(await outputOf(1, "--json"))
    assert.include(report, {
      node_id: "n1",
      last_index: index,
      last_term: term,
      new_cluster_id: null
    })
    assert.include(report.other_voters[0], { id: "n2", reachable: false })
    assert.match(JSON.parse(await outputOf(0, "--json", "--force")).new_cluster_id, /^\w{16}$/)
  })

  it("does nothing while a majority is available", async () => {
    const cluster = await filled()
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
    const to = `${temporaryFolder()}/new`
    const running = await recover(n1, to, "--force")
    assert.strictEqual(running.code, 1)
    assert.match(running.text, /is in use: its node still runs. Stop it/)
    await n3.end("SIGKILL")
    await n1.end("SIGTERM")
    const { code, text } = await recover(n1, to, "--force")
    assert.strictEqual(code, 1)
    assert.match(text, /n2 at 127\.0\.0\.1:\d+ answers\n/)
    assert.match(text, /no recovery is needed, because n1 and n2 are a quorum\. Start n1/)
    await n1.start()
    await cluster.leader(n2)
  })

  it("says what to do if a majority waits for a lost member after a power cut", async () => {
    const cluster = await filled("--sync", "everysec")
    const [n1, , n3] = cluster.nodes as [Node, Node, Node]
    const client = await n1.connect()
    while (!String(await client.send("INFO", "raft")).includes("log_sync:everysec"));
    client.close()
    await n3.end("SIGKILL")
    await n1.end("SIGTERM")
    const { text } = await recover(n1, `${temporaryFolder()}/new`, "--force")
    assert.match(text, /a member is permanently lost, stop all members and run this command again/)
  })

  it("names missing flags and exits with code 2", async () => {
    const program = new Program(["recover", "--to", "somewhere"])
    assert.deepStrictEqual(await program.ended, { code: 2, signal: null })
    assert.match(program.output, /--data is missing/)
  })
})
