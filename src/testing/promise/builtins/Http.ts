/** `node:http` runs as it is on simulated sockets. This replaces what all processes would share. */
import http from "node:http"
import { Readable } from "node:stream"
import type { SimProcess } from "../SimProcess.js"
import type { Route } from "./Routing.js"

const agents = new WeakMap<SimProcess, http.Agent>()

/** The real one has a pool, a clock and a parser for the whole thread. No redirects yet. */
const fetch = async (...given: ConstructorParameters<typeof Request>): Promise<Response> => {
  const request = new Request(...given)
  const { method, url } = request
  const signal = given[1]?.signal ?? request.signal
  const body = request.body === null ? undefined : Buffer.from(await request.arrayBuffer())
  const options = { method, signal, headers: Object.fromEntries(request.headers) }
  return new Promise((resolve, reject) =>
    http.request(url, options, (reply) => {
      const status = reply.statusCode!
      const headers = Object.entries(reply.headersDistinct)
        .flatMap(([name, values]) => values!.map((value) => [name, value]))
      const isEmpty = [204, 205, 304].includes(status)
      if (isEmpty) reply.resume()
      const stream = isEmpty ? null : Readable.toWeb(reply)
      resolve(new Response(stream as never, { status, headers: headers as never }))
    }).on("error", (cause) => {
      reject(signal.aborted ? signal.reason : new TypeError("fetch failed", { cause }))
    }).end(body)
  )
}

export const replace = (route: Route): void => {
  route(globalThis, "fetch", (_, given: Parameters<typeof fetch>) => fetch(...given))
  route(http.globalAgent, "addRequest", (process, given: [{ agent: unknown }]) => {
    const agent = agents.get(process) ?? new http.Agent({ keepAlive: true, timeout: 5_000 })
    agents.set(process, given[0].agent = agent)
    return Reflect.apply(Reflect.get(agent, "addRequest"), agent, given)
  })
  route(http.ServerResponse.prototype, "writeHead", (_, __, original, it: http.ServerResponse) => {
    // Node.js would take this header from the real clock.
    it.sendDate = false
    return original()
  })
}
