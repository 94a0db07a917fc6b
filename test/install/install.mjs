/**
 * Installs the package as its users do, and runs its main job there: `npm run test:install`.
 *
 * Each installation begins with an empty folder. A package that is packed here is installed beside
 * new and old versions of Effect and without it, where npm must not print a warning, and also runs
 * on Bun and on Deno. The examples of the manual are installed from Git, by the lines above them.
 * publint, @arethetypeswrong/cli and TypeScript 5 check how other tools resolve the package.
 * webpack, esbuild, Rollup and Jest must cope with a node that is loaded late.
 * npm, pnpm and Yarn install the archive by the commands of docs/getting-started.md.
 * `--short` only installs the archive without Effect, for which npm fetches nothing.
 */
import assert from "node:assert/strict"
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import {
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync
} from "node:fs"
import * as Net from "node:net"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { parseArgs, promisify } from "node:util"
import { createClient } from "redis"

const root = join(import.meta.dirname, "../..")
const execute = promisify(execFile)

const npm = async (folder, ...words) => {
  const { stderr, stdout } = await execute("npm", words, { cwd: folder, maxBuffer: 1 << 26 })
  return { stderr, stdout }
}

const withEffect = `
  import { Effect } from "effect"
  import { RaftCache } from "raftcache"
  const program = Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    yield* cache.set("greeting", "hello")
    return yield* cache.get("greeting")
  })
  const { value } = await Effect.runPromise(Effect.provide(program, RaftCache.layerMemory))
  console.log(value)`

/** The entry points that run on the application's Effect. */
const FOR_EFFECT = ["raftcache", "raftcache/testing", "raftcache/cluster", "raftcache/sim"]

/** `raftcache/cluster` loads its modules late. */
const withStorage = `
  import { Layer } from "effect"
  import { RunnerStorage } from "effect/cluster"
  import { layerRunnerStorage } from "raftcache/cluster"
  ${withEffect}
  const storage = Layer.provide(layerRunnerStorage({ prefix: "a:" }), RaftCache.layerMemory)
  const runners = RunnerStorage.RunnerStorage.use((it) => it.getRunners)
  console.log((await Effect.runPromise(Effect.provide(runners, storage))).length, "runners")`

const withAll = [...FOR_EFFECT.map((name) => `import "${name}"`), withStorage].join("\n")

const STORAGE_WORKS = /^hello$[^]*^0 runners$/m

/** The oldest version that the entry points accept, and the newest. */
const EFFECTS = ["effect@4.2.0", "effect@latest"]

/** Only `raftcache/promise` works beside these. */
const OLD_EFFECTS = ["effect@3.22.0", "effect@3", "effect@4.0", "effect@4.1"]

/** Without Effect, and with `require`. */
const plain = `
  const { openMemory } = require("raftcache/promise")
  openMemory().then(async (cache) => {
    await cache.set("greeting", "hello")
    console.log(await cache.get("greeting"))
    await cache.close()
  })`

/** Below the system's own choices, which an outgoing connection could take first. */
let nextPort = 30_000 + process.pid % 2_000

const freePort = async () => {
  const port = nextPort++
  const server = Net.createServer().listen(port, "127.0.0.1")
  try {
    await once(server, "listening")
  } catch (error) {
    if (error.code === "EADDRINUSE") return freePort()
    throw error
  }
  server.close()
  await once(server, "close")
  return port
}

/** Runs a cluster with the installed command, while `use` has its port. */
const withCluster = async (folder, use) => {
  const port = await freePort()
  const command = join(folder, "node_modules/.bin/raftcache")
  const cluster = spawn(command, ["dev", "--memory", "--nodes", "1", "--port", port], {
    cwd: folder,
    stdio: ["ignore", "pipe", "inherit"]
  })
  try {
    const ended = once(cluster, "exit")
    for await (const text of cluster.stdout) if (String(text).includes("Ctrl-C")) break
    await use(port)
    cluster.kill("SIGTERM")
    assert.deepEqual(await ended, [0, null])
  } finally {
    cluster.kill("SIGKILL")
  }
}

const useCommand = (folder) =>
  withCluster(folder, async (port) => {
    const client = createClient({ url: `redis://127.0.0.1:${port}` })
    await client.connect()
    await client.set("greeting", "hello")
    assert.equal(await client.get("greeting"), "hello")
    await client.close()
  })

