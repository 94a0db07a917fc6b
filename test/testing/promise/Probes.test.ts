/** What is replaced behaves as the original: each probe sees the same in a run as outside. */
import { AsyncLocalStorage } from "node:async_hooks"
import crypto from "node:crypto"
import { once } from "node:events"
import http from "node:http"
import net from "node:net"
import { Readable } from "node:stream"
import { buffer, text } from "node:stream/consumers"
import timers from "node:timers/promises"
import { promisify } from "node:util"
import zlib from "node:zlib"
import { expect, it } from "vitest"
import { simulate } from "../../../src/testing/promise/index.ts"

const HOST = "127.0.0.1"

const take = () => ({
  clearImmediate,
  clearInterval,
  clearTimeout,
  Date,
  gzip: promisify(zlib.gzip),
  scrypt: promisify(crypto.scrypt),
  setImmediate,
  setInterval,
  setTimeout,
  sleep: timers.setTimeout,
  timeout: AbortSignal.timeout
})

type Taken = ReturnType<typeof take>

const early = take()

const errorOf = async (work: () => unknown) => {
  try {
    return ["none", await work()]
  } catch (error) {
    const { cause, code, errno, message, name, syscall } = Object(error)
    return [name, code, errno, syscall, cause?.code, syscall && message.replace(/\d+$/, "")]
  }
}

const isNow = (millis: number) => Math.abs(millis - Date.now()) < 60_000

const serving = async <A>(server: net.Server, use: (port: number) => Promise<A>): Promise<A> => {
  await once(server.listen(0, HOST), "listening")
  return await use((server.address() as net.AddressInfo).port).finally(() => server.close())
}

const paired = <A>(use: (client: net.Socket, served: net.Socket) => Promise<A>, options = {}) => {
  const server = net.createServer(options)
  return serving(server, async (port) => {
    const client = net.connect(port, HOST)
    const [[served]] = await Promise.all([once(server, "connection"), once(client, "connect")])
    return await use(client, served).finally(() => (client.destroy(), served.destroy()))
  })
}

const eventsOf = (socket: net.Socket) =>
  new Promise((resolve) => {
    const seen: Array<string> = []
    for (const name of ["data", "end", "finish", "error", "close"]) {
      socket.on(name, (given) => seen.push(`${name} ${given?.code ?? given}`))
    }
    socket.on("close", () => resolve([...seen]))
  })

const site = () =>
  http.createServer(async (request, response) => {
    const { headers, method, url } = request
    const body = await text(request)
    if (url === "/hangs") return response.write("a")
    if (url === "/breaks") return response.write("a", () => response.destroy())
    if (url === "/loop") return response.writeHead(302, { location: url }).end()
    if (url !== "/") return response.writeHead(Number(url!.slice(1)), { location: "/" }).end()
    const answer = [
      method,
      body,
      headers["content-type"],
      headers["content-length"],
      headers.cookie
    ]
    return response.writeHead(200, { "content-encoding": "gzip", "set-cookie": ["a=1", "b=2"] })
      .end(zlib.gzipSync(answer.join()))
  })

