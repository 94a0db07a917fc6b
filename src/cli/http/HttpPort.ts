/**
 * The HTTP port of `--http`. It opens before the node starts and closes after
 * the node has stopped, so that a probe finds the process alive while it loads or hands over. This
 * module and its packages are loaded only with the flag.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Data, Effect, type Scope } from "effect"
import * as Http from "node:http"
import type { Duplex } from "node:stream"
import type { LocalStore } from "../../access/replica/LocalStore.ts"
import * as Monitor from "../../live/metrics/Monitor.ts"
import { codeOf } from "../../live/SystemError.ts"
import * as HostName from "../../live/tcp/HostName.ts"
import * as TakenPort from "../../live/tcp/TakenPort.ts"
import { Node } from "../../node/Node.ts"
import type { Endpoint } from "../../service/Endpoints.ts"
import * as Members from "../../service/Members.ts"
import * as NodeReports from "../NodeReports.ts"
import { History, SAMPLE_MILLIS } from "./History.ts"
import * as Readiness from "./Readiness.ts"
import * as Routes from "./Routes.ts"

/** This port must not take the descriptors that the log needs. */
export const CONNECTIONS_LIMIT = 64

/** How long a connection may be silent, or take to send its request. */
const TIMEOUT_MILLIS = 10_000

export class HttpPortError extends Data.TaggedError("HttpPortError")<{
  readonly message: string
}> {}

const cannotListen = ({ host, port }: Endpoint, cause: Error): HttpPortError =>
  new HttpPortError({
    message: codeOf(cause) === "EADDRINUSE"
      ? `port ${port} of ${host} is already in use (EADDRINUSE). Stop the process that uses it, ` +
        "or give --http another port"
      : `cannot listen for HTTP on ${host} port ${port} (${cause.message}). Give --http an ` +
        "address of this machine and a port that this user may open"
  })

/**
 * Not `NodeHttpServer.make`, which also takes WebSockets and, when it closes, waits for clients
 * that have sent half a request.
 */
const listen = (server: Http.Server, address: Endpoint) =>
  Effect.acquireRelease(
    Effect.callback<Endpoint, HttpPortError>((resume) => {
      // The listener stays: a later error is that of one connection that was not accepted.
      server.on("error", (cause) => resume(Effect.fail(cannotListen(address, cause))))
      server.listen(address, () => {
        const bound = server.address() as HostName.Bound
        const warning = HostName.warnOfLoopback(address.host, bound, "--http")
        resume(Effect.as(warning, { ...address, port: bound.port }))
      })
    }),
    () => Effect.sync(() => server.close().closeAllConnections())
  )

/**
 * A connection beyond the limit closes the oldest one. If it were refused, as by `maxConnections`,
 * idle connections would make `/livez` fail, and a proxy would disconnect the node's clients.
 */
const limitConnections = (server: Http.Server): void => {
  const sockets = new Set<Duplex>()
  server.on("connection", (socket) => {
    sockets.add(socket.once("close", () => sockets.delete(socket)))
    const [oldest = socket] = sockets
    if (sockets.size > CONNECTIONS_LIMIT) sockets.delete(oldest.destroy())
  })
}

/** Takes samples until the scope closes. */
const record = (
  node: Node["Service"],
  monitor: Monitor.Monitor["Service"]
): Effect.Effect<History, never, Scope.Scope> =>
  Effect.suspend(() => {
    const history = new History(performance.now())
    const sample = Effect.sync(() =>
      history.add(performance.now(), node.status().leader, monitor.valuesOf)
    )
    return Effect.as(
      Effect.forkScoped(Effect.forever(Effect.delay(sample, SAMPLE_MILLIS))),
      history
    )
  })

export interface HttpPort {
  readonly address: Endpoint
  /** Makes the routes answer for a node that has started. */
  readonly attach: Effect.Effect<void, never, Node | LocalStore | Scope.Scope>
}

/** Serves the routes until the scope closes. */
export const open = (address: Endpoint): Effect.Effect<HttpPort, HttpPortError, Scope.Scope> =>
  Effect.gen(function*() {
    let running: Routes.Running | undefined
    const handler = yield* NodeHttpServer.makeHandler(yield* Routes.make(() => running), {
      scope: yield* Effect.scope
    })
    const server = Http.createServer({ requestTimeout: TIMEOUT_MILLIS }, handler)
    limitConnections(server)
    server.timeout = TIMEOUT_MILLIS
    yield* Effect.mapError(TakenPort.refuse(address), (cause) => cannotListen(address, cause))
    const bound = yield* listen(server, address)
    yield* Effect.logInfo(`this node serves HTTP at http://${Members.formatAddress(bound)}`)
    const attach = Effect.gen(function*() {
      const [node, monitor] = [yield* Node, yield* Monitor.current]
      const catchingUp = yield* Effect.forkScoped(NodeReports.caughtUp(node))
      const hasServed = (): boolean => catchingUp.pollUnsafe() !== undefined
      const obstacle = yield* Readiness.make(node, hasServed)
      running = { node, monitor, obstacle, history: yield* record(node, monitor) }
    })
    return { address: bound, attach }
  })