const expectRefusal = async (folder, [command, ...flags]) => {
  const { version } = JSON.parse(readFileSync(join(folder, "node_modules/effect/package.json")))
  const message = `needs Effect 4.2 or later, but this application has version ${version}\\. ` +
    ".*raftcache/promise.*raftcache 0.12.0"
  for (const name of FOR_EFFECT) {
    writeFileSync(join(folder, "old.mjs"), `import "${name}"`)
    writeFileSync(join(folder, "old.cjs"), `require("${name}")`)
    for (const file of ["old.mjs", "old.cjs"]) {
      await assert.rejects(execute(command, [...flags, file], optionsIn(folder)), {
        stderr: new RegExp(message)
      })
    }
  }
}

/** Other runtimes must write only into `folder`, and ask no server. */
const optionsIn = (folder) => {
  const quiet = { DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1", NO_COLOR: "1" }
  const caches = { DENO_DIR: join(folder, "cache"), BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0" }
  return { cwd: folder, env: { ...process.env, ...quiet, ...caches }, timeout: 120_000 }
}

const useLibrary = async (folder, effect) => {
  const output = async (file, code) => {
    writeFileSync(join(folder, file), code)
    const { stderr, stdout } = await execute(process.execPath, [file], { cwd: folder })
    assert.equal(stderr, "")
    return stdout
  }
  assert.equal(await output("app.cjs", plain), "hello\n")
  if (OLD_EFFECTS.includes(effect)) await expectRefusal(folder, [process.execPath])
  if (EFFECTS.includes(effect)) {
    // Effect prints the log of the node, too.
    assert.match(await output("app.mjs", withAll), STORAGE_WORKS)
    await output("all.cjs", FOR_EFFECT.map((name) => `require("${name}")`).join("\n"))
  }
}

const check = async (parent, source, effect) => {
  const began = performance.now()
  const folder = mkdtempSync(join(parent, "app-"))
  writeFileSync(join(folder, "package.json"), "{}")
  const { stderr, stdout } = await npm(folder, "install", source, ...(effect ? [effect] : []))
  assert.doesNotMatch(stdout + stderr, /warn|deprecated|ERR/i)
  const installed = performance.now()
  await useCommand(folder)
  await useLibrary(folder, effect)
  const seconds = (from, to) => ((to - from) / 1000).toFixed(1)
  console.log(
    `the archive, beside ${effect ?? "neither"}: installed in ${seconds(began, installed)} s, ` +
      `used in ${seconds(installed, performance.now())} s`
  )
}

/** Runs an example whose processes are nodes, as a cluster of one. */
const runMember = async (folder, code) => {
  writeFileSync(
    join(folder, "app.mjs"),
    code.replace(/"n1=.*"/, `"n1=127.0.0.1:${await freePort()}"`)
  )
  rmSync(join(folder, "data"), { recursive: true, force: true })
  const running = execute(process.execPath, ["app.mjs", "n1"], { cwd: folder, timeout: 60_000 })
  running.child.stdout.on("data", (text) => text.includes("made visit") && running.child.kill())
  // `runMain` of Effect exits with 130 after a signal.
  const { code: exitCode = 0, stdout } = await running.catch((error) => error)
  assert.match(stdout, /n1 made visit 1/)
  assert.equal(exitCode, code.includes("runMain") ? 130 : 0)
}

const runTest = async (folder, code) => {
  writeFileSync(join(folder, "example.test.mjs"), code)
  await execute("npx", ["--no", "vitest", "run"], { cwd: folder })
}

/** npm must not fall back to an old Effect, which the range of the peer allows. */
const checkDefaults = async (parent, source) => {
  const folder = mkdtempSync(join(parent, "defaults-"))
  writeFileSync(join(folder, "package.json"), "{}")
  await npm(folder, "install", "--package-lock-only", "effect", "@effect/platform-node", source)
  const { packages } = JSON.parse(readFileSync(join(folder, "package-lock.json"), "utf8"))
  assert.match(packages["node_modules/effect"].version, /^4\.(?![01]\.)/)
  console.log("the archive, beside the newest effect and @effect/platform-node: resolved")
}

const CHECKERS = [
  "@arethetypeswrong/cli@0.18.5",
  "@types/node@26.6.13",
  "publint@0.3.25",
  "typescript@5.9.3"
]

const checkTypes = async (parent, archive) => {
  const cwd = mkdtempSync(join(parent, "types-"))
  writeFileSync(join(cwd, "package.json"), "{}")
  await npm(cwd, "install", archive, ...CHECKERS)
  const run = (name, ...words) => execute(join(cwd, "node_modules/.bin", name), words, { cwd })
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"))
  const commonJs = Object.keys(exports).filter((name) => exports[name].default?.endsWith(".cjs"))
  await run("publint", "run", archive, "--strict")
  const attw = (...words) => run("attw", archive, "--no-definitely-typed", ...words)
  await attw("--entrypoints", ...commonJs)
  // The others are ES modules on purpose (docs/adr/0021-package.md).
  await attw("--exclude-entrypoints", ...commonJs, "--ignore-rules", "cjs-resolves-to-esm")
  const lines = commonJs.map((name, at) => `export * as part${at} from "raftcache${name.slice(1)}"`)
  writeFileSync(join(cwd, "app.ts"), lines.join("\n"))
  // Without `moduleResolution`, this ignores the `exports` of a package.
  await run("tsc", "--noEmit", "--strict", "--module", "commonjs", "--target", "es2022", "app.ts")
  console.log("the archive: passes publint and attw, and has types for TypeScript 5 with CommonJS")
}

const LOADERS = ["esbuild@0.28.2", "jest@29.7.0", "webpack@5.102.1", "webpack-cli@6.0.1"]

const JEST_TEST = `
  const { openMemory, RaftCacheError } = require("raftcache/promise")
  test("opens a node", async () => {
    jest.resetModules()
    jest.useFakeTimers()
    const cache = await openMemory()
    await expect(cache.set("key")).rejects.toBeInstanceOf(RaftCacheError)
    await cache.close()
  }, 60_000)`

const checkLoaders = async (parent, archive) => {
  const cwd = mkdtempSync(join(parent, "loaders-"))
  writeFileSync(join(cwd, "package.json"), "{}")
  await npm(cwd, "install", archive, ...LOADERS)
  const run = (name, ...words) => execute(join(cwd, "node_modules/.bin", name), words, { cwd })
  writeFileSync(join(cwd, "app.test.js"), JEST_TEST)
  await run("jest")
  writeFileSync(join(cwd, "app.cjs"), plain)
  await run("webpack", "./app.cjs", "--target=node", "--mode=production", "--fail-on-warnings")
  await run(
    "esbuild",
    "app.cjs",
    "--bundle",
    "--platform=node",
    "--format=esm",
    "--outfile=app.mjs"
  )
  await npm(cwd, "install", EFFECTS.at(-1))
  writeFileSync(join(cwd, "all.mjs"), withStorage)
  const flags = ["--target=node", "--mode=production", "--no-optimization-minimize"]
  await run("webpack", "./all.mjs", ...flags, "--output-path=webpack", "--fail-on-warnings")
  await run("esbuild", "all.mjs", "--bundle", "--platform=node", "--format=esm", "--outfile=es.mjs")
  rmSync(join(cwd, "node_modules"), { recursive: true })
  const output = async (bundle) => (await execute(process.execPath, [bundle], { cwd })).stdout
  for (const bundle of ["dist/main.js", "app.mjs"]) assert.equal(await output(bundle), "hello\n")
  for (const each of ["webpack/main.js", "es.mjs"]) assert.match(await output(each), STORAGE_WORKS)
  console.log("the archive: opens a node under Jest, and in bundles of webpack and esbuild")
}

const ROLLUP = [
  "@rollup/plugin-commonjs@29.1.2",
  "@rollup/plugin-node-resolve@16.1.0",
  "express-session@1.19.0",
  "rollup@4.68.7"
]

/** Vite 7 and SvelteKit bundle a server with Rollup and its plugin for CommonJS. */
const checkRollup = async (parent, archive, effect) => {
  const cwd = mkdtempSync(join(parent, "rollup-"))
  writeFileSync(join(cwd, "package.json"), `{ "type": "module" }`)
  await npm(cwd, "install", archive, ...ROLLUP, ...(effect ? [effect] : []))
  const program = effect ? withEffect : readFileSync(join(import.meta.dirname, "bundled.mjs"))
  writeFileSync(join(cwd, "app.mjs"), program)
  const flags = ["--dir=dist", "--plugin=node-resolve", "--plugin=commonjs", "--silent"]
  await execute(join(cwd, "node_modules/.bin/rollup"), ["app.mjs", ...flags], { cwd })
  rmSync(join(cwd, "node_modules"), { recursive: true })
  const words = ["dist/app.js", "data", await freePort(), await freePort()]
  assert.match((await execute(process.execPath, words, { cwd })).stdout, /^hello$/m)
  console.log(`the archive, beside ${effect ?? "neither"}: runs in a bundle of Rollup`)
}

/** Starts the two processes of docs/application.md, and compares the output of its `curl` lines. */
const runShop = (folder, code, page) =>
  withCluster(folder, async (port) => {
    writeFileSync(join(folder, "shop.mjs"), code)
    const ports = [await freePort(), await freePort()]
    const shops = ports.map((PORT) => {
      const env = { ...process.env, CACHE_AT: `127.0.0.1:${port}`, PORT, SESSION_SECRET: "secret" }
      return execute(process.execPath, ["shop.mjs"], { cwd: folder, env, timeout: 60_000 })
    })
    await Promise.all(shops.map((shop) => Promise.race([shop, once(shop.child.stdout, "data")])))
    const requests = [...page.matchAll(/^\$ (curl .*)\n(.*)/gm)]
    assert.notEqual(requests.length, 0)
    for (const [, line, shown] of requests) {
      const script = line.replace(/:300(\d)/, (_, at) => `:${ports[at]}`)
      assert.equal((await execute("sh", ["-c", script], { cwd: folder })).stdout, shown)
    }
    for (const { child } of shops) child.kill()
    for (const { stderr } of await Promise.all(shops)) assert.doesNotMatch(stderr, /not stored/)
  })

/** How to run the examples, by the file that their first line names. */
const RUNNERS = {
  "app.mjs": runMember,
  "p.mjs": runMember,
  "client.mjs": (folder, code) =>
    withCluster(folder, async (port) => {
      writeFileSync(join(folder, "client.mjs"), code.replaceAll(/:63\d\d/g, `:${port}`))
      const { stdout } = await execute(process.execPath, ["client.mjs"], { cwd: folder })
      assert.match(stdout, /^(tea costs 6|ann)\n$/)
    }),
  "orders.mjs": (folder, code, page) => {
    writeFileSync(join(folder, "orders.mjs"), code)
    return runTest(folder, /(\/\/ orders\.test\.mjs[^]*?)```/.exec(page)[1])
  },
  "shop.mjs": runShop,
  "visits.test.mjs": runTest,
  "crash.test.mjs": runTest
}

/** A block of install lines, or an example that is a whole file, and needs the lines before it. */
const BLOCK = /```console\n((?:\$ npm install .*\n)+)```|```js\n(\/\/ ([\w.]+)[^]*?)```/g

const checkManual = async (parent) => {
  const pages = readdirSync(join(root, "docs"), { recursive: true }).filter((name) =>
    name.endsWith(".md")
  )
  /** By their lines, which several pages share. */
  const folders = new Map()
  const unused = new Set(Object.keys(RUNNERS))
  for (const page of ["README.md", ...pages.map((name) => `docs/${name}`)]) {
    const text = readFileSync(join(root, page), "utf8")
    let lines
    for (const [, install, code, file] of text.matchAll(BLOCK)) {
      lines = install ?? lines
      if (lines === undefined || (file !== undefined && !(file in RUNNERS))) continue
      if (!folders.has(lines)) {
        const cwd = mkdtempSync(join(parent, "manual-"))
        const script = lines.replaceAll(/^\$ /gm, "").replaceAll("$HOME/raftcache", root)
        const { stderr } = await execute("sh", ["-ec", script], { cwd })
        // npm warns of the install scripts of other packages.
        assert.doesNotMatch(stderr, /ERESOLVE|EBADENGINE|raftcache/)
        folders.set(lines, cwd)
      }
      if (file !== undefined) await RUNNERS[file](folders.get(lines), code, text)
      unused.delete(file)
      console.log(`${page}: installs${file === undefined ? "" : `, and runs ${file}`}`)
    }
  }
  assert.deepEqual([...unused], [], "these examples have no install lines")
}

const MANAGERS = ["pnpm@12.32.0", "@yarnpkg/cli-dist@4.19.0"]

const checkManagers = async (parent, archive) => {
  const tools = mkdtempSync(join(parent, "managers-"))
  writeFileSync(join(tools, "package.json"), "{}")
  await npm(tools, "install", ...MANAGERS)
  const registry = (await npm(tools, "config", "get", "registry")).stdout.trim()
  const env = {
    ...process.env,
    PATH: `${join(tools, "node_modules/.bin")}:${process.env.PATH}`,
    // Both must write only into `tools`. In CI, Yarn would refuse to write a lock file.
    XDG_CACHE_HOME: tools,
    XDG_DATA_HOME: tools,
    XDG_STATE_HOME: tools,
    YARN_ENABLE_IMMUTABLE_INSTALLS: "false",
    YARN_ENABLE_TELEMETRY: "false",
    YARN_NPM_REGISTRY_SERVER: registry
  }
  const page = readFileSync(join(root, "docs/getting-started.md"), "utf8")
  const rows = [...page.matchAll(/^\| (\w+) \| `(.*\.tgz")` \|$/gm)]
  assert.deepEqual(rows.map(([, name]) => name), ["npm", "pnpm", "Yarn"])
  for (const [, name, line] of rows) {
    const cwd = mkdtempSync(join(parent, `${name}-`))
    const run = async (script) => (await execute("sh", ["-ec", script], { cwd, env })).stdout
    writeFileSync(join(cwd, "package.json"), "{}")
    writeFileSync(join(cwd, "app.cjs"), plain)
    await run(line.replace("$HOME/raftcache", dirname(archive)))
    // Yarn makes no node_modules, so only its own commands find the package.
    const prefix = name === "Yarn" ? "yarn " : "PATH=node_modules/.bin:$PATH "
    assert.equal(await run(`${prefix}node app.cjs`), "hello\n")
    assert.ok(archive.endsWith(`-${(await run(`${prefix}raftcache --version`)).trim()}.tgz`))
    console.log(`the archive: installs with ${name}, and runs`)
  }
}

/** The npm packages of the other runtimes, and the arguments with which they run a file. */
const RUNTIMES = {
  "bun@1.5.0": ["bun", "--no-install"],
  "deno@2.9.6": ["deno", "run", "--allow-all", "--no-remote"]
}

const checkRuntimes = async (parent, source) => {
  const folder = mkdtempSync(join(parent, "runtimes-"))
  writeFileSync(join(folder, "package.json"), "{}")
  await npm(folder, "install", source, ...Object.keys(RUNTIMES))
  copyFileSync(join(import.meta.dirname, "runtime.mjs"), join(folder, "runtime.mjs"))
  const commands = Object.values(RUNTIMES)
    .map(([name, ...flags]) => [join(folder, "node_modules/.bin", name), ...flags])
  const output = async ([command, ...flags], ...words) =>
    (await execute(command, [...flags, ...words], optionsIn(folder))).stdout
  for (const [at, command] of commands.entries()) {
    const ports = []
    while (ports.length < 6) ports.push(await freePort())
    assert.equal(await output(command, "runtime.mjs", `data-${at}`, ...ports), "works\n")
  }
  await npm(folder, "install", OLD_EFFECTS[0])
  for (const command of commands) await expectRefusal(folder, command)
  await npm(folder, "install", EFFECTS.at(-1))
  writeFileSync(join(folder, "app.mjs"), withAll)
  for (const command of commands) assert.match(await output(command, "app.mjs"), STORAGE_WORKS)
  console.log(`${Object.keys(RUNTIMES).join(" and ")}: open a cluster, connect, and run Effect`)
}

const { short } = parseArgs({ options: { short: { type: "boolean" } } }).values
const parent = mkdtempSync(join(tmpdir(), "raftcache-install-"))
try {
  const { stdout } = await npm(root, "pack", "--json", "--pack-destination", parent)
  const [{ filename }] = JSON.parse(stdout.slice(stdout.indexOf("[")))
  const archive = join(parent, filename)
  await check(parent, archive, undefined)
  if (!short) {
    for (const effect of [...EFFECTS, ...OLD_EFFECTS]) await check(parent, archive, effect)
    await checkTypes(parent, archive)
    await checkLoaders(parent, archive)
    for (const effect of [undefined, EFFECTS.at(-1)]) await checkRollup(parent, archive, effect)
    await checkDefaults(parent, archive)
    await checkManagers(parent, archive)
    await checkManual(parent)
    await checkRuntimes(parent, archive)
  }
} finally {
  rmSync(parent, { recursive: true, force: true })
}
