/** `raftcache backup` and `raftcache restore`, as the manual describes them. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import * as FileSystem from "node:fs"
import * as Path from "node:path"
import { into, restore } from "./Backups.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo, temporaryFolder } from "./Cluster.ts"
import { contentOf, someOfEachType } from "./Contents.ts"
import { eventually } from "./Eventually.ts"
import { MAIN, Program } from "./Program.ts"
import type { RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"
import * as Tool from "./Tool.ts"

afterEach(cleanUp)

/** A backup in format 1. Every later version must restore it. */
const FIXTURE = Path.join(import.meta.dirname, "../folders/format-1.backup")

const FAR_MILLIS = 4_102_444_800_000

const raftcache = async (...words: ReadonlyArray<string>) => {
  const program = new Program(words)
  return { code: (await program.ended).code, output: program.output }
}

const at = ({ redisPort }: Node): ReadonlyArray<string> => ["--at", `127.0.0.1:${redisPort}`]

/** The log index of a new write, which is also its revision. */
const write = async (client: RespClient): Promise<number> => {
  assert.strictEqual(await client.send("SET", "probe", "x"), "OK")
  return Number((await raftInfo(client))["commit_index"])
}

const snapshotsOf = ({ folder }: Node): number =>
  FileSystem.readdirSync(folder).filter((name) => name.endsWith(".snapshot")).length

const until = (holds: () => boolean) => eventually(async () => holds() || undefined)

/** Runs a command line of the shell, in which `raftcache` is the built program. */
const shell = (line: string) =>
  Tool.run("bash", [
    "-c",
    `set -o pipefail; cd ${temporaryFolder()}; raftcache() { "${process.execPath}" "${MAIN}" "$@"; }
    ${line}`
  ])

describe("a backup", () => {
  it("goes through pipes, and its exit code says whether it is complete", async () => {
    const node = await (await Cluster.start({ size: 1 })).leader()
    const client = await node.connect()
    await client.sendAll(["a", "b", "c"].map((key) => ["SET", key, key.repeat(3 << 20)]))
    const backup = (file: string) => `raftcache backup ${file} ${at(node).join(" ")}`
    const whole = await shell(
      `${backup("-")} | gzip > b.gz && gunzip < b.gz | raftcache restore - ${
        into("n1").join(" ")
      } &&
      ${backup("/dev/stdout")} | raftcache restore /dev/stdin --check &&
      raftcache restore <(gunzip < b.gz) --check && ${backup(">(cat > /dev/null)")}`
    )
    assert.strictEqual(whole.code, 0, whole.output)
    const cut = await shell(`${backup("-")} | head -c 5000000 | raftcache restore - --check`)
    assert.strictEqual(cut.code, 1)
    assert.include(cut.output, "cut off")
  })

  it("that a follower took under load has all acknowledged keys, with their TTLs", async () => {
    const cluster = await Cluster.start()
    const leader = await cluster.leader()
    const writer = await leader.connect()
    const load = { acknowledged: 0, isOver: false }
    const setting = (n: number) => ["SET", `k${n}`, `v${n}`, "PXAT", String(FAR_MILLIS + n)]
    const writing = (async () => {
      for (let n = 0; !load.isOver && n < 1e6; load.acknowledged = n += 20) {
        const replies = await writer.sendAll(Array.from({ length: 20 }, (_, k) => setting(n + k)))
        assert.deepStrictEqual(new Set(replies), new Set(["OK"]))
      }
    })()
    const long = "x".repeat(3 << 20)
    await writer.send("HSET", "hash", "long", long)
    await until(() => load.acknowledged >= 2_000)
    const { acknowledged } = load
    const file = Path.join(temporaryFolder(), "cache.backup")
    const { code, output } = await raftcache("backup", file, ...at(cluster.others(leader)[0]))
    assert.strictEqual(code, 0, output)
    assert.match(output, /^wrote [^\n]*\n$/, "there is no progress bar without a terminal")
    assert.strictEqual(FileSystem.statSync(file).mode & 0o077, 0)
    load.isOver = true
    await writing
    const lastIndex = await write(writer)
    await cluster.stop("SIGKILL")
    for (const { folder } of cluster.nodes) FileSystem.rmSync(folder, { recursive: true })

    const first = await restore(file)
    cluster.nodes = [first]
    for (const id of ["n2", "n3"]) await (await cluster.joining(id, first)).start()
    await cluster.agreed()
    const keys = Array.from({ length: acknowledged }, (_, n) => n)
    for (const node of cluster.nodes) {
      const client = await node.connect()
      assert.deepStrictEqual(
        await client.sendAll(keys.flatMap((n) => [["GET", `k${n}`], ["PEXPIRETIME", `k${n}`]])),
        keys.flatMap((n) => [`v${n}`, FAR_MILLIS + n])
      )
      assert.isTrue(await client.send("HGET", "hash", "long") === long)
      assert.isAbove(await write(client), lastIndex)
    }
  })

  it("has lists, sets, sorted sets, streams with their groups, and scripts", async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes as [Node]
    const client = await node.connect()
    const sha = String(await client.send("SCRIPT", "LOAD", "return redis.call('llen', 'list')"))
    const replies = await client.sendAll(someOfEachType(8_000))
    assert.isFalse(replies.some((reply) => reply instanceof Refusal))
    const file = Path.join(temporaryFolder(), "cache.backup")
    const { code, output } = await raftcache("backup", file, ...at(node))
    assert.strictEqual(code, 0, output)
    const restored = await (await restore(file)).connect()
    assert.deepStrictEqual(await contentOf(restored), await contentOf(client))
    assert.strictEqual(await restored.send("EVALSHA", sha, "0"), 8_000)
  })

  it("in format 1 is restored, each time above the revisions of the time before", async () => {
    let lastIndex = 0
    for (let times = 0; times < 2; times++) {
      const client = await (await restore(FIXTURE)).connect()
      assert.deepStrictEqual(
        await client.sendAll([
          ["DBSIZE"],
          ["GET", "plain"],
          ["PEXPIRETIME", "far"],
          ["HGETALL", "user"],
          ["HPEXPIRETIME", "user", "FIELDS", "1", "age"]
        ]),
        [3, "value", FAR_MILLIS, ["name", "Ann", "age", "41"], [FAR_MILLIS + 1]]
      )
      assert.isAbove(await write(client), lastIndex)
      for (let writes = 0; writes < 10; writes++) lastIndex = await write(client)
    }
  })

  it("keeps its snapshot beside newer ones, until it is complete or its client is gone", async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes as [Node]
    const [patient, vanishing, other] = await Promise.all([0, 1, 2].map(() => node.connect()))
    const sizeBytes = Number(await patient!.send("RAFT", "BACKUP"))
    await write(other!)
    await vanishing!.send("RAFT", "BACKUP")
    for (let times = 0; times < 2; times++) {
      await write(other!)
      await other!.send("RAFT", "SNAPSHOT")
    }
    await until(() => snapshotsOf(node) === 3)
    for (const offset of ["-1", "1.5", "x", String(sizeBytes)]) {
      assert.instanceOf(await patient!.send("RAFT", "BACKUP", offset), Refusal)
    }
    assert.instanceOf(await other!.send("RAFT", "BACKUP", "0"), Refusal)
    assert.isString(await patient!.send("RAFT", "BACKUP", String(sizeBytes - 1)))
    await until(() => snapshotsOf(node) === 2)
    vanishing!.close()
    await until(() => snapshotsOf(node) === 1)
  })

  it("replaces an older backup only if it succeeds, and never another file", async () => {
    const [node] = (await Cluster.start({ size: 1 })).nodes as [Node]
    const folder = temporaryFolder()
    const [file, notes] = [Path.join(folder, "cache.backup"), Path.join(folder, "notes")]
    FileSystem.writeFileSync(notes, "notes")
    const refused = await raftcache("backup", notes, ...at(node))
    assert.match(refused.output, /is not a backup file, so it is not replaced/)
    assert.strictEqual(FileSystem.readFileSync(notes, "utf8"), "notes")
    FileSystem.copyFileSync(FIXTURE, file)
    const { output } = await raftcache("backup", file, "--json", ...at(node))
    const older = FileSystem.readFileSync(file)
    assert.strictEqual(JSON.parse(output).bytes, older.length)
    assert.isFalse(older.equals(FileSystem.readFileSync(FIXTURE)))

    node.program.pause()
    const interrupted = new Program(["backup", file, ...at(node)])
    await until(() => FileSystem.readdirSync(folder).length === 3)
    assert.strictEqual((await interrupted.signal("SIGINT")).code, 1)
    await node.end("SIGKILL")
    assert.strictEqual((await raftcache("backup", file, ...at(node))).code, 1)
    assert.isTrue(older.equals(FileSystem.readFileSync(file)))
    assert.sameMembers(FileSystem.readdirSync(folder), ["cache.backup", "notes"])
  })
})

