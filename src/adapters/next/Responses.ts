/**
 * Tells when the response to a request has ended. Next.js calls no `set` after a render or a
 * `fetch` has failed, and other instances should not go on waiting for it.
 */
import { subscribe } from "node:diagnostics_channel"
import type { IncomingMessage, ServerResponse } from "node:http"
import type { Internals } from "./Internals.ts"

/** Next.js may store a value a moment after the response. */
const GRACE_MILLIS = 100

const soon = (work: () => void): void => void setTimeout(work, GRACE_MILLIS).unref()

type Listener = (status: number) => void

/** By the headers of a request, which are all that the handler of a page knows of it. */
const listeners = new WeakMap<object, Array<Listener>>()

let isSubscribed = false

const finished = (message: unknown): void => {
  const { request, response } = message as { request: IncomingMessage; response: ServerResponse }
  for (const listener of listeners.get(request.headers) ?? []) listener(response.statusCode)
}

/** `listener` is never called if the request is aborted, or is not one of `node:http`. */
export const onResponse = (headers: object | undefined, listener: Listener): void => {
  if (headers === undefined) return
  if (!isSubscribed) subscribe("http.server.response.finish", finished)
  isSubscribed = true
  listeners.getOrInsert(headers, []).push(listener)
}

export const afterPage = (headers: object | undefined, work: () => void): void =>
  onResponse(headers, () => soon(work))

/** The handler of data may have a copy of the headers, but is called within the render. */
export const afterData = ({ after }: Internals, work: () => void): void => {
  try {
    after(() => soon(work))
  } catch {
    // There is no response, as in `getStaticProps`.
  }
}
