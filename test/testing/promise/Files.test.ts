/** A program reads and writes files as under Node.js, in a repeatable order. */
import { once } from "node:events"
import fs from "node:fs"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { promisify } from "node:util"
import { afterAll, describe, expect, it } from "vitest"
import { entry, simulate } from "../../../src/testing/promise/index.ts"
import { cleanUp, temporaryFolder } from "../../process/Cluster.ts"
import { application } from "./Application.ts"

afterAll(cleanUp)

const folder = temporaryFolder()
const [file, content] = [join(folder, "page"), "line\n".repeat(200_000)]
fs.writeFileSync(file, content)

// The functions are taken before the run, as the modules of a test take them.
const { appendFile, cp, mkdir, open, opendir, readdir, readFile, rename, rm, writeFile } =
  fs.promises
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
    await expect(handle.stat()).rejects.toMatchObject({ code: "EBADF" })
    const descriptor = await simulate({ nodes: 1 }, () => promisify(fs.open)(file, "r"))
    expect(() => fs.fstatSync(descriptor)).toThrow("EBADF")
  })
})

describe("a program that writes", () => {
  const newPath = () => join(temporaryFolder(), "log")
  const contentOf = (path: string) => fs.readFileSync(path, "utf8")
  const [append, write] = [promisify(fs.appendFile), promisify(fs.write)]

  it.each<[string, (path: string) => Promise<unknown>]>([
    ["a file", (path) => writeFile(path, content)],
    ["a file with a callback", (path) => append(path, content)],
    ["a stream", (path) => once(fs.createWriteStream(path).end(content), "close")],
    [
      "a handle",
      async (path) => once((await open(path, "w")).createWriteStream().end(content), "close")
    ],
    ["folders", async (path) => {
      await mkdir(`${path}s/a`, { recursive: true })
      await cp(folder, `${path}s/a/b`, { recursive: true })
      await rename(`${path}s/a/b/page`, path)
      await rm(`${path}s`, { recursive: true })
    }]
  ])("%s takes no time", (_, work) =>
    simulate({ nodes: 1, twice: true }, async () => {
      const [path, began] = [newPath(), performance.now()]
      await work(path)
      expect([contentOf(path), performance.now()]).toEqual([content, began])
    }))

  it("gets the errors of the system", () =>
    simulate({ nodes: 1 }, async () => {
      for (const each of [append, appendFile]) {
        await expect(each(join(newPath(), "a"), "")).rejects.toMatchObject({ code: "ENOENT" })
      }
    }))

  it.each([["promises", appendFile], ["callbacks", append]])(
    "keeps the order of concurrent %s",
    (_, add) =>
      simulate({ nodes: 1 }, async () => {
        const [path, ended] = [newPath(), [] as Array<number>]
        const all = Array.from({ length: 100 }, (__, n) => n)
        await Promise.all(
          all.map((n) => add(path, `${n}`.padEnd(n % 2 ? 4 : 100_000)).then(() => ended.push(n)))
        )
        expect([contentOf(path).trim().split(/ +/).map(Number), ended]).toEqual([all, all])
      })
  )

  it("never sees a request take effect within the turn that has made it", () =>
    simulate({ nodes: 1 }, async () => {
      const path = newPath()
      const made = mkdir(path)
      for (let look = 0; look < 2_000; look++) expect(await fs.existsSync(path)).toBe(false)
      await made
    }))

  it("completes the requests that nobody awaits, and then closes the files of an entry", async () => {
    const path = newPath()
    const code = `const fs = require("fs")
      fs.open(process.env.LOG, "w", (_, own) => {
        for (const text of [own, ".", 0]) fs.write(own, String(text), () => {})
        process.exit()
      })`
    const web = await entry(application({ "web.cjs": code }), { env: { LOG: path } })
    await simulate({ nodes: 1 }, async ({ launch, sleep }) => {
      launch("web", web)
      await sleep(10)
      void rename(path, `${path}s`)
    })
    expect(contentOf(`${path}s`)).toMatch(/^\d+\.0$/)
    expect(() => fs.fstatSync(Number(contentOf(`${path}s`)))).toThrow("EBADF")
  })

  it("changes nothing after its exit", async () => {
    const path = newPath()
    const program = () => Promise.resolve().then(() => process.exit()).finally(() => mkdir(path))
    await simulate({ nodes: 1 }, ({ on }) => on("web", program).catch(() => {}))
    expect(fs.existsSync(path)).toBe(false)
  })

  it("can use a stream from before the simulation in every run", async () => {
    const path = newPath()
    const log = fs.createWriteStream(path)
    await once(log, "ready")
    await simulate({ nodes: 1, seeds: 3 }, ({ seed }) => log.write(`${seed}`))
    expect(contentOf(path)).toBe("123")
    log.close()
  })

  it("can keep a file that it has opened for later runs, as a shared logger does", async () => {
    const path = newPath()
    let log: fs.WriteStream | undefined
    let handle: fs.promises.FileHandle | undefined
    await simulate({ nodes: 1, seeds: 3 }, async ({ seed }) => {
      log ??= fs.createWriteStream(path, { flags: "a" })
      await (handle ??= await open(path, "a")).write("-")
      log.write(`${seed}`)
    })
    expect(contentOf(path)).toBe("-1-2-3")
    await Promise.all([once(log!.end(), "close"), handle!.close()])
  })

  it("cannot stop the clock by a loop", () =>
    simulate({ nodes: 1 }, async () => {
      const [began, own] = [Date.now(), fs.openSync(newPath(), "w")]
      for (let writes = 0; writes < 2_000; writes++) await write(own, "a")
      fs.closeSync(own)
      expect(Date.now()).toBeGreaterThan(began)
    }))
})