const PROBES: Record<string, (one: Taken, other: Taken) => Promise<unknown>> = {
  "timers are cleared by any function": async (one, other) => {
    const seen: Array<string> = []
    other.clearTimeout(one.setTimeout(() => seen.push("timeout"), 1))
    other.clearInterval(one.setInterval(() => seen.push("interval"), 1))
    other.clearImmediate(one.setImmediate(() => seen.push("immediate")))
    one.setImmediate(() => other.clearImmediate(second))
    const second = one.setImmediate(() => seen.push("second"))
    clearTimeout(String(Number(one.setTimeout(() => seen.push("number"), 1))))
    await one.sleep(5)
    return seen
  },
  "a timer has its arguments and its context, also when it is refreshed": (one) =>
    new Promise((resolve) => {
      const [seen, storage] = [[] as Array<unknown>, new AsyncLocalStorage()]
      const timer = storage.run("own", () =>
        one.setTimeout(
          function(this: unknown, word) {
            if (seen.push([word, this === timer, storage.getStore()]) === 3) return resolve(seen)
            timer.refresh()
          },
          NaN,
          "word"
        ))
      seen.push([
        timer.constructor.name,
        timer.hasRef(),
        timer.unref().hasRef(),
        timer.ref().hasRef()
      ])
    }),
  "immediates, intervals and promised timers have their arguments": (one, other) =>
    Promise.all([
      new Promise((resolve) => one.setImmediate(resolve, "immediate")),
      one.sleep(1, "promised"),
      new Promise((resolve) => {
        const seen: Array<string> = []
        const timer = one.setInterval(
          (word) => {
            if (seen.push(word) < 2) return
            other.clearInterval(timer)
            resolve(seen)
          },
          1,
          "interval"
        )
      })
    ]),
  "an interval repeats until it is cleared": (one, other) =>
    new Promise((resolve) => {
      let count = 0
      const timer = one.setInterval(() => {
        if (++count < 3) return
        other.clearInterval(timer)
        other.setTimeout(() => resolve(count), 10)
      }, 1)
    }),
  "timers refuse and abort": (one) =>
    Promise.all([
      () => one.setTimeout("code" as never),
      () => one.setImmediate(undefined as never),
      () => one.timeout(-1),
      () => one.sleep(60_000, 0, { signal: one.timeout(1) }),
      () => promisify(one.setTimeout)(1, "value")
    ].map(errorOf)),
  "dates": async (one) => {
    class Day extends Date {}
    const format = new Intl.DateTimeFormat("en", { year: "numeric", month: "numeric" })
    return [
      [one.Date.now(), Number(new Day()), Date.parse(Date())].map(isNow),
      [new Date().constructor === Date, new Date() instanceof one.Date, new Day() instanceof Day],
      [new Date(5).getTime(), Date.name, Date.length, Date.UTC(2000)],
      format.format() === format.format(new Date()),
      format.formatToParts().map(({ value }) => value).join("") === format.format()
    ]
  },
  "performance": async (one) => {
    const before = performance.now()
    const { startTime } = performance.mark("probe")
    await one.sleep(5)
    const [{ duration }, after] = [performance.measure("probe", "probe"), performance.now()]
    const order = [before <= startTime, duration > 0, duration <= after - before]
    return [isNow(performance.timeOrigin + after), order, process.uptime() > 0]
  },
  "hashes and compression": async (one) => [
    await one.scrypt("word", "salt", 8),
    await crypto.subtle.digest("SHA-256", Buffer.from("a")).then((it) => Buffer.from(it)),
    (await promisify(crypto.randomBytes)(4)).length,
    (await buffer(Readable.from(await one.gzip("a".repeat(1e6))).pipe(zlib.createGunzip()))).length,
    await errorOf(() => promisify(zlib.gunzip)("no gzip"))
  ],
  "a socket knows its ends and its bytes": () =>
    paired(async (client, served) => {
      client.setNoDelay().setKeepAlive().write("äb")
      await once(served, "data")
      const { bytesWritten, localAddress, localPort, pending, readyState, remoteFamily } = client
      const ends = [localPort === served.remotePort, client.remotePort === served.localPort]
      return [ends, localAddress, remoteFamily, pending, readyState, bytesWritten, served.bytesRead]
    }),
  "a socket ends, is destroyed or is reset": () =>
    Promise.all(
      (["end", "destroy", "resetAndDestroy"] as const).map((how) =>
        paired((client, served) => Promise.all([client[how](), served].map(eventsOf)))
      )
    ),
  "a socket is half open, is idle, and connects again": () =>
    paired(async (client, served) => {
      await once(client.setTimeout(5), "timeout")
      served.resume().on("end", () => served.end("late"))
      const port = served.localPort!
      const seen = await eventsOf(client.end())
      await once(client.connect(port, HOST), "connect")
      return [seen, client.readyState, client.write("again")]
    }, { allowHalfOpen: true }),
  "a writer waits for a reader": () =>
    paired(async (client, served) => {
      const parts = Readable.from(Array.from({ length: 32 }, () => Buffer.alloc(1 << 20)))
      parts.pipe(client)
      await timers.setTimeout(50)
      return [parts.readableEnded, (await buffer(served)).length]
    }),
  "a port is in use, closed or wrong": () => {
    const server = net.createServer()
    return serving(server, async (port) => [
      await errorOf(() => once(net.createServer().listen(port, HOST), "listening")),
      await errorOf(() => server.listen(0, HOST)),
      await once(server.close(), "close").then(() => [server.listening, server.address()]),
      await errorOf(() => once(net.connect(port, HOST), "connect")),
      await errorOf(() => fetch(`http://${HOST}:${port}`)),
      await errorOf(() => net.connect(1e6, HOST))
    ])
  },
  "fetch follows redirects, and decompresses": () =>
    serving(site(), (port) => {
      const post = { method: "POST", body: "ä", headers: { cookie: "c" } }
      const ask = async (path: string, options: RequestInit) => {
        const it = await fetch(`http://${HOST}:${port}${path}`, options)
        const copy = it.clone()
        const head = [it.status, it.statusText, it.redirected, new URL(copy.url).pathname]
        return [
          head,
          it.headers.getSetCookie(),
          await errorOf(() => it.headers.set("a", "1")),
          await it.text(),
          await copy.text()
        ]
      }
      return Promise.all([
        ...["/", "/204", "/301", "/303", "/307", "/404"].map((path) => ask(path, post)),
        ask("/302", { ...post, method: "DELETE" }),
        ask("/302", { method: "HEAD" }),
        ask("/302", { redirect: "manual" }),
        errorOf(() => ask("/302", { redirect: "error" })),
        errorOf(() => ask("/loop", {})),
        errorOf(async () => {
          const aborting = new AbortController()
          const it = await fetch(`http://${HOST}:${port}/hangs`, { signal: aborting.signal })
          const body = it.text()
          aborting.abort(new DOMException("too late", "TimeoutError"))
          return await body
        }),
        fetch(`http://${HOST}:${port}/breaks`).then((it) => it.text()).catch(({ name }) => name)
      ])
    })
}

/** Each argument of a probe is also given as it was before the run. */
const ways = (probe: { length: number }) =>
  [[take, take], [() => early, take], [take, () => early]].slice(0, probe.length + 1)

it.each(Object.entries(PROBES))("%s", async (_, probe) => {
  const real = await probe(early, early)
  for (const [one, other] of ways(probe)) {
    expect(await simulate({ nodes: 1 }, () => probe(one!(), other!()))).toEqual(real)
  }
})
