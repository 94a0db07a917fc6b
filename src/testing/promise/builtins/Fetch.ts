/**
 * `fetch` over `node:http`, with a connection for each request. The real one has one pool and one
 * clock for the whole thread.
 */
import { randomUUID } from "node:crypto"
import http from "node:http"
import type { Duplex, Readable } from "node:stream"
import { pipeline } from "node:stream"
import zlib from "node:zlib"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"

const REDIRECTS = [301, 302, 303, 307, 308]
const REDIRECTS_LIMIT = 20
const WITHOUT_BODY = [204, 205, 304]

const HEADERS = { "accept": "*/*", "accept-encoding": "gzip, deflate", "user-agent": "node" }

const DECODERS = new Map<unknown, () => Duplex>([
  ["gzip", () => zlib.createGunzip({ finishFlush: zlib.constants.Z_SYNC_FLUSH })],
  ["deflate", zlib.createInflate],
  ["br", zlib.createBrotliDecompress]
])

interface Hop {
  readonly url: URL
  readonly method: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer | undefined
}

/** A process may have replaced these, as Hono does. */
const classes = () => Turns.inRealWorld(() => ({ Request, Response }))

const withBody = async (request: Request, hop: Hop): Promise<Hop> => {
  let [text, type] = [
    Buffer.from(await request.arrayBuffer()).toString("latin1"),
    hop.headers["content-type"]
  ]
  // Node.js draws the boundary of a form from real random numbers.
  const [drawn] = /(?<=boundary=)----formdata-undici-.*/.exec(type ?? "") ?? []
  if (drawn !== undefined) {
    const boundary = randomUUID()
    text = text.replaceAll(drawn, boundary)
    type = type!.replace(drawn, boundary)
  }
  const headers = {
    ...hop.headers,
    ...type && { "content-type": type },
    "content-length": `${text.length}`
  }
  return { ...hop, headers, body: Buffer.from(text, "latin1") }
}

const send = (process: SimProcess, { body, url, ...options }: Hop, signal: AbortSignal) =>
  new Promise<http.IncomingMessage>((resolve, reject) => {
    if (url.protocol === "https:") throw process.refuse(`a connection with TLS to ${url.host}`)
    signal.throwIfAborted()
    http.request(url, { ...options, signal, agent: false }, resolve).on("error", reject).end(body)
  })

const redirected = (hop: Hop, status: number, location: string): Hop => {
  const url = new URL(location, hop.url)
  const isGet = status === 303 ? hop.method !== "HEAD" : status < 303 && hop.method === "POST"
  const headers = Object.entries(hop.headers).filter(([name]) =>
    !(isGet && name.startsWith("content-")) &&
    !(url.origin !== hop.url.origin && /^(cookie|(proxy-)?authorization)$/.test(name))
  )
  return {
    ...hop,
    url,
    headers: Object.fromEntries(headers),
    ...isGet && { method: "GET", body: undefined }
  }
}

const bodyOf = (reply: http.IncomingMessage, request: Request): ReadableStream<Uint8Array> => {
  const decoder = DECODERS.get(reply.headers["content-encoding"])?.()
  const body: Readable = decoder === undefined ? reply : pipeline(reply, decoder, () => {})
  const chunks = body[Symbol.asyncIterator]()
  return new ReadableStream({
    pull: async (into) => {
      const { done, value } = await chunks.next().catch((cause: unknown) => {
        request.signal.throwIfAborted()
        throw new TypeError("terminated", { cause })
      })
      if (done) into.close()
      else into.enqueue(new Uint8Array(value))
    },
    cancel: () => void reply.destroy()
  })
}

const responseOf = (reply: http.IncomingMessage, request: Request): Response => {
  const { headersDistinct, statusCode: status = 0, statusMessage: statusText = "" } = reply
  const headers = Object.entries(headersDistinct)
    .flatMap(([name, values]) => values!.map((value): [string, string] => [name, value]))
  const isEmpty = WITHOUT_BODY.includes(status) || request.method === "HEAD"
  if (isEmpty) reply.resume()
  const { Response } = classes()
  return new Response(isEmpty ? null : bodyOf(reply, request), { status, statusText, headers })
}

const immutable = (): never => {
  throw new TypeError("immutable")
}

/** Gives a response what only the real `fetch` can set. */
const received = (response: Response, url: URL, redirected: boolean): Response => {
  const clone = response.clone.bind(response)
  for (const name of ["append", "delete", "set"]) {
    Object.defineProperty(response.headers, name, { value: immutable })
  }
  return Object.defineProperties(response, {
    url: { value: url.href.split("#")[0] },
    redirected: { value: redirected },
    type: { value: "basic" },
    clone: { value: () => received(clone(), url, redirected) }
  })
}

export const fetchIn = async (
  process: SimProcess,
  given: ConstructorParameters<typeof Request>,
  original: () => unknown
): Promise<unknown> => {
  const request = new (classes().Request)(...given)
  request.headers.delete("host")
  const [url, headers] = [new URL(request.url), {
    ...HEADERS,
    ...Object.fromEntries(request.headers)
  }]
  if (url.protocol === "data:" || url.protocol === "blob:") return await process.real(original)
  try {
    let hop: Hop = { url, method: request.method, headers, body: undefined }
    if (request.body !== null) hop = await withBody(request, hop)
    for (let hops = 0; hops <= REDIRECTS_LIMIT; hops++) {
      const reply = await send(process, hop, request.signal)
      const { headers: { location }, statusCode = 0 } = reply
      if (!REDIRECTS.includes(statusCode) || !location || request.redirect === "manual") {
        return received(responseOf(reply, request), hop.url, hops > 0)
      }
      reply.resume()
      if (request.redirect === "error") throw new Error("unexpected redirect")
      hop = redirected(hop, statusCode, location)
    }
    throw new Error("redirect count exceeded")
  } catch (cause) {
    request.signal.throwIfAborted()
    throw new TypeError("fetch failed", { cause })
  }
}
