/**
 * A rolling upgrade under load from each release before the last one. Requests of clients that
 * retry must not fail, and no write may be lost. Features that the old version does not support are
 * refused until all members support them.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import * as Levels from "../../src/contract/Levels.js"
import * as CommandTable from "../../src/kv/CommandTable.js"
import { cleanUp, Cluster } from "./Cluster.js"
import type { Node } from "./Cluster.js"
import { contentOf, someOfEachType } from "./Contents.js"
import { eventually } from "./Eventually.js"
import * as ReleasedProgram from "./ReleasedProgram.js"
import { Refusal } from "./RespClient.js"
import { Load } from "./RollingLoad.js"
import { testUpgradeFrom } from "./UpgradeWithClients.js"

const A_WHILE = 30

/** The test starts eleven processes. */
const LIMIT_MILLIS = 300_000

afterEach(cleanUp)

/** The releases answer these for an empty table of scripts. */
const ALWAYS_ANSWERED = [
  "script|exists",
  "script|flush",
  "script|kill",
  "function|flush",
  "function|kill",
  "function|list"
]

/** Each release, a command that it lacks, and why it refuses the folder of an upgraded cluster. */
const releases = [
  { commit: "fcb4abf", command: "BITOP NOT new counter", level: 2, refusal: /format 4/ },
  { commit: "6a32a0df", command: "RATELIMIT new WINDOW 5 3600000 1", level: 6, refusal: /level 11/ }
]

/** Asks for every command that needs `level` or more, and expects a refusal that names it. */
const assertRefusesFrom = async (level: number, node: Node): Promise<void> => {
  const commands = CommandTable.all.filter(({ featureLevel = 1, name }) =>
    featureLevel >= level && !ALWAYS_ANSWERED.includes(name)
  )
  assert.isNotEmpty(commands)
  const client = await node.connect()
  for (const { arity, featureLevel, name } of commands) {
    const words = name.toUpperCase().split("|")
    const reply = await client.send(...words, ...Array(Math.abs(arity) - words.length).fill("1"))
    assert.instanceOf(reply, Refusal, name)
    const refusal = `^ERR ${words.join(".")} needs feature level ${featureLevel} .*n3`
    assert.match(reply.message, new RegExp(refusal))
  }
  client.close()
}

describe.each(releases)("a rolling upgrade from $commit", ({ command, commit, level, refusal }) => {
  const words = command.split(" ")
  const tryNewCommand = async (node: Node): Promise<string> => {
    const client = await node.connect()
    const reply = await client.send(...words)
    client.close()
    return reply instanceof Refusal ? reply.message : "carried out"
  }

  it("loses no writes under load, and raises the feature level automatically", async (context) => {
    const released = ReleasedProgram.build(context, commit)
    const cluster = await Cluster.make()
    const [first, second, third] = cluster.nodes as [Node, Node, Node]
    for (const node of cluster.nodes) node.script = released
    await Promise.all(cluster.nodes.map((node) => node.start()))
    await cluster.leader()
    const load = new Load(cluster)
    const restart = async (node: Node, script: string | undefined) => {
      await load.more(A_WHILE)
      assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null })
      node.script = script
      await node.start()
      await cluster.leader(node)
      await load.more(A_WHILE)
    }

    await restart(first, undefined)
    assert.match(
      await tryNewCommand(first),
      new RegExp(`^ERR ${words[0]} needs feature level ${level} .*n[23]`)
    )
    // The old version can still read data that the new one has written.
    await restart(first, released)
    await restart(first, undefined)
    await restart(second, undefined)
    assert.match(await tryNewCommand(second), /: n3 cannot execute the command\. Upgrade each/)
    await assertRefusesFrom(Levels.DATA_TYPES, second)
    await restart(third, undefined)
    while (await tryNewCommand(third) !== "carried out") await load.more(1)

    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
    const writer = await third.connect()
    const replies = await writer.sendAll([...someOfEachType(4), ["EVAL", "return 1", "0"]])
    assert.deepStrictEqual(replies.filter((reply) => reply instanceof Refusal), [])
    assert.deepStrictEqual(await contentOf(await first.connect()), await contentOf(writer))
    const written = await Promise.all(cluster.nodes.map(async (node) => {
      const client = await node.connect()
      return client.send("GET", "new")
    }))
    assert.deepStrictEqual(written, [written[0], written[0], written[0]])
    await cluster.compare()

    // From now on, the old version refuses the folder without changing it.
    await second.end("SIGTERM")
    second.script = released
    const older = second.launch()
    assert.deepStrictEqual(await older.ended, { code: 1, signal: null }, older.output)
    assert.match(older.output, refusal)
    second.script = undefined
    await second.start()
    await cluster.leader(second)
  }, LIMIT_MILLIS)
})

