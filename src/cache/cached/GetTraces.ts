/**
 * Shows each `get` of a loading cache on a tracing channel of Node.js, and as a span of the calling
 * effect (docs/reference/monitoring.md). Neither has an id or a value.
 */
import { Cause, Context, Effect, Exit, Tracer } from "effect"
import { tracingChannel } from "node:diagnostics_channel"
import type { Cancel } from "../../access/Access.ts"
import * as Tracing from "../../api/Tracing.ts"
import { Invalid, Unavailable } from "../CacheError.ts"
import * as Traces from "../requests/Traces.ts"
import type { Call, Values } from "./loader/Ports.ts"

/** The one object that all events of a call get. */
interface Published {
  readonly prefix: string
  outcome?: Tracing.Outcome
  loadMillis?: number
  error?: Tracing.Failure
}

export type EndSpan = (result: Omit<Published, "prefix">) => void

const channel = tracingChannel<Published>("raftcache:cached")

export const hasSubscribers = (): boolean => channel.hasSubscribers

/** Publishes a hit that was answered from the memory of this process. */
export const direct = (prefix: string): void => {
  if (channel.hasSubscribers) Traces.begin(channel, { prefix, outcome: "hit" }).end(undefined)
}

/** Even the tag of an application's error may hold an id. */
const codeOf = (error: unknown): string =>
  error instanceof Invalid || error instanceof Unavailable ? error._tag : "Failed"

/** Traces `get`, whose requests and loads become children of the event. */
export const traced = (
  prefix: string,
  call: Call,
  answer: (values: Values) => void,
  endSpan: EndSpan | undefined,
  get: (call: Call, answer: (values: Values) => void) => Cancel | void
): Cancel | void => {
  const published: Published = { prefix }
  const { end, enter } = Traces.begin(channel, published)
  let isOver = false
  const settle = (code: string | undefined): void => {
    if (isOver) return
    isOver = true
    end(code === undefined ? undefined : Tracing.failureOf(code))
    endSpan?.(published)
  }
  let worst = -1
  const note: Call["note"] = (_, outcome, millis) => {
    if (outcome !== undefined) {
      worst = Math.max(worst, Tracing.OUTCOMES.indexOf(outcome))
      published.outcome = Tracing.OUTCOMES[worst]!
    }
    if (millis !== undefined) published.loadMillis = Math.max(millis, published.loadMillis ?? 0)
  }
  const answered = (values: Values): void => {
    settle(Exit.isFailure(values) ? codeOf(Cause.squash(values.cause)) : undefined)
    call.enter(() => answer(values))
  }
  try {
    const cancel = enter(() => get({ ...call, enter, note }, answered))
    return cancel && (() => {
      cancel()
      settle("Interrupted")
    })
  } catch (error) {
    settle("Failed")
    throw error
  }
}

/** Begins the span of a call in the trace that `outer` has. `context` has that span as parent. */
export const spanIn = <R>(
  outer: Context.Context<R>,
  prefix: string
): { readonly context: Context.Context<R>; readonly end: EndSpan } => {
  const run = Effect.runSyncWith(outer)
  const span = run(Effect.makeSpan("raftcache.get", { attributes: { "raftcache.prefix": prefix } }))
  const end: EndSpan = ({ error, loadMillis, outcome }) => {
    if (outcome !== undefined) span.attribute("raftcache.outcome", outcome)
    if (loadMillis !== undefined) span.attribute("raftcache.load_millis", loadMillis)
    run(Traces.endSpan(span, error))
  }
  return { context: Context.add(outer, Tracer.ParentSpan, span), end }
}
