/** Builds and runs the applications of Next.js, by default site/, for tests and a benchmark. */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createServer } from "node:http"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"

export const FOLDER = join(import.meta.dirname, "site")

const NEXT = join(import.meta.dirname, "node_modules/next/dist/bin/next")

/** Pages by `fetch` and by `"use cache"`, and the three kinds of data in a dynamic route. */
export const KINDS = ["isr", "shell", "fetch", "unstable", "use"]

const LIMIT_MILLIS = 90_000

/** Waits until `holds` returns something. */
export const until = async (holds, details = () => String(holds)) => {
  for (const last = Date.now() + LIMIT_MILLIS; Date.now() < last; await sleep(20)) {
    const result = await holds()
    if (result) return result
  }
  throw new Error(`waited in vain for ${details()}`)
}

const listen = async (handle) => {
  // A busy site would send on an idle connection that has just been closed, and fail its render.
  const server = createServer({ keepAliveTimeout: 0 }, handle).listen(0, "127.0.0.1").unref()
  await once(server, "listening")
  return server
}

/** The database of the site. It reads the version of a row first, and may answer later. */
export class Source {
  #rows = new Map()

  static async start() {
    const source = new Source()
    const server = await listen(async ({ method, url }, response) => {
      const row = source.row(url.slice(1))
      if (method === "POST") return response.end(`${++row.version}`)
      const { held, says = "", version } = row
      row.loads++
      if (row.holdsOnce) row.held = undefined
      await held
      response.writeHead(row.fails ? 500 : 200).end(`version=${version};${says}`)
    })
    source.url = `http://127.0.0.1:${server.address().port}`
    return source
  }

  row(id) {
    if (!this.#rows.has(id)) this.#rows.set(id, { id, version: 1, loads: 0 })
    return this.#rows.get(id)
  }

  /** A new row, with the path that shows it in this way. */
  fresh(kind, name = "row") {
    const row = this.row(`${name}${process.pid}-${this.#rows.size}`)
    const isPage = ["isr", "shell", "old"].includes(kind)
    return Object.assign(row, {
      kind,
      path: isPage ? `/${kind}/${row.id}` : `/data/${kind}/${row.id}/a`
    })
  }

  /** Holds back the next load of the row, or all. Returns the function that lets them go on. */
  hold(row, holdsOnce = true) {
    let release
    Object.assign(row, { holdsOnce, held: new Promise((resolve) => release = resolve) })
    return release
  }
}

const children = new Set()
process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")))

const start = (words, env) => {
  const quiet = { NEXT_TELEMETRY_DISABLED: "1", NEXT_IGNORE_INCORRECT_LOCKFILE: "1" }
  // Vitest has set NODE_ENV to a value of its own.
  const { NODE_ENV: _mode, ...inherited } = process.env
  const child = spawn(process.execPath, words, {
    cwd: env.FOLDER ?? FOLDER,
    env: { ...inherited, ...quiet, ...env }
  })
  children.add(child)
  child.output = ""
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (text) => child.output += text)
  }
  child.ended = once(child, "exit").finally(() => children.delete(child))
  return child
}

/** No cache runs meanwhile. */
export const build = async (BUILD, source, env) => {
  const child = start([NEXT, "build"], { ...env, BUILD, SOURCE: source.url })
  const [code] = await child.ended
  if (code !== 0 || child.output.includes("raftcache:")) throw new Error(child.output)
}

export class Instance {
  /** `how` is a command of Next.js, or the path of a standalone server. */
  static async start(BUILD, source, env, how = "start", isUp = undefined) {
    const probe = await listen()
    const port = String(probe.address().port)
    await once(probe.close(), "close")
    const words = how.endsWith(".js") ? [how] : [NEXT, how, "-H", "127.0.0.1"]
    // Next.js proxies a rewrite to itself, and fails it if it has just closed that idle connection.
    if (how === "start") words.push("--keepAliveTimeout", "600000")
    const all = { ...env, BUILD, SOURCE: source.url, PORT: port, HOSTNAME: "127.0.0.1" }
    const instance = Object.assign(new Instance(), {
      BUILD,
      folder: env.FOLDER ?? FOLDER,
      url: `http://127.0.0.1:${port}`,
      child: start(words, all)
    })
    const answers = async () =>
      (await instance.ask("/data/none/a/a").catch(() => ({}))).status === 200
    await until(isUp ?? answers, () => instance.child.output)
    return instance
  }

  async ask(path, options) {
    const response = await fetch(this.url + path, options)
    const text = await response.text()
    const [version, built] = [/version=(\d+)/, /build=(\d)/].map((name) => name.exec(text)?.[1])
    const cache = response.headers.get("x-nextjs-cache")
    return { status: response.status, version: Number(version), build: built, cache }
  }

  /** Whether it shows the row as it is. */
  async isCurrent(row, path = row.path) {
    return (await this.ask(path)).version === row.version
  }

  /** Changes the row, and invalidates it. `how` is `action`, or as app/revalidate has it. */
  change(row, how, path = row.path) {
    row.version++
    const body = JSON.stringify(
      how === "action" ? [row.id] : { how, what: how === "path" ? path : row.id }
    )
    if (how !== "action") return this.ask("/revalidate", { method: "POST", body })
    const file = join(this.folder, `.next-${this.BUILD}/server/server-reference-manifest.json`)
    const [id] = Object.entries(JSON.parse(readFileSync(file, "utf8")).node)
      .find(([, { workers }]) => "app/update/page" in workers)
    return this.ask("/update", { method: "POST", headers: { "next-action": id }, body })
  }

  /** `next dev` passes SIGTERM on to its server. */
  async stop(signal = "SIGKILL") {
    this.child.kill(signal)
    await this.child.ended
  }
}
