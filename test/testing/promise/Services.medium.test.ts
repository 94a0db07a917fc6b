/** Entry files, and HTTP between their processes. test/planted has real frameworks. */
import { execFileSync } from "node:child_process"
import { statSync } from "node:fs"
import { createServer } from "node:http"
import { afterAll, describe, expect, it } from "vitest"
import { entry, simulate } from "../../../src/testing/promise/index.ts"
import { cleanUp } from "../../process/Cluster.ts"
import { application, ESBUILD } from "./Application.ts"
import { failureOf } from "./Helpers.ts"

afterAll(cleanUp)

const COUNTER = {
  "server.ts": `
    import { createServer } from "node:http"
    import { env } from "node:process"
    import common from "common"
    const { next } = await import("./count.js")
    globalThis.visits ??= 0
    env.SEEN += "!"
    createServer((_, response): void => {
      response.end([process.env.HOSTNAME, process.env.SEEN, next(), ++visits, ++common.count].join())
    }).listen(env.PORT)`,
  "count.ts": "let count: number = 0; export const next = () => ++count",
  "node_modules/common/index.js": "exports.count = 0"
}

const OPTIONS = { env: { PORT: "3000", SEEN: "" }, shared: ["common"] }

const textAt = async (url: string) => (await fetch(url)).text()

const failureOfEntry = async (files: Record<string, string>) => {
  const program = await entry(application(files))
  return await simulate({ nodes: 1 }, ({ on }) => on("web", program)).catch((error) => error.stack)
}

describe("an entry", () => {
  it("has fresh modules, globals and variables in each process", async () => {
    const web = await entry(application(COUNTER), OPTIONS)
    await simulate({ nodes: 1 }, async ({ launch, listening, restart }) => {
      const ask = (name: string) => listening(name).then(textAt)
      for (const name of ["a", "b"]) launch(name, web)
      const seen = [await ask("a"), await ask("a"), await ask("b")]
      await restart("a")
      expect([...seen, await ask("a")]).toEqual([
        "a,!,1,1,1",
        "a,!,2,2,2",
        "b,!,1,1,3",
        "a,!,1,1,4"
      ])
    })
    expect(["visits" in globalThis, "SEEN" in process.env]).toEqual([false, false])
  })

  it("knows its files, and that it is the main module", async () => {
    const stack = await failureOfEntry({
      "main.cjs": `#!/usr/bin/env node
        try { require("optional") } catch {}
        if (require.main === module) require("./lib/inner.cjs")("__dirname")`,
      "lib/inner.cjs": `"use strict"
        module.exports = (word) => {
          throw new Error([word, __dirname.slice(-3), require.main === module, require("./url.mjs").url])
        }`,
      "lib/url.mjs": "const __dirname = import.meta.url; export const url = __dirname.slice(-11)"
    })
    expect(stack).toMatch(
      /^Error: __dirname,lib,false,lib\/url.mjs\n[^]*inner.cjs:3:17.*\n.*main.cjs:3:/
    )
  })

  it("loads by computed names, and reads its own file of variables", async () => {
    const stack = await failureOfEntry({
      "main.mjs": `import found from "./lib/load.cjs"
        import { PassThrough } from "node:stream"
        import { TLSSocket } from "node:tls"
        new TLSSocket(new PassThrough()) // as got does
        process.loadEnvFile(new URL(".env", import.meta.url))
        const { default: word } = await import(new URL("lib/b.mjs", import.meta.url).href)
        throw new Error([found, word, process.env.LOADED, process.env.HOSTNAME])`,
      "lib/load.cjs": `module.exports = ["./a.cjs"].map((name) => module.parent && require(name))`,
      "lib/a.cjs": `module.exports = "a"`,
      "lib/b.mjs": `export default "b"`,
      ".env": "LOADED=yes\nHOSTNAME=other"
    })
    expect([stack.split("\n")[0], "LOADED" in process.env]).toEqual(["Error: a,b,yes,web", false])
  })

  it("fails the test also after SIGTERM", async () => {
    const text = `await new Promise((go) => process.on("SIGTERM", go)); throw new Error("late")`
    const web = await entry(application({ "main.mjs": text }))
    const run = simulate({ nodes: 1 }, ({ launch, stop }) => (launch("web", web), stop("web")))
    expect(await failureOf(run)).toMatch(/^late/)
  })

  it("is refused a watcher of files, with its own line", async () => {
    const files = { "main.ts": `type A = 1;\n\n(await import("fs")).watch(".").close()` }
    expect(await failureOfEntry(files)).toMatch(/web waits for a file, .*main.ts:3:/)
  })

  it.each([
    [/needs esbuild, .*npm install/, { [`${ESBUILD}/index.js`]: `require("not-installed")` }],
    [/0.19 or later, not 0.14.0/, { [`${ESBUILD}/index.js`]: `exports.version = "0.14.0"` }],
    [/decorator metadata.* the compiled file/, {
      "tsconfig.json": `{ "extends": "./base" }`,
      "base.json": `{ "compilerOptions": { "emitDecoratorMetadata": true } }`
    }]
  ])("says what it lacks: %s", async (message, files) => {
    const file = application({ "main.ts": "@Injectable()\nclass Orders {}", ...files })
    await expect(entry(file)).rejects.toThrow(message)
    await expect(entry(`${file}x`)).rejects.toThrow("there is no file")
    await expect(entry(file, { envs: {} } as never)).rejects.toThrow("no option envs")
  })

  it.skipIf(process.platform === "win32")(
    "finds a linked esbuild after a stat of a pipe",
    async () => {
      const file = application({ "main.ts": "" })
      await entry(application({ "main.ts": "" }))
      execFileSync("mkfifo", [`${file}.pipe`])
      statSync(`${file}.pipe`)
      expect(await entry(file)).toBeTypeOf("function")
    }
  )
})

