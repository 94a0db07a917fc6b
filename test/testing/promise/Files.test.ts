/** A program reads files as under Node.js, and writes none asynchronously. */
import fs from "node:fs"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { promisify } from "node:util"
import { afterAll, describe, expect, it } from "vitest"
import { simulate } from "../../../src/testing/promise/index.js"
import { cleanUp, temporaryFolder } from "../../process/Cluster.js"
import { failureOf } from "./Helpers.js"

afterAll(cleanUp)

const folder = temporaryFolder()
const [file, content] = [join(folder, "page"), "line\n".repeat(200_000)]
fs.writeFileSync(file, content)

// These are taken before the run, as the modules of a test take them.
const { open, opendir, readdir, readFile, unlink, writeFile } = fs.promises
const [stat, readWithCallback] = [promisify(fs.stat), promisify(fs.readFile)]

describe("a program", () => {
  it.each<[string, () => Promise<unknown>]>([
    ["a file", () => readFile(file, "utf8")],
    ["a file with a callback", () => readWithCallback(file, "utf8")],
    ["a missing file", () => readFile(`${file}s`).catch(String)],
    [
      "two sizes at once",
      async () => (await Promise.all([stat(file), stat(folder)])).map((it) => it.size)
    ],
    ["a folder", () => readdir(folder, { recursive: true })],
    ["an open folder", async () => {
      for await (const { name } of await opendir(folder)) return name
    }],
    ["a stream", () => text(fs.createReadStream(file))],
    ["the stream of a handle", async () => text((await open(file)).createReadStream())]
  ])("reads %s, in no time", async (_, read) => {
    const real = await read()
    await simulate({ nodes: 1, twice: true }, async ({ sleep }) => {
      const began = performance.now()
      expect([await read(), performance.now()]).toEqual([real, began])
      await sleep(10)
    })
  })

  it("cannot stop the clock by a loop of reads", () =>
    simulate({ nodes: 1 }, async () => {
      const began = Date.now()
      for (let reads = 0; reads < 2_000 && Date.now() === began; reads++) await stat(file)
      expect(Date.now()).toBeGreaterThan(began)
    }))

  it("leaves no file open", async () => {
    const handle = await simulate({ nodes: 1 }, () => open(file))
    await expect.poll(() => handle.stat().catch(({ code }) => code)).toBe("EBADF")
    const descriptor = await simulate({ nodes: 1 }, () => promisify(fs.open)(file, "r"))
    expect(() => fs.fstatSync(descriptor)).toThrow("EBADF")
  })

  it.each<[string, () => unknown]>([
    ["writeFile", () => writeFile(file, "")],
    ["unlink", () => unlink(file)],
    ["open", () => open(file, "r+")],
    ["open with a number", () => promisify(fs.open)(file, fs.constants.O_TRUNC)],
    ["readFile with a flag", () => fs.promises.readFile(file, { flag: "w+" })],
    [
      "a stream",
      () => new Promise((done) => fs.createWriteStream(file).on("error", done).end(done))
    ]
  ])("is refused a write before it happens: %s", async (_, write) => {
    expect(await failureOf(simulate({ nodes: 1 }, write))).toContain("a file that it writes")
    expect(fs.statSync(file).size).toBe(content.length)
  })
})
