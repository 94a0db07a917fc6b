/** Programs that use the built package, and end soon. */
import { execFile } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { describe, expect, it, onTestFinished } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { installIn } from "../applications/ApplicationFolder.ts"
import { serve } from "../entrypoints/Connected.ts"
import { freePorts } from "./Cluster.ts"

const application = (...packages: ReadonlyArray<string>): string => {
  const folder = mkdtempSync(join(tmpdir(), "raftcache-short-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  installIn(folder, packages)
  return folder
}

const printedBy = async (cwd: string, program: string, flags: ReadonlyArray<string> = []) => {
  writeFileSync(join(cwd, "main.mjs"), program)
  return (await promisify(execFile)(process.execPath, [...flags, "main.mjs"], { cwd })).stdout
    .trim()
}

describe("a process that gives up a lock and exits at once does not get the lock", () => {
  const exit = `() => { console.log("gave up"); process.exit() }`

  const withPromises = (call: string) => (at: string) => `
    import { connect } from "raftcache/promise"
    const cache = await connect({ at: "${at}", requestTimeout: "1m" })
    const [{ lease }, ttl, signal] = [cache, "1h", AbortSignal.timeout(300)]
    await ${call}.catch(${exit})`

  const withEffect = (at: string) => `
    import { Effect } from "effect"
    import { Lease, RaftCache } from "raftcache"
    await Lease.hold("a", () => Effect.void, { ttl: "1h" }).pipe(
      Effect.timeout(300),
      Effect.match({ onFailure: ${exit}, onSuccess: () => {} }),
      Effect.provide(RaftCache.layerClient({ at: "${at}", requestTimeout: "1m" })),
      Effect.runPromise
    )`

  it.each<[string, (at: string) => string, ...Array<string>]>([
    ["after maxWait", withPromises(`lease.hold("a", () => {}, { ttl, maxWait: 300 })`)],
    ["by a signal", withPromises(`lease.acquire("a", { ttl, signal })`)],
    ["of a singleton", withPromises(`lease.singleton("a", () => {}, { ttl, signal })`)],
    ["by close", withPromises(`(setTimeout(cache.close, 300), lease.acquire("a", { ttl }))`)],
    ["by an interruption in Effect", withEffect, "effect"]
  ])("%s", async (_, program, ...packages) => {
    const at = await serve()
    await using cache = await connect({ at, requestTimeout: "1m" })
    const held = await cache.lease.acquire("a", { ttl: "1h" })
    // The default logger of Effect prints the client's id.
    const logged = packages.length === 0 ? "" : ".* holds its leases as .*\n"
    expect(await printedBy(application(...packages), program(at)))
      .toMatch(new RegExp(`^${logged}gave up$`))
    await held.release()
    expect(await cache.lease.hold("a", () => "free", { maxWait: "20s" })).toBe("free")
  })
})

describe("an embedded node", () => {
  const opening = async () => {
    const peers = `n1=127.0.0.1:${(await freePorts(1))[0]}`
    return `import { open } from "raftcache/promise"
      const options = { id: "n1", peers: "${peers}", data: "data", log: () => {} }
      const print = ({ message, reason }) => console.log(reason, message)\n`
  }

  it("that was closed does not break the next import of a package that pnpm has linked", async () => {
    const folder = application()
    const store = join(folder, "node_modules/.pnpm/report/node_modules")
    const sources = { report: `export * from "table"`, table: `export const title = "loaded"` }
    for (const [name, source] of Object.entries(sources)) {
      mkdirSync(join(store, name), { recursive: true })
      writeFileSync(join(store, name, "package.json"), `{ "type": "module", "main": "index.js" }`)
      writeFileSync(join(store, name, "index.js"), source)
    }
    symlinkSync(join(store, "report"), join(folder, "node_modules/report"))
    const program = `await (await open(options)).close()
      console.log((await import("report")).title)`
    expect(await printedBy(folder, await opening() + program)).toBe("loaded")
  })

  it("names its own process if that has the folder, also from a second copy of the package", async () => {
    const program = `const first = await open(options)
      const require = process.getBuiltinModule("module").createRequire(import.meta.url)
      for (const file of Object.keys(require.cache)) delete require.cache[file]
      await require("raftcache/promise").open(options).catch(print)
      await first.close()`
    expect(await printedBy(application(), await opening() + program))
      .toMatch(/^Locked .* this process has already opened.*globalThis/)
  })

  it.each([[[]], [["--allow-fs-write=*"]], [["--allow-fs-write=*", "--allow-worker"]]])(
    "names the permission model of Node.js, and not the disk: %j",
    async (allowed) => {
      const flags = ["--permission", "--allow-net"]
      const program = await opening() +
        `await open(options).then((cache) => (console.log("runs"), cache.close()), print)`
      expect(
        await printedBy(application(), program, [
          ...flags,
          "--allow-fs-read=*",
          ...allowed
        ])
      )
        .toMatch(/^Failed The permission model .* use connect\.$/)
    }
  )
})