describe("a server", () => {
  const named = ({ name }: { name: string }) =>
    createServer((_, response) => void setTimeout(() => response.end(name), 100)).listen(80)

  it("is found by its machine's name, by its own process, or as behind a balancer", () =>
    simulate({ nodes: 1, twice: true }, async ({ on }) => {
      const answers = async (url: string) =>
        [...new Set(await Promise.all(Array.from({ length: 12 }, () => textAt(url))))].sort()
      await Promise.all([on("a", named), on("B", named)])
      expect([await answers("http://B"), await answers("http://shop")]).toEqual([["B"], ["B", "a"]])
      expect(await on("a", () => answers("http://localhost"))).toEqual(["a"])
    }))

  it("suffers the faults of its process", () =>
    simulate({ nodes: 1 }, async (cluster) => {
      const during = async (fault: () => Promise<unknown>) => {
        const [began, answer] = [Date.now(), textAt("http://web").catch(({ cause }) => cause.code)]
        await cluster.sleep(50).then(fault)
        return [await answer, Math.floor((Date.now() - began) / 1_000)]
      }
      await cluster.on("web", named)
      expect([
        await during(() => cluster.pause("web", "2s")),
        await during(() => cluster.partition("web").then(() => setTimeout(cluster.heal, 3_000))),
        await during(() => cluster.disconnect("web")),
        await during(() => cluster.crash("web")),
        await during(async () => {})
      ]).toEqual([
        ["web", 2],
        ["web", 3],
        ["ECONNRESET", 0],
        ["ECONNRESET", 0],
        ["ECONNREFUSED", 0]
      ])
      await cluster.partition("web")
      expect(await during(async () => setTimeout(cluster.heal, 3_000))).toEqual(["ECONNREFUSED", 3])
    }))

  it("may start after its first client, but a port without any fails the test", async () => {
    const asking = (url: string) =>
      failureOf(simulate({ nodes: 1 }, ({ on }) => fetch(url).catch(() => on("web", named))))
    expect(await asking("http://web")).toBe("it has passed")
    expect(await asking("http://db:5432")).toMatch(
      /port 5432 of db.*Services.*Nothing has listened/
    )
  })
})
