/**
 * Membership changes while clients write. The tests carry out all procedures of docs/operations.md.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { renameSync, rmSync } from "node:fs"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { Load } from "./Load.ts"
import { Program } from "./Program.ts"
import type { Reply, RespClient } from "./RespClient.ts"

const A_WHILE = 50

/** Each test leaves at least three members. */
const shared = Cluster.shared()

let joined = 0

/** The id of a node that has never been a member. */
const newId = (): string => `new${++joined}`

afterAll(cleanUp)

const raftcache = async (node: Node, ...words: ReadonlyArray<string>) => {
  const program = new Program([...words, "--at", `127.0.0.1:${node.redisPort}`])
  const { code } = await program.ended
  return { code, text: program.output }
}

interface Members {
  readonly members: ReadonlyArray<{ readonly id: string; readonly role: string }>
}

const rolesOf = ({ members }: Members): string =>
  members.map(({ id, role }) => `${id} ${role}`).sort().join()

/** The members according to `node`. */
const ask = async (client: RespClient): Promise<Members> => {
  const reply = await client.send("RAFT", "MEMBERS") as ReadonlyArray<Reply>
  const members = reply[reply.indexOf("members") + 1] as ReadonlyArray<ReadonlyArray<string>>
  return { members: members.map(([, id, , , , role]) => ({ id: id!, role: role! })) }
}

/**
 * Resolves when `node` knows exactly the members of `cluster`, all of them as voters. Then also
 * checks `raftcache members`.
 */
const voters = async ({ nodes }: Cluster, node: Node): Promise<void> => {
  const expected = nodes.map(({ id }) => `${id} voter`).sort().join()
  const client = await node.connect()
  while (rolesOf(await ask(client)) !== expected);
  client.close()
  const { text } = await raftcache(node, "members", "--json")
  assert.strictEqual(rolesOf(JSON.parse(text) as Members), expected)
}

describe("a cluster of processes", () => {
  it("grows to five nodes under load, with one command per node, and shrinks again", async () => {
    const cluster = await shared()
    const [one, other] = cluster.nodes as [Node, Node]
    const load = new Load(cluster)
    await load.more(A_WHILE)
    for (const member of [one, other]) {
      const node = await cluster.joining(newId(), member)
      await node.start()
      assert.lengthOf(node.program.output.match(/ready for Redis clients/g) ?? [], 1)
    }
    await voters(cluster, one)
    await load.more(A_WHILE)

    // A removed node stops with its own exit code, also if it is the leader.
    const leader = await cluster.leader()
    const [follower] = cluster.others(leader)
    for (const leaves of [follower, leader]) {
      const stays = cluster.nodes.find((node) => node !== follower && node !== leader)!
      const { program } = leaves
      const ended = leaves.giveUp()
      const { code, text } = await raftcache(stays, "members", "remove", leaves.id)
      assert.strictEqual(code, 0, text)
      assert.match(text, new RegExp(`^removed ${leaves.id} \\(log entry \\d+\\)\n$`))
      assert.deepStrictEqual(await ended, { code: 3, signal: null })
      assert.match(program.output, new RegExp(`^raftcache: ${leaves.id} was removed`, "m"))
      cluster.forget(leaves)
      await load.more(A_WHILE)
    }
    await load.stop()
    await load.verify()
    // A restart with the same flags does not join again.
    const last = cluster.nodes.at(-1)!
    await last.end("SIGKILL")
    await last.start()
    await load.verify()
  })

  it("can replace a dead node with one command", async () => {
    const cluster = await shared()
    const leader = await cluster.leader()
    const [stays, dead] = cluster.others(leader)
    const load = new Load(cluster)
    await load.more(A_WHILE)
    await dead.end("SIGKILL")
    cluster.forget(dead)
    const node = await cluster.joining(newId(), stays, "--replaces", dead.id)
    await node.start()
    await voters(cluster, stays)
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })
})