describe("restore", () => {
  const sound = (): Buffer => FileSystem.readFileSync(FIXTURE)
  const flipped = (at: number): Buffer =>
    Buffer.from(
      sound().map((byte, place, all) => place === (at + all.length) % all.length ? byte ^ 2 : byte)
    )

  it.each([
    ["is not a backup", () => Buffer.from("REDIS0010")],
    ["is cut off", () => sound().subarray(0, 40)],
    ["is cut off", () => sound().subarray(0, -1)],
    ["has format 3", () => flipped(16)],
    ["is corrupt", () => flipped(42)],
    ["is corrupt", () => flipped(160)],
    ["is corrupt", () => flipped(-1)]
  ])("says in one line that a file %s, and creates nothing", async (cause, content) => {
    const folder = temporaryFolder()
    const file = Path.join(folder, "file")
    FileSystem.writeFileSync(file, content())
    const { code, output } = await raftcache("restore", file, ...into(Path.join(folder, "data")))
    assert.strictEqual(code, 1)
    assert.match(output, new RegExp(`^raftcache: [^\\n]*${cause}[^\\n]*\\n$`))
    assert.deepStrictEqual(FileSystem.readdirSync(folder), ["file"])
  })

  it("with --check only verifies", async () => {
    const folder = temporaryFolder()
    const { code, output } = await raftcache("restore", FIXTURE, "--check")
    assert.strictEqual(code, 0, output)
    const refused = await raftcache("restore", FIXTURE, "--check", ...into(folder))
    assert.deepStrictEqual([refused.code, FileSystem.readdirSync(folder)], [2, []])
    const file = Path.join(folder, "file")
    FileSystem.writeFileSync(file, flipped(-1))
    assert.strictEqual((await raftcache("restore", file, "--check")).code, 1)
  })

  it("never overwrites a data folder", async () => {
    const folder = temporaryFolder()
    const identity = (): string => FileSystem.readFileSync(Path.join(folder, "identity"), "utf8")
    await raftcache("restore", FIXTURE, ...into(folder))
    const before = identity()
    const { code, output } = await raftcache("restore", FIXTURE, ...into(folder))
    assert.deepStrictEqual([code, identity()], [1, before])
    assert.include(output, "the folder is not empty")
  })
})
