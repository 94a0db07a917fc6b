/**
 * What the HTTP port answers. No route changes anything or shows a key or a value, so none asks for
 * a password.
 */
import { Effect, Option } from "effect"
import * as HttpRouter from "effect/http/HttpRouter"
import * as Response from "effect/http/HttpServerResponse"
import type { Monitor } from "../../live/metrics/Monitor.ts"
import type { Node } from "../../node/Node.ts"
import { infoOf } from "../doctor/MetricChecks.ts"
import type { History } from "./History.ts"
import * as PageAssets from "./PageAssets.ts"
import * as StatusPage from "./StatusPage.ts"

/** What the routes need of a node that has started. */
export interface Running {
  readonly node: Node["Service"]
  readonly monitor: Monitor["Service"]
  readonly history: History
  /** Why the node is not ready, or nothing if it is. */
  readonly obstacle: Effect.Effect<Option.Option<string>>
}

const ok = Response.text("ok\n")

const unavailable = (reason: string) => Response.text(`${reason}\n`, { status: 503 })

const notLeader = unavailable("this node is not the leader")

const readiness = ({ obstacle }: Running) =>
  Effect.map(obstacle, Option.match({ onNone: () => ok, onSome: unavailable }))

/** Leadership can end while the check of readiness waits for its read. */
const leadership = (running: Running) => {
  const ifLeader = (answer: Effect.Effect<Response.HttpServerResponse>) =>
    Effect.suspend(() =>
      running.node.status().role === "Leader" ? answer : Effect.succeed(notLeader)
    )
  return ifLeader(Effect.flatMap(readiness(running), (answer) => ifLeader(Effect.succeed(answer))))
}

const metrics = ({ monitor }: Running) =>
  Effect.sync(() =>
    Response.text(monitor.metrics(), { contentType: "text/plain; version=0.0.4; charset=utf-8" })
  )

const page = ({ history, monitor, node }: Running) =>
  Effect.sync(() =>
    Response.text(StatusPage.render(node.status(), infoOf(monitor.info()), history.samples), {
      contentType: "text/html; charset=utf-8",
      headers: { "content-security-policy": PageAssets.POLICY, "cache-control": "no-store" }
    })
  )

const notFound = Response.text("not found: GET /, /livez, /readyz, /leaderz or /metrics\n", {
  status: 404
})

/** `current` returns nothing while the node starts. */
export const make = (current: () => Running | undefined) => {
  const onceRunning = (answer: (running: Running) => Effect.Effect<Response.HttpServerResponse>) =>
    Effect.suspend(() => {
      const running = current()
      return running === undefined
        ? Effect.succeed(unavailable("this node is starting"))
        : answer(running)
    })
  return HttpRouter.toHttpEffect(HttpRouter.addAll([
    HttpRouter.route("GET", "/livez", ok),
    HttpRouter.route("GET", "/readyz", onceRunning(readiness)),
    HttpRouter.route("GET", "/leaderz", onceRunning(leadership)),
    HttpRouter.route("GET", "/metrics", onceRunning(metrics)),
    HttpRouter.route("GET", "/", onceRunning(page))
  ])).pipe(
    Effect.map(
      Effect.catchReason("HttpServerError", "RouteNotFound", () => Effect.succeed(notFound))
    )
  )
}