describe("a rolling upgrade from 729048f9", () => {
  /** Moves 1 from one key to another. It is long with 600,000 rounds, and endless with more. */
  const MOVE =
    "redis.call('decr', 'from') for _ = 1, ARGV[1] do end return redis.call('incr', 'to')"

  it("leaves all replicas equal, while scripts finish or are stopped", async (context) => {
    const released = ReleasedProgram.build(context, "729048f9")
    const cluster = await Cluster.make({ flags: ["--script-work-limit", "4mb"] })
    for (const node of cluster.nodes) node.script = released
    await cluster.complete()
    const requests = ["1", "6e5", "1e9"].map((rounds) => ["EVAL", MOVE, "0", rounds])
    /** Returns the error of the last endless script. */
    const move = async (node: Node) => {
      const client = await node.connect()
      let replies: ReadonlyArray<unknown> = []
      for (let round = 0; round < 5; round++) replies = await client.sendAll(requests)
      client.close()
      return JSON.stringify(replies.at(-1))
    }
    for (const node of cluster.nodes) {
      assert.match(await move(node), /its writes until then stay/)
      if (node.id === "n3") await assertRefusesFrom(Levels.ALL_COMMANDS, cluster.nodes[0]!)
      const moving = Promise.all(cluster.others(node).map(move))
      await node.end("SIGTERM")
      node.script = undefined
      await node.start()
      await Promise.all([moving, ...cluster.others(node).map(move)])
      await cluster.leader(node)
    }
    await eventually(async () => /changed nothing/.exec(await move(cluster.nodes[0]!))?.[0])
    await cluster.compare()
    const clients = await Promise.all(cluster.nodes.map((node) => node.connect()))
    const [first, ...others] = await Promise.all(clients.map(contentOf))
    assert.deepStrictEqual(others, [first, first])
  }, LIMIT_MILLIS)
})

describe("a rolling upgrade from a08cf7f7", () => {
  /** Stores 40 MB for a moment. */
  const COPIES = [
    ["MULTI"],
    ...Array.from({ length: 40 }, (_, at) => ["COPY", "long", `${at}`]),
    ["DEL", ...Array.from({ length: 40 }, (_, at) => `${at}`)],
    ["INCR", "executed"],
    ["EXEC"]
  ]

  it("limits what a transaction stores only when all replicas do", async (context) => {
    const released = ReleasedProgram.build(context, "a08cf7f7")
    const cluster = await Cluster.make({ flags: ["--max-memory", "8mb"] })
    for (const node of cluster.nodes) node.script = released
    await cluster.complete()
    const copy = async (node: Node) => {
      const client = await node.connect()
      const replies = await client.sendAll([["SETRANGE", "long", "1000000", "x"], ...COPIES])
      client.close()
      return JSON.stringify(replies.at(-1))
    }
    const load = new Load(cluster)
    for (const node of cluster.nodes) {
      await load.more(A_WHILE)
      assert.match(await copy(cluster.nodes[0]!), /^\[1,/)
      await node.end("SIGTERM")
      node.script = undefined
      await node.start()
      await cluster.agreed()
    }
    await eventually(async () => /EXECABORT.* OOM/.exec(await copy(cluster.nodes[0]!))?.[0])
    await cluster.compare()
    await load.stop()
    await load.verify()
    const clients = await Promise.all(cluster.nodes.map((node) => node.connect()))
    const [first, ...others] = await Promise.all(clients.map(contentOf))
    assert.deepStrictEqual(others, [first, first])
  }, LIMIT_MILLIS)
})

testUpgradeFrom("0b98ee61")
testUpgradeFrom("96e9922a")
testUpgradeFrom("a33fc930")
testUpgradeFrom("c4e1350b")
testUpgradeFrom("82c4abb7", { hasSameLevel: true })
testUpgradeFrom("434ff92e", { hasSameLevel: true })
testUpgradeFrom("1b1a4129", { hasSameLevel: true })
