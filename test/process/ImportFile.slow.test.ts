/** `raftcache import` from RDB files, which a real Redis server writes. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { appendFileSync, readFileSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { gzipSync } from "node:zlib"
import type { TestContext } from "vitest"
import { cleanUp, temporaryFolder } from "./Cluster.ts"
import { someOfEachType } from "./Contents.ts"
import { eventually } from "./Eventually.ts"
import {
  assertSame,
  FAR_MILLIS,
  importing,
  LIBRARY,
  omissionsOf,
  range,
  start,
  startRedis,
  until
} from "./Importing.ts"
import { MAIN, Program } from "./Program.ts"

afterEach(cleanUp)

type Command = ReadonlyArray<string>

/** A cluster, and a Redis server that has run the commands and saved its file. */
const saved = async (context: TestContext, commands: ReadonlyArray<Command>, size = 1) => {
  const started = await start(context, size, "--databases", "17", "--enable-debug-command", "local")
  await started.source.sendAll([...commands, ["SELECT", "0"], ["SAVE"]])
  return { ...started, file: Path.join(started.folder, "dump.rdb") }
}

const longList = (length: number): Command => [
  "EVAL",
  `for n = 1, ${length} do redis.call('RPUSH', 'long', n) end`,
  "0"
]

describe("import from a file", () => {
  it("copies all types, databases and functions, but no key that has expired", async (context) => {
    const { file, node, source, target } = await saved(context, [
      ...someOfEachType(5_000),
      ["PEXPIREAT", "stream", String(FAR_MILLIS)],
      ["FUNCTION", "LOAD", LIBRARY],
      ["SELECT", "15"],
      ...range(3_000, (n) => ["HSET", "list", `f${n}`, String(n).repeat(1_000)]),
      ["SET", "\0\xff", "", "PXAT", String(FAR_MILLIS)],
      ["DEBUG", "SET-ACTIVE-EXPIRE", "0"],
      ["SET", "expired", "1", "PX", "1"]
    ])
    await target.send("RPUSH", "list", "replaced")
    const program = importing(file, node)
    assert.strictEqual((await program.ended).code, 0, program.output)
    await assertSame(source, target)
    assert.strictEqual(await target.send("FCALL", "one", "0"), 1)
  })

  it("writes each item once if the leader fails within a large key", async (context) => {
    const commands = [longList(400_000), ...range(100, (n) => ["RPUSH", `l${n}`, "1"])]
    const { file, leader, node, source, target } = await saved(context, commands, 3)
    const program = importing(file, node)
    await eventually(async () => Number(await target.send("LLEN", "long")) > 20_000 || undefined)
    await leader.end("SIGKILL")
    assert.strictEqual((await program.ended).code, 0, program.output)
    await assertSame(source, target)
  })

  it("names what the cluster cannot take, and leaves no part of it", async (context) => {
    const { file, node, target } = await saved(context, [
      longList(50_000),
      ["RPUSH", "long", "x".repeat((8 << 20) + 1), "more"],
      ["SET", "k".repeat(65_537), "1"],
      ["SET", "kept", "1"],
      ["SELECT", "16"],
      ["SET", "beyond", "1"]
    ])
    appendFileSync(file, "*1\r\n$8\r\nFLUSHALL\r\n")
    const program = importing(file, node)
    assert.strictEqual((await program.ended).code, 1)
    assert.sameMembers(omissionsOf(program), [
      `"long": the cluster cannot hold a string of 8388609 bytes`,
      `"${"k".repeat(200)}"...: its name has more than 64 KiB`,
      "database 16, with 1 keys: the cluster refuses it: ERR DB index is out of range",
      "18 bytes after the end of RDB, such as commands of an AOF"
    ])
    assert.deepStrictEqual(await target.send("KEYS", "*"), ["kept"])
  })

  it("says how far it came in a file that is cut off or damaged", async (context) => {
    const commands = [["MSET", "a", "sound", "b", "2"], ["SELECT", "1"], longList(200_000)]
    const { file, node, target } = await saved(context, commands)
    const bytes = readFileSync(file)
    writeFileSync(file, bytes.subarray(0, -1_000))
    const cut = importing(file, node)
    assert.strictEqual((await cut.ended).code, 1)
    assert.match(cut.output, /dump.rdb: at byte \d+: .*cut off.* 2 keys were imported/)
    assert.deepStrictEqual(await target.sendAll([["DBSIZE"], ["SELECT", "1"], ["DBSIZE"]]), [
      2,
      "OK",
      0
    ])
    bytes.write("wrong", bytes.indexOf("sound"))
    writeFileSync(file, bytes)
    const damaged = importing(file, node)
    assert.strictEqual((await damaged.ended).code, 1)
    assert.match(damaged.output, /the checksum is wrong.* 3 keys were imported/)
  })

  it("reads a pipe, and gzip unless it is cut off", async (context) => {
    const { file, node, source, target } = await saved(context, someOfEachType(10))
    const line = `cat "$0" | "$1" "$2" import --from - --ignore-cluster-mode ` +
      `--at 127.0.0.1:${node.redisPort}`
    const piping = (path: string) =>
      new Program(["-c", line, path, process.execPath, MAIN], { command: "sh" })
    const [packed, bytes] = [`${file}.gz`, gzipSync(readFileSync(file))]
    writeFileSync(packed, bytes)
    for (const run of [() => piping(file), () => piping(packed), () => importing(packed, node)]) {
      await target.send("FLUSHALL")
      const program = run()
      assert.strictEqual((await program.ended).code, 0, program.output)
      await assertSame(source, target)
    }
    writeFileSync(packed, bytes.subarray(0, -1))
    const cut = importing(packed, node)
    assert.strictEqual((await cut.ended).code, 1)
    assert.include(cut.output, "the gzip data is truncated")
  })

  it("does not take the base of an AOF for all data", async (context) => {
    const { folder, node, source, target } = await start(context, 1, "--appendonly", "yes")
    await source.sendAll([["SET", "balance", "100"], ["BGREWRITEAOF"]])
    await until(source, "INFO persistence", /aof_rewrite_in_progress:0/)
    await source.send("SET", "balance", "5")
    const base = Path.join(folder, "appendonlydir", "appendonly.aof.2.base.rdb")
    const endsWith = async (from: string, code: number, message: RegExp) => {
      const program = importing(from, node)
      assert.strictEqual((await program.ended).code, code, program.output)
      assert.match(program.output, message)
      assert.include(program.output, "redis-cli --rdb")
    }
    await endsWith(Path.dirname(base), 2, /is a folder with an AOF/)
    await endsWith(base, 1, /lacks the later writes in .*incr.aof/)
    assert.strictEqual(await target.send("DBSIZE"), 0)
    const alone = Path.join(temporaryFolder(), "copy")
    writeFileSync(alone, readFileSync(base))
    await endsWith(alone, 0, /^warning: .* the base of an AOF/)
    // As long as the mark that redis-cli leaves.
    appendFileSync(alone, `*2\r\n$3\r\nDEL\r\n$20\r\n${"k".repeat(20)}\r\n`)
    await endsWith(alone, 1, /not imported: 40 bytes after the end/)
  })

  it("copies odd streams and says what differs, as from a server", async (context) => {
    const { file, folder, node, target } = await saved(context, [
      ...["high", "low", "behind", "trimmed"].flatMap((key, at) =>
        range(3, (n) => ["XADD", key, `${40 + at}-${n}`, "a", "b"])
      ),
      ["XGROUP", "CREATE", "trimmed", "g", "0"],
      ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "trimmed", ">"],
      ["XTRIM", "trimmed", "MAXLEN", "1"]
    ])
    const bytes = readFileSync(file)
    // Without a checksum.
    bytes.fill(0, bytes.length - 8)
    // The length, the last id, the first id, the highest deleted id, and the entries ever added.
    const counters = (millis: number) => bytes.indexOf(Buffer.of(3, millis, 2, millis, 0, 0, 0, 3))
    bytes.set([4], counters(40))
    bytes.set([2, 41, 2, 41, 0, 0, 0, 2], counters(41))
    bytes.set([3, 42, 1, 42, 0, 50], counters(42))
    writeFileSync(file, bytes)
    for (const from of [file, (await startRedis("--dir", folder)).url]) {
      await target.send("FLUSHALL")
      const program = importing(from, node)
      assert.strictEqual((await program.ended).code, 0, program.output)
      assert.match(program.output, /"high": .* length from 4 to 3\n/)
      assert.match(program.output, /"low": .* length from 2 to 3, entries-added from 2 to 3\n/)
      assert.match(program.output, /"behind": .* from 42-1 to 42-2, .* from 50-0 to 42-2\n/)
      assert.match(program.output, /"trimmed": 2 pending entries are left out/)
      const lengths = await target.sendAll(["high", "low", "behind"].map((key) => ["XLEN", key]))
      assert.deepStrictEqual(lengths, [3, 3, 3])
    }
  })

  it("says what is wrong with a missing file, a folder, a text and --follow", async (context) => {
    const { file, node } = await saved(context, [])
    const text = Path.join(temporaryFolder(), "redis.conf")
    writeFileSync(text, "appendonly yes\n")
    const cases = [
      [importing("localhost", node), 2, /"localhost" is not host:port, and there is no such file/],
      [importing(Path.dirname(file), node), 2, /is a folder. Give the RDB file in it/],
      [importing(file, node, "--follow"), 2, /--follow needs a server/],
      [importing(text, node), 1, /this is not an RDB file.*No key was imported/]
    ] as const
    for (const [program, code, message] of cases) {
      assert.strictEqual((await program.ended).code, code, program.output)
      assert.match(program.output, message)
    }
  })
})