describe("a majority that lost its data folders", () => {
  it("elects no leader, says why, and serves the data when the folders are back", async () => {
    const cluster = await Cluster.start()
    const keeper = await cluster.leader()
    const emptied = cluster.others(keeper)
    await keeper.ask((client) => client.send("SET", "balance", "100"))
    for (const node of emptied) {
      await node.end("SIGKILL")
      renameSync(node.folder, `${node.folder}.away`)
    }
    const why = new RegExp(`no connection to ${keeper.id}\\..*A new cluster needs all its members`)
    await Promise.all(emptied.map((node) => node.launch().said(why)))
    for (const node of emptied) {
      await node.end("SIGKILL")
      rmSync(node.folder, { recursive: true })
      renameSync(`${node.folder}.away`, node.folder)
    }
    await cluster.complete()
    assert.strictEqual(await keeper.ask((client) => client.send("GET", "balance")), "100")
    await cluster.stop()
  })
})

describe("a node that lost its data folder", () => {
  it("is refused under its old id, and can join with the command that it prints", async () => {
    // The wiped node needs the flags of a founding member, which the other tests may have replaced.
    const cluster = await Cluster.start()
    const leader = await cluster.leader()
    const [stays, wiped] = cluster.others(leader)
    const load = new Load(cluster)
    await load.more(A_WHILE)
    await wiped.end("SIGKILL")
    // The other nodes remember it even after a restart.
    await stays.end("SIGTERM")
    await stays.start()
    rmSync(wiped.folder, { recursive: true })
    const again = wiped.launch()
    const [, command] = await again.said(
      new RegExp(
        `level=ERROR .*${stays.id} refused the connection: ${wiped.id} has a different ` +
          `data folder than at its first contact with ${stays.id}: ` +
          `.* replace the node: raftcache ([^"]*)"`
      )
    )
    await stays.program.said(
      new RegExp(`level=ERROR .*refused a connection .*: ${wiped.id} has .* peer=${wiped.id}`)
    )
    await wiped.end("SIGKILL")
    cluster.forget(wiped)
    const node = await cluster.advised(newId(), stays, command!)
    await node.start()
    await voters(cluster, stays)
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })

  it("cannot join under the id of a member", async () => {
    const cluster = await shared()
    const [member, { id }] = cluster.nodes as [Node, Node]
    const node = await cluster.joining(id, member)
    cluster.forget(node)
    const program = node.launch()
    assert.deepStrictEqual(await node.giveUp(), { code: 1, signal: null })
    assert.match(
      program.output,
      new RegExp(`${id} is already a member of the cluster.* --replaces ${id}`)
    )
  })
})

describe("a node that was added before its first start", () => {
  it("joins, if it is at the address that was given", async () => {
    const cluster = await shared()
    const [member] = cluster.nodes as [Node]
    const id = newId()
    const node = await cluster.joining(id, member)
    const elsewhere = await cluster.joining(id, member)
    cluster.forget(elsewhere)
    const added = await raftcache(member, "members", "add", `${id}=${node.listen}`)
    assert.strictEqual(added.code, 0, added.text)

    const refused = elsewhere.launch()
    assert.deepStrictEqual(await elsewhere.giveUp(), { code: 1, signal: null })
    assert.include(refused.output, `Start it with --listen ${node.listen}, or remove it first`)

    await node.start()
    await voters(cluster, member)
  })
})

describe("raftcache members", () => {
  it("lists the members, and explains invalid changes", async () => {
    const cluster = await shared()
    const leader = await cluster.leader()
    const ids = cluster.nodes.map(({ id }) => id).sort()
    const { text } = await raftcache(leader, "members")
    assert.match(
      text,
      new RegExp(
        `^members \\(changed by log entry \\d+\\); ${leader.id} is the leader\n` +
          `  ${ids[0]} +127.0.0.1:`
      )
    )
    assert.deepStrictEqual(await raftcache(leader, "members", "remove", "n9"), {
      code: 1,
      text: `raftcache: a node to remove is not a member: members are ${ids.join(", ")}\n`
    })
    assert.strictEqual((await raftcache(leader, "members", "add")).code, 2)
    assert.strictEqual((await raftcache(leader, "members", "replace", ids[0]!)).code, 2)
  })
})

describe("raftcache snapshot", () => {
  it("makes a node take a snapshot", async () => {
    const cluster = await shared()
    const { code, text } = await raftcache(cluster.nodes[0]!, "snapshot")
    assert.strictEqual(code, 0, text)
    assert.match(text, /^wrote a snapshot up to log entry \d+\n$/)
  })
})
