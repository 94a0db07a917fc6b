/**
 * Opens a page in headless Chromium, and drives it by the DevTools protocol over a pipe. Tests that
 * use it are skipped unless `isInstalled`.
 */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { Readable, Writable } from "node:stream"
import * as Installed from "./Installed.ts"

export const isInstalled = Installed.isInstalled("chromium")

export interface Page {
  /** Uncaught exceptions, and errors of the browser such as a script that a policy has blocked. */
  readonly errors: ReadonlyArray<string>
  /** Evaluates JavaScript in the page, after the next frame has been drawn. */
  readonly evaluate: <A>(expression: string) => Promise<A>
  /** Loads another page. */
  readonly go: (url: string) => Promise<unknown>
  readonly press: (key: string) => Promise<void>
  /** Returns a picture of the window, as PNG. */
  readonly screenshot: () => Promise<Buffer>
}

const FLAGS = [
  "--headless",
  "--remote-debugging-pipe",
  "--window-size=1280,800",
  // The sandbox does not start as root, which CI is.
  ...(process.getuid?.() === 0 ? ["--no-sandbox"] : []),
  // The browser itself must reach no other machine.
  "--disable-background-networking",
  "--no-proxy-server",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
]

/** Loads `url`, runs `use`, and ends the browser. */
export const withPage = async <A>(url: string, use: (page: Page) => Promise<A>): Promise<A> => {
  const profile = mkdtempSync(join(tmpdir(), "raftcache-chromium-"))
  const browser = spawn("chromium", [...FLAGS, `--user-data-dir=${profile}`], {
    stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"]
  })
  const closed = once(browser, "close")
  const [commands, messages] = browser.stdio.slice(3) as [Writable, Readable]
  const ended = closed.then(([code]) => Promise.reject(new Error(`Chromium exited with ${code}`)))
  try {
    return await Promise.race([load(url, commands, messages).then(use), ended])
  } finally {
    // The browser exits when its pipe closes.
    commands.end()
    await closed
    rmSync(profile, { recursive: true, force: true, maxRetries: 3 })
  }
}

const load = async (url: string, commands: Writable, messages: Readable): Promise<Page> => {
  // Messages are JSON, each followed by a zero byte. A reply is emitted under the id of its command.
  let rest = ""
  messages.setEncoding("utf8").on("data", (text: string) => {
    const parts = (rest + text).split("\0")
    rest = parts.pop()!
    for (const { error, id, method, params, result } of parts.map((part) => JSON.parse(part))) {
      messages.emit(method ?? `reply ${id}`, params ?? result, error)
    }
  })
  let lastId = 0
  const call = async (method: string, params: object, sessionId?: string) => {
    commands.write(`${JSON.stringify({ id: ++lastId, method, params, sessionId })}\0`)
    const [result, error] = await once(messages, `reply ${lastId}`)
    const failure = error?.message ?? result.exceptionDetails?.exception.description
    if (failure !== undefined) throw new Error(`${method}: ${failure}`)
    return result
  }
  const { targetId } = await call("Target.createTarget", { url: "about:blank" })
  const { sessionId } = await call("Target.attachToTarget", { targetId, flatten: true })
  const send = (method: string, params: object = {}) => call(method, params, sessionId)

  const errors: Array<string> = []
  messages
    .on("Runtime.exceptionThrown", (it) => errors.push(it.exceptionDetails.exception.description))
    .on("Log.entryAdded", ({ entry }) => entry.level === "error" && errors.push(entry.text))
  for (const domain of ["Page", "Runtime", "Log"]) await send(`${domain}.enable`)
  const go = (to: string) =>
    Promise.all([once(messages, "Page.loadEventFired"), send("Page.navigate", { url: to })])
  await go(url)
  return {
    errors,
    go,
    evaluate: async (code) => {
      const drawn = "new Promise((done) => requestAnimationFrame(() => setTimeout(done)))"
      const expression = `${drawn}.then(() => (${code}))`
      const options = { expression, awaitPromise: true, returnByValue: true }
      return (await send("Runtime.evaluate", options)).result.value
    },
    press: (key) => send("Input.dispatchKeyEvent", { type: "keyDown", key }),
    screenshot: async () => Buffer.from((await send("Page.captureScreenshot")).data, "base64")
  }
}
