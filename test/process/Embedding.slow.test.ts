import { Redis } from "ioredis"
import { execFileSync, spawnSync } from "node:child_process"
import { mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { afterEach, assert, describe, it } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const root = fileURLToPath(new URL("../..", import.meta.url))

const textOf = (page: string): string => readFileSync(`${root}${page}`, "utf8")

/** The example of a page whose first line names this file, with free ports. */
const exampleOf = async (page: string, file: string): Promise<string> => {
  const [, code] = new RegExp(`\\n(// ${file}[^]*?)\`\`\``).exec(textOf(page)) ??
    assert.fail(`${page} has no example that begins with // ${file}`)
  const ports = await freePorts(3)
  return ports.reduce((text, port, i) => text.replace(`:720${i + 1}`, `:${port}`), code!)
}

/** The archive that npm would publish. */
const pack = (): Buffer => {
  const folder = temporaryFolder()
  const packing = ["pack", "--ignore-scripts", "--json", "--pack-destination", folder]
  const packed = execFileSync("npm", packing, { cwd: root, encoding: "utf8", stdio: "pipe" })
  const [{ filename }] = JSON.parse(packed)
  return readFileSync(join(folder, filename))
}

/** All tests install the same archive. */
let archive: Buffer | undefined

/** Installs the packed project like `npm install`, beside Effect or without it. */
const install = (folder: string, hasEffect: boolean): void => {
  const modules = join(folder, "node_modules")
  mkdirSync(modules)
  execFileSync("tar", ["-xz", "-C", modules], { input: archive ??= pack() })
  renameSync(join(modules, "package"), join(modules, "raftcache"))
  for (const name of hasEffect ? ["effect", "@effect"] : []) {
    symlinkSync(`${root}node_modules/${name}`, join(modules, name))
  }
}

describe.each([
  ["README.md", "app.mjs", true],
  ["docs/embedding.md", "p.mjs", false]
])("%s: %s, with the packed project in an empty folder", (page, file, hasEffect) => {
  afterEach(cleanUp)

  it("runs as a cluster of three processes that share a counter", async () => {
    const folder = temporaryFolder()
    install(folder, hasEffect)
    const script = join(folder, "app.mjs")
    writeFileSync(script, await exampleOf(page, file))
    const programs = ["n1", "n2", "n3"].map((id) =>
      new Program([id], { script, workingFolder: folder })
    )
    const visits = await Promise.all(
      programs.map(async (program) => Number((await program.said(/made visit (\d)/))[1]))
    )
    assert.sameMembers(visits, [1, 2, 3])
    // `NodeRuntime.runMain` reports an interruption with 130.
    const code = hasEffect ? 130 : 0
    for (const program of programs) {
      assert.deepStrictEqual(await program.signal("SIGTERM"), { code, signal: null })
    }
  })

  it("says why, and fails, if its node cannot start", async () => {
    const folder = temporaryFolder()
    install(folder, hasEffect)
    const script = join(folder, "app.mjs")
    writeFileSync(script, await exampleOf(page, file))
    writeFileSync(join(folder, "data"), "")
    const program = new Program(["n1"], { script, workingFolder: folder })
    assert.strictEqual((await program.ended).code, 1)
    assert.match(program.output, /data\/\w+-n1/)
  })
})

describe("the README", () => {
  afterEach(cleanUp)

  it("has commands that start three servers, which share their keys", async () => {
    const ports = await freePorts(6)
    const text = [7101, 7102, 7103, 6379, 6380, 6381].reduce(
      (all, port, at) => all.replaceAll(`:${port}`, `:${ports[at]}`),
      textOf("README.md")
    )
    const [, peers] = /^\$ P=(.*)$/m.exec(text)!
    const workingFolder = temporaryFolder()
    const servers = [...text.matchAll(/^\$ node dist\/main\.js (--id .*) &$/gm)].map(([, flags]) =>
      new Program(flags!.replace("$P", peers!).split(" "), { workingFolder })
    )
    assert.lengthOf(servers, 3)
    const [first, third] = [ports[3]!, ports[5]!].map((port) =>
      new Redis({ port, maxRetriesPerRequest: null }).on("error", () => {})
    )
    try {
      assert.strictEqual(await first!.set("greeting", "hello"), "OK")
      assert.strictEqual(await third!.get("greeting"), "hello")
    } finally {
      first!.disconnect()
      third!.disconnect()
    }
  })

  it("leads to a test with Effect that passes in vitest", async () => {
    const folder = temporaryFolder()
    install(folder, true)
    symlinkSync(`${root}node_modules/vitest`, join(folder, "node_modules/vitest"))
    writeFileSync(
      join(folder, "visits.test.mjs"),
      await exampleOf("docs/testing.md", "visits.test.mjs")
    )
    const { status, stderr, stdout } = spawnSync(
      process.execPath,
      [`${root}node_modules/vitest/vitest.mjs`, "run"],
      { cwd: folder, encoding: "utf8" }
    )
    assert.strictEqual(status, 0, stdout + stderr)
  })
})

/** Exports what it makes, so that its declarations name the types of the package. */
const application = `import { Config, Effect, Layer, Result, Schema } from "effect"
import { Keys, Messages, RaftCache } from "raftcache"

export const CacheLive = RaftCache.layer({ id: "n1", peers: "n1=127.0.0.1:7101", data: "data" })
export const ConfiguredLive = RaftCache.layerConfig({
  id: Config.String("CACHE_ID"),
  peers: Config.String("CACHE_PEERS"),
  data: Config.succeed("data"),
  reads: Config.Literals(["linearizable", "lease"], "CACHE_READS")
})

export const status = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.status)
export const members = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.members)
export const stopped = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.stopped)
export const entry = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.getEntry("a"))
export const decorated = Effect.map(RaftCache.RaftCache, (cache) => ({
  ...cache,
  get: (key: string) => cache.get("shop:" + key)
}))

export const sessions = RaftCache.collection(Schema.Struct({ account: Schema.String }), {
  prefix: "session:"
})
export const session = (id: string) => sessions.getAndTouch(id)
export const renamed = sessions.modify("1", () => ({ account: "bob" }))
export const counted = RaftCache.transaction((tx) => Result.succeed(tx))
export const notices = Messages.channel("notices")
export const incoming = notices.subscribe
export const cleared = Keys.deletePrefix("session:")

export const main = RaftCache.launch(Layer.empty).pipe(Effect.provide(CacheLive))
`

const compilerOptions = {
  target: "ES2022",
  module: "NodeNext",
  strict: true,
  declaration: true,
  skipLibCheck: true,
  types: []
}

/** The same without Effect, in a project that checks the declarations of its packages. */
const plainApplication = `import { json, open, RaftCacheError } from "raftcache/promise"

export const cache = open({ id: "n1", peers: "n1=127.0.0.1:7101", data: "data" })
export const sessions = cache.then((open) => open.collection(json<string>(), { prefix: "s:" }))
export const codeOf = (error: unknown) => error instanceof RaftCacheError ? error.code : undefined
export const main = async () => {
  await using opened = await cache
  for await (const key of opened.keys.withPrefix("s:")) await opened.delete(key)
}
`

describe("an application that is compiled with declarations", () => {
  afterEach(cleanUp)

  it.each([
    ["with Effect", application, true, "module", {}],
    ["without Effect", plainApplication, false, "module", { skipLibCheck: false }],
    ["without Effect as CommonJS", plainApplication, false, "commonjs", { skipLibCheck: false }]
  ])("can export what it makes with the package, %s", (_, text, hasEffect, type, options) => {
    const folder = temporaryFolder()
    install(folder, hasEffect)
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type }))
    writeFileSync(join(folder, "application.ts"), text)
    writeFileSync(
      join(folder, "tsconfig.json"),
      JSON.stringify({ compilerOptions: { ...compilerOptions, ...options } })
    )
    const compiler = `${root}node_modules/typescript/bin/tsc`
    const { stdout } = spawnSync(process.execPath, [compiler, "-p", folder], { encoding: "utf8" })
    assert.strictEqual(stdout, "")
  })
})
