/**
 * `raftcache wal` on the folders of real nodes. It reports the same as the node, and does not
 * change the folder.
 */
import { afterAll, afterEach, assert, beforeAll, beforeEach, describe, it } from "@effect/vitest"
import * as FileSystem from "node:fs"
import { join } from "node:path"
import { crc32 } from "node:zlib"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { endAll, Program } from "./Program.ts"

afterEach(endAll)
afterAll(cleanUp)

const LOG = "000000000001.log"

let node: Node
let copy: string

/** A stopped node with twenty keys. */
beforeAll(async () => {
  node = (await Cluster.start({ size: 1 })).nodes[0]!
  const client = await node.connect()
  for (let at = 0; at < 20; at++) {
    assert.strictEqual(await client.send("SET", `key-${at}`, "v".repeat(100)), "OK")
  }
  await node.end("SIGTERM")
  copy = join(temporaryFolder(), "copy")
  FileSystem.cpSync(node.folder, copy, { recursive: true })
})

/** Each test may change the folder. */
beforeEach(() => {
  FileSystem.rmSync(node.folder, { recursive: true })
  FileSystem.cpSync(copy, node.folder, { recursive: true })
})

const wal = async (action: string, ...flags: ReadonlyArray<string>) => {
  const program = new Program(["wal", action, "--data", node.folder, ...flags])
  const { code } = await program.ended
  return { code, output: program.output, standardOutput: program.standardOutput }
}

/** All files of a folder with their sizes and modification times. */
const snapshot = (folder: string) =>
  FileSystem.readdirSync(folder).sort().map((file) => {
    const { mtimeMs, size } = FileSystem.lstatSync(join(folder, file))
    return { file, mtimeMs, size }
  })

const alter = (file: string, change: (bytes: Buffer) => Buffer): void =>
  FileSystem.writeFileSync(file, change(FileSystem.readFileSync(file)))

describe("raftcache wal", () => {
  it("verifies and prints the log of a stopped node, without changing the folder", async () => {
    const before = snapshot(node.folder)
    const verified = await wal("verify")
    assert.strictEqual(verified.code, 0, verified.output)
    assert.match(verified.output, /node n1 of n1\ncluster [0-9a-f]{16}, .* format 2\n/)
    assert.match(verified.output, /^sound: 1 segment, \d+ records, \d+ bytes, last entry \d+ of/m)
    const inspected = await wal("inspect", "--from", "3", "--to", "4")
    assert.strictEqual(inspected.code, 0, inspected.output)
    const entries = [...inspected.output.matchAll(/^ {4}entry (\d+) /gm)].map(([, index]) => index)
    assert.deepStrictEqual(entries, ["3", "4"])
    const { output } = await wal("inspect", "--lines", "2")
    assert.match(output, /^\d+ more lines: --lines \d+ shows all, --from and --to show a part$/m)
    const json = JSON.parse((await wal("inspect", "--json")).standardOutput)
    assert.deepInclude(json, { sound: true, isRunning: false, linesLeftOut: 0 })
    assert.strictEqual(json.segments[0].file, LOG)
    assert.deepStrictEqual(snapshot(node.folder), before)
  })

  it("works while the node is running, and says so", async () => {
    await node.start()
    const before = FileSystem.readdirSync(node.folder).sort()
    const { code, output } = await wal("verify")
    assert.strictEqual(code, 0, output)
    assert.match(output, /^a node is running on this folder/m)
    assert.match(output, /^sound: /m)
    assert.deepStrictEqual(FileSystem.readdirSync(node.folder).sort(), before)
    const client = await node.connect()
    assert.strictEqual(await client.send("SET", "key", "value"), "OK")
  })

  it("reports the same position of a corrupt log as the node", async () => {
    const file = join(node.folder, LOG)
    alter(file, (bytes) => {
      bytes[bytes.length >> 1]! ^= 1
      return bytes
    })
    const before = FileSystem.readFileSync(file)
    const program = node.launch()
    assert.deepStrictEqual(await program.ended, { code: 1, signal: null }, program.output)
    const place = /is damaged: (000000000001\.log), byte (\d+): .*move it away/.exec(program.output)
    assert.isNotNull(place, program.output)
    const verified = await wal("verify")
    assert.strictEqual(verified.code, 1)
    assert.include(verified.output, `not sound: ${place![1]}, byte ${place![2]}\n`)
    assert.include(verified.output, place![0])
    const json = JSON.parse((await wal("verify", "--json")).standardOutput)
    const at = { file: LOG, byte: Number(place![2]) }
    assert.deepInclude(json, { sound: false, reason: "Corrupt", at })
    assert.deepStrictEqual(FileSystem.readFileSync(file), before)
  })

  it("distinguishes a torn last write from corruption, and does not truncate it", async () => {
    const file = join(node.folder, LOG)
    alter(file, (bytes) => bytes.subarray(0, bytes.length - 1))
    const { size } = FileSystem.statSync(file)
    const { code, output } = await wal("verify")
    assert.strictEqual(code, 0, output)
    const torn = /^000000000001\.log, byte (\d+): \d+ bytes belong to a torn write, which/m.exec(
      output
    )
    assert.isNotNull(torn, output)
    assert.strictEqual(FileSystem.statSync(file).size, size)
    const [, removedBytes] = await node.launch().said(/interrupted .* the last (\d+) bytes of/)
    assert.strictEqual(Number(removedBytes), size - Number(torn![1]))
  })

  it("refuses a folder with another format version, like the node", async () => {
    const line = JSON.stringify({ format: 7 })
    const checksum = crc32(line).toString(16).padStart(8, "0")
    FileSystem.writeFileSync(join(node.folder, "identity"), `${line}\n${checksum}\n`)
    const program = node.launch()
    assert.deepStrictEqual(await program.ended, { code: 1, signal: null }, program.output)
    const verified = await wal("verify")
    assert.strictEqual(verified.code, 1)
    for (const { output } of [program, verified]) {
      assert.match(output, /identity is in format 7.* .* version of raftcache wrote it/)
    }
  })

  it.each([
    ["no action", ["wal"], 2, /wal takes "inspect", "verify", "replay" or "keys"/],
    ["an action that there is not", ["wal", "mend"], 2, /wal takes .* not "mend"/],
    ["no folder", ["wal", "verify"], 2, /--data is missing/],
    ["a folder that is not there", ["wal", "verify", "--data", "./none"], 1, /cannot be read/],
    ["a folder of something else", ["wal", "verify", "--data", "."], 1, /it has no file "identity"/]
  ])("refuses %s with a reason", async (_, words, code, why) => {
    const workingFolder = temporaryFolder()
    const program = new Program(words, { workingFolder })
    assert.strictEqual((await program.ended).code, code, program.output)
    assert.match(program.output, why)
    assert.isEmpty(FileSystem.readdirSync(workingFolder))
  })
})
